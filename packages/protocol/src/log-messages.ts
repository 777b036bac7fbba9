/**
 * How a learner of a log gets values that it missed, in every protocol that chooses a value for each slot. A protocol
 * adds its own messages to these.
 *
 *     from a log          learner  -> acceptor     : CatchUp           the acceptor of its own node first
 *                         acceptor -> learner      : Chosen
 *                         learner  -> own acceptor : Chosen            values that its log lacked
 *
 *     from a snapshot     learner  -> learner      : FetchSnapshot     when the log no longer goes back so far
 *                         learner  -> learner      : SnapshotPart
 *                         learner  -> acceptors    : Trim              its snapshot covers everything up to here
 */
import type { LayoutsOf } from "./layout.ts";
import type { Value } from "./value.ts";

/** The number of an instance of consensus, from 1. */
export type Slot = number;

/**
 * Asks an acceptor for chosen values. If an acceptor or a leader sends it to a learner, it asks for a Trim, which
 * reports that the learner's snapshot covers this slot.
 */
export interface CatchUp {
  readonly kind: "CatchUp";
  /** The first slot that it lacks. */
  readonly from: Slot;
}

/**
 * Chosen values from the log of an acceptor. A learner forwards them to the acceptor of its own node if that one lacked
 * them.
 */
export interface Chosen {
  readonly kind: "Chosen";
  /** The slot of the first value; the others follow without a gap. */
  readonly from: Slot;
  readonly values: readonly { readonly value: Value }[];
  /** The log has dropped all slots up to this one. */
  readonly trimmedThrough: Slot;
}

/**
 * A learner's snapshot is durable, so the log up to `slot` is no longer needed. Also an entry of the acceptor's log.
 */
export interface Trim {
  readonly kind: "Trim";
  readonly slot: Slot;
}

/** A learner asks another for a part of its snapshot. */
export interface FetchSnapshot {
  readonly kind: "FetchSnapshot";
  /** The slot of the snapshot that is being fetched, or 0 for the newest. */
  readonly slot: Slot;
  /** The first requested byte. */
  readonly offset: number;
}

export interface SnapshotPart {
  readonly kind: "SnapshotPart";
  /** The last slot that the snapshot contains, or 0 when there is no snapshot. */
  readonly slot: Slot;
  readonly offset: number;
  /** Bytes of the whole snapshot. */
  readonly sizeBytes: number;
  readonly bytes: Uint8Array;
}

export type CatchUpMessage = CatchUp | Chosen | Trim | FetchSnapshot | SnapshotPart;

/** Rows of a protocol's layout. */
export const catchUpLayout: LayoutsOf<CatchUpMessage> = {
  CatchUp: { from: "integer" },
  Chosen: { from: "integer", values: { list: [["value", "bytes"]] }, trimmedThrough: "integer" },
  Trim: { slot: "integer" },
  FetchSnapshot: { slot: "integer", offset: "integer" },
  SnapshotPart: { slot: "integer", offset: "integer", sizeBytes: "integer", bytes: "bytes" },
};
