/** Decides when the next snapshot is due. */

/** A state of at least this size is written less often, while the log stays short. */
const largeBytes = 1024 * 1024;
/** Twice the store's default history, which each snapshot contains, and half of `limits.logBytes`. */
const shortLogBytes = 64 * 1024 * 1024;
const minValues = 64 * 1024;
/** Some protocols have each value in a `Map`, which can hold 2^24. */
const maxValues = 4 * 1024 * 1024;
/** An acceptor needs up to about this much memory for a slot with a short value. */
const slotBytes = 256;
export const minWorkMs = 500;
/** Applying may take this many times as long as writing a snapshot, so that snapshots stay cheap for a large state or a busy machine. */
const workFactor = 10;
/** An idle machine writes a snapshot about this fast. */
const writtenBytesPerMs = 200_000;
/**
 * Other nodes ask for a snapshot several times a second. After a snapshot could not be written, at most this many
 * requests are declined, because each attempt encodes the whole state.
 */
export const mostDeclined = 32;

/**
 * How many bytes of values are applied before a state of `sizeBytes` is written again. The result is never less than
 * the state's size, so at most half of all written bytes belong to snapshots.
 */
export function snapshotIntervalBytes(sizeBytes: number): number {
  return sizeBytes < largeBytes ? sizeBytes : Math.max(sizeBytes, Math.min(8 * sizeBytes, shortLogBytes));
}

/**
 * Each snapshot reads all rows, or makes their store commit and sync. A longer interval writes a page once for many changes.
 *
 * @param leastBytes the interval of a small state
 */
export function rowsIntervalBytes(rowBytes: number, leastBytes: number): number {
  return Math.min(16 * rowBytes, 4 * leastBytes);
}

/** An interval also ends after this many values, because short ones take far more memory than their bytes. */
export function snapshotIntervalValues(sizeBytes: number): number {
  return Math.min(Math.max(sizeBytes / slotBytes, minValues), maxValues);
}

/**
 * It also ends when applying its values has taken this long, because a restart applies them again.
 *
 * @param writeMs how long writing the last snapshot took; 0 after a start
 */
export function snapshotIntervalMs(sizeBytes: number, writeMs: number): number {
  return Math.max(minWorkMs, workFactor * Math.max(writeMs, sizeBytes / writtenBytesPerMs));
}

/** The next snapshot is due this much later if another node fetches the last one. A small one is fetched at once. */
export function catchUpBytes(sizeBytes: number): number {
  return sizeBytes < largeBytes ? 0 : 4 * Math.min(snapshotIntervalBytes(sizeBytes), shortLogBytes);
}

/** A snapshot of up to this many parts, usually 8 MiB, has the shortest interval in slots. */
const smallParts = 32;
/** Limits the slots that a node keeps in memory, and applies again after a restart. */
const maxDoublings = 4;

/**
 * The slots between snapshots that must be equal on all nodes. A learner fetches one part in each round trip, and must finish before the
 * next snapshot. The interval doubles with the size, so nodes whose last snapshots differ still have slots in common.
 */
export function snapshotIntervalSlots(minSlots: number, parts: number): number {
  let doublings = 0;
  while (doublings < maxDoublings && parts > smallParts << doublings) doublings += 1;
  return minSlots * (1 << doublings);
}

/**
 * The log grows to about the size of a large snapshot before the next one is due, and further while that is written. With a lower limit,
 * the node with the oldest snapshot would usually lack values.
 */
export function neededLogBytes(snapshotBytes: number): number {
  return 2 * snapshotBytes;
}
