/** Checks log entries that are read from stable storage. */
import { asLogged } from "../logged.ts";
import type { Entry, Message, Slot } from "./messages.ts";

/** Returns a message from the log as an entry. @throws TypeError for a kind of message that is never logged */
export function asEntry(message: Message): Entry {
  return asLogged(message, ["Prepare", "Accept", "Accepted", "Chosen", "Trim"]);
}

/**
 * The last slot of an entry, or 0 if it concerns none. An instance has at least one slot, for its checkpoint, even when
 * a ballot begins it with the empty history.
 */
export function slotOf(entry: Entry): Slot {
  switch (entry.kind) {
    case "Accept":
      return entry.slot + Math.max(0, entry.history.length - 1);
    case "Accepted":
      return entry.slot + Math.max(0, entry.from + entry.commands.length - 1);
    case "Chosen":
      return entry.from + entry.values.length - 1;
    case "Prepare":
    case "Trim":
      return 0;
  }
}
