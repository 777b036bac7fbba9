/** Decides when the next snapshot is due. */

/** A state of at least this size is written less often, while the log stays short. */
const largeBytes = 1024 * 1024;
/** Twice the store's default history, which each snapshot contains, and half of `limits.logBytes`. */
const shortLogBytes = 64 * 1024 * 1024;
/**
 * A snapshot is written after this many values, whatever its size. Some protocols have each value in a `Map`, which can
 * hold 2^24.
 */
export const mostValues = 4 * 1024 * 1024;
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

/** The log grows to about the size of a large snapshot before the next one is due, and further while that is written. */
export function neededLogBytes(snapshotBytes: number): number {
  return 2 * snapshotBytes;
}
