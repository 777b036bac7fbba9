/** Checks log entries that are read from stable storage. */
import { asLogged } from "../logged.ts";
import type { Entry, Message, Slot } from "./messages.ts";

/** Returns a message from the log as an entry. @throws TypeError for a kind of message that is never logged */
export function asEntry(message: Message): Entry {
  return asLogged(message, ["Prepare", "Accepted", "Chosen", "Trim"]);
}

/** The slot of an entry: the last one if it concerns several, and 0 if it concerns none. */
export function slotOf(entry: Entry): Slot {
  switch (entry.kind) {
    case "Accepted":
      return entry.slot;
    case "Chosen":
      return entry.from + entry.values.length - 1;
    case "Prepare":
    case "Trim":
      return 0;
  }
}
