import { limits } from "./limits.ts";
import type { Value } from "./value.ts";

/**
 * The min number of slots between snapshots in protocols whose nodes may lie. All nodes make snapshots at the same slots,
 * because a snapshot is believed when several nodes have an equal one.
 */
export const snapshotSlots = 4096;

/** 2^32 divided by the golden ratio. Its multiples spread evenly, also if only every second or third slot is large. */
const spread = 0x9e3779b9;

/**
 * Whether a further snapshot follows this slot, because `snapshotSlots` large values would fill the memory. On average,
 * that is once in `limits.logBytes`. Bytes are not counted, because a node that has restarted would count differently.
 */
export function needsSnapshot(slot: number, value: Value): boolean {
  return (Math.imul(slot, spread) >>> 0) / 2 ** 32 < value.length / limits.logBytes;
}
