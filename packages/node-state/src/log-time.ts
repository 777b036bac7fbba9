/**
 * The time that leaders write to the log. Keys with a deadline need it.
 *
 *     time, timeIfDue    kind u8 | milliseconds since 1970 integer | a seed, which only earlier machines use, integer
 */
import { encodeDue, hasCallOfKind, isOfClient } from "@synod/replica/internal";
import { commandKind } from "@synod/store/internal";
import type { ByteWriter } from "@synod/wire";
import { convertKind } from "./migrations/kinds.ts";

export const timeKind = { time: 31, timeIfDue: 44 } as const;

/** The clock of a node. It only decides what the node proposes. */
export interface TimeSource {
  /** In milliseconds since 1970. */
  readonly wallClock: () => number;
  /** Whether the node cannot tell the time, because it has not found a majority of clocks that agree. `wallClock` is then 0. */
  readonly lacksTime?: () => boolean;
}

export function writeTime(command: ByteWriter, { wallClock }: TimeSource, kind: number = timeKind.time): void {
  command.u8(kind);
  command.integer(Math.max(0, Math.floor(wallClock())));
  command.integer(0);
}

const timedKinds: ReadonlySet<number> = new Set([commandKind.timedTransaction]);

/** The entry that a leader proposes before a request that needs the time; undefined for any other request. */
export function timeEntryFor(request: Uint8Array, proposer: number, source: TimeSource): Uint8Array | undefined {
  if (!isOfClient(request) || !hasCallOfKind(request, true, timedKinds)) return undefined;
  // Without the time, the store refuses the call.
  return source.lacksTime?.() === true ? undefined : timeEntry(proposer, source, timeKind.time);
}

/** The first entry of a new leader. It ends the keys whose deadline has passed while the cluster had no leader. */
export function firstEntryOf(proposer: number, source: TimeSource): Uint8Array {
  return timeEntry(proposer, source, timeKind.timeIfDue);
}

/** An entry that deletes the keys whose deadline has come, and otherwise changes nothing. */
export function expiryEntryOf(sender: number, source: TimeSource): Uint8Array {
  return encodeDue(sender, [(command) => writeTime(command, source, timeKind.timeIfDue)]);
}

/** It first converts the state of an earlier release, in which the time would run timers. */
function timeEntry(proposer: number, source: TimeSource, kind: number): Uint8Array {
  return encodeDue(proposer, [(command) => command.u8(convertKind), (command) => writeTime(command, source, kind)]);
}
