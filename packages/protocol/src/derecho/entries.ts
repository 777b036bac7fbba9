/** Checks log entries that are read from stable storage. */
import { asLogged } from "../logged.ts";
import type { Slot } from "../log-messages.ts";
import type { Entry, Message } from "./messages.ts";

/** Returns a message from the log as an entry. @throws TypeError for a kind of message that is never logged */
export function asEntry(message: Message): Entry {
  return asLogged(message, ["Held", "Row", "View", "Trim"]);
}

/** The last slot of an entry, or 0 when it concerns none. */
export function slotOf(entry: Entry): Slot {
  return entry.kind === "Held" ? entry.from + entry.values.length - 1 : 0;
}
