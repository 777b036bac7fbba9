/** Checks log entries that are read from stable storage, and defines the output of the roles of two-phase commit. */
import { asLogged } from "../../logged.ts";
import type { Output as RoleOutput } from "../../output.ts";
import type { Entry, Message } from "./messages.ts";

/** Returns a message from the log as an entry. @throws TypeError for a kind of message that is never logged */
export function asEntry(message: Message): Entry {
  return asLogged(message, ["Prepared", "Decision", "Outcome", "Stored", "Forgotten", "Reserved"]);
}

/** These roles deliver nothing to a host, because they answer clients themselves. */
export type Delivery = never;

export type Output = RoleOutput<Message, Entry, Delivery>;
