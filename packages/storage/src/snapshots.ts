/**
 * The snapshots of a learner: only the newest one is kept.
 */
import type { StorageError } from "./error.ts";

/** A durable snapshot. */
export interface SnapshotInfo {
  /** The last slot whose effects the snapshot contains. */
  readonly slot: number;
  readonly sizeBytes: number;
}

/** A snapshot that is being written. Readers do not see it until it is committed. */
export interface SnapshotWriter {
  /**
   * Adds bytes, which the caller may change afterwards.
   *
   * @throws StorageError when there is no room or the write fails; then the snapshot can only be abandoned
   */
  append(bytes: Uint8Array): void;
  /** Calls back at once, or when the disk has caught up (backpressure); possibly never after `abandon`. */
  whenReady?(ready: () => void): void;
  /** Makes the snapshot durable, replaces the older one, and then calls `done` once. */
  commit(done: (failure?: StorageError) => void): void;
  /** Discards the snapshot. */
  abandon(): void;
}

export interface SnapshotStore {
  /** The newest durable snapshot; undefined when there is none. Throws when it is damaged. */
  latest(): SnapshotInfo | undefined;
  /**
   * At most `sizeBytes` bytes of the newest snapshot from `offset` on, fewer at its end. Undefined when the newest
   * snapshot is not the one of `slot`. The caller may keep the bytes.
   *
   * @throws StorageError "corrupt" when they are damaged
   */
  read(slot: number, offset: number, sizeBytes: number): Uint8Array | undefined;
  /**
   * Ignores the newest snapshot from now on, because it is damaged. An older one counts instead, if there is one. The
   * damaged file remains until another snapshot is committed. Stores whose snapshots cannot be damaged do not need this
   * method.
   */
  passOver?(): void;
  /**
   * Begins a snapshot of everything up to `slot`. The previous one must have been committed or abandoned.
   *
   * @throws RangeError when a newer snapshot exists
   */
  begin(slot: number): SnapshotWriter;
  close(): void;
}
