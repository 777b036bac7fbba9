/** Snapshots that are not complete yet. */
import type { SnapshotWriter } from "@synod/storage";

/**
 * A snapshot that arrives from another learner. It stays in memory until it is complete and was restored, so that a
 * damaged one never replaces this node's own. It is about as large as the state.
 */
export interface Incoming {
  readonly slot: number;
  readonly sizeBytes: number;
  readonly parts: Uint8Array[];
}

/** A snapshot that is being written. */
export interface Outgoing {
  readonly slot: number;
  readonly parts: Iterator<Uint8Array>;
  /** The history of memberships after `slot`. */
  readonly memberships: Uint8Array;
  readonly writer: SnapshotWriter;
}
