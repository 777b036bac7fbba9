/** Checks log entries that are read from stable storage. */
import { asLogged } from "../logged.ts";
import type { Entry, Message } from "./messages.ts";

/** Returns a message from the log as an entry. @throws TypeError for a kind of message that is never logged */
export function asEntry(message: Message): Entry {
  return asLogged(message, ["Prepare", "Accept"]);
}
