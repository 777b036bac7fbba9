/**
 * Stable storage as a role's driver uses it: an append-only log of records.
 *
 * A role appends records and then syncs once. Its promises and votes leave only after `done`.
 */

import type { StorageError } from "./error.ts";

/** The result of opening a log. */
export interface Recovery {
  /** The number of whole records. */
  readonly records: number;
  /** The size of these records. */
  readonly sizeBytes: number;
  /**
   * The size of the torn record that was cut off the end. It had not been synced, so nobody was told that it was
   * durable.
   */
  readonly tornBytes: number;
  /** The first damaged place, if the role continues in spite of damage. */
  readonly damage?: StorageError;
}

/**
 * Called when the log contains damaged records. Returns whether the role can continue without them. None of them had a
 * position above `through`, and a later checkpoint replaces those without a position. If `through` is undefined,
 * nothing is known about the lost records. Then only a role that needs nothing from its log continues, with an empty
 * log.
 */
export type AcceptsLoss = (through: number | undefined) => boolean;

export interface Log {
  /** Whether the disk is very slow at the moment. `rotate` would then block the thread for several syncs. */
  readonly isStalled?: boolean;
  /**
   * Visits every surviving record in the order of appending. Must be called once, before the first append. The visitor
   * may keep the record, because its bytes are never overwritten.
   *
   * @param acceptsLoss decides about damage before the end of the log; without it, or if it returns false, the damage is
   * thrown
   * @param segmentEnded called after each segment before the current one, until one is damaged. Once the log is open, `readOlder` has
   * all records that were visited until then.
   * @throws StorageError when the log is corrupt before its end, or belongs to another owner or version
   */
  recover(visit: (record: Uint8Array) => void, acceptsLoss?: AcceptsLoss, segmentEnded?: () => void): Recovery;
  /**
   * Adds a record; it is durable only after a sync. The bytes are taken before this returns.
   *
   * @param position the slot the record is about, or 0 when it is about none
   * @throws StorageError when the log has failed
   */
  append(record: Uint8Array, position: number): void;
  /** Like `append`, for a record in several parts. A log without this method receives each record as one array. */
  appendParts?(parts: readonly Uint8Array[], position: number): void;
  /**
   * Makes all appended records durable. Calls `done` once, immediately or later, with an error if the sync failed.
   * After a failure, records that had not been reported as durable may be lost, and the log refuses further operations.
   */
  sync(done: (failure?: StorageError) => void): void;
  /** The size of the segment that records are appended to. */
  readonly segmentBytes: number;
  /** The size of the whole log. */
  readonly sizeBytes: number;
  /**
   * Begins a new segment with the records of `checkpoint`. They replace all earlier records without a position, so that
   * older segments can be removed later. When this returns, the checkpoint and all earlier records are durable. Must
   * not be called while a sync is running.
   *
   * @throws StorageError when the log has failed, or this call fails
   */
  rotate(checkpoint: readonly Uint8Array[]): void;
  /**
   * The records of each segment before the current one that may contain `position`, oldest first. Without this method, a role keeps
   * everything in memory that it may need again.
   *
   * @param skipped how many segments the caller does not need, counted from the first one that `recover` found or created
   * @throws StorageError when a segment cannot be read, or is damaged
   */
  readOlder?(position: number, skipped?: number): Iterable<readonly Uint8Array[]>;
  /**
   * Removes older segments, beginning with the oldest, until a segment contains a record with a position above
   * `position`. Never removes the current segment.
   *
   * @param enoughBytes the log may stop when it has removed this many bytes, and may go on in the background
   * @throws StorageError when the log has failed, or this call fails
   */
  trim(position: number, enoughBytes?: number): void;
  /** Closes the log. Appended records that were not synced may or may not survive. */
  close(): void;
}
