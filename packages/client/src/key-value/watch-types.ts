/** The options and the reports of `watch`. */
import type { Known } from "@synod/calls/internal";

export interface WatchOptions {
  /**
   * The `revision` of a change, or of the store: the watch reports all writes from there on, including that change. By
   * default, it first reports the current values.
   */
  readonly from?: number | undefined;
  /** Ends the watch when it fires. */
  readonly signal?: AbortSignal | undefined;
}

export const watchOptions: Known<WatchOptions> = { from: true, signal: true };

/** A key was written, or existed when the watch began. */
export interface Change<Data extends string | Uint8Array = string> {
  readonly key: Data;
  /** The value; undefined when the key is gone. */
  readonly value: Data | undefined;
  /** A later watch can continue from this revision, and reports all changes after this one. */
  readonly revision: number;
}

export type Told = Change<Uint8Array<ArrayBuffer>>;
