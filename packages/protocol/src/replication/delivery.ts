/**
 * What a learner of a log reports to its host, which contains the state machine and its snapshots, and what the host
 * reports back.
 */
import type { Address } from "../address.ts";
import type { Output } from "../output.ts";
import type { Memberships } from "../reconfiguration/memberships.ts";
import type { Value } from "../value.ts";
import type { Slot } from "../log-messages.ts";

/**
 * The value of the next slot, which the host applies. Each slot is delivered once, in order. An empty value is a no-op.
 */
export interface ChosenDelivery {
  readonly kind: "chosen";
  readonly slot: Slot;
  readonly value: Value;
  /** Set if the value is a membership, which the state machine treats as a no-op: the memberships after this slot. */
  readonly memberships?: Memberships;
  /**
   * False when other replicas may have applied the last values in another order. Then the host makes no snapshot until
   * the next delivery for which this is true. True by default.
   */
  readonly settled?: boolean;
}

/** Asks the host to answer a read from the current state. */
export interface ReadDelivery {
  readonly kind: "read";
  readonly client: Address;
  readonly query: Uint8Array;
  /** Set if the caller accepts an old answer, and so must not wait for a leader. */
  readonly mayBeOld?: boolean;
}

/** A request that the leader of this node has not proposed, because the host runs it first. */
export interface RequestDelivery {
  readonly kind: "request";
  readonly request: Uint8Array;
}

/** Asks the host to send a part of its newest snapshot to another learner. */
export interface ServeDelivery {
  readonly kind: "serve";
  readonly to: Address;
  /** The slot of the snapshot that the other learner has begun to fetch, or 0. */
  readonly slot: Slot;
  readonly offset: number;
}

/**
 * A part of another learner's snapshot. The host stores it. When the snapshot is complete, the host installs it and
 * calls `installed`.
 */
export interface PartDelivery {
  readonly kind: "part";
  readonly slot: Slot;
  readonly offset: number;
  readonly sizeBytes: number;
  readonly bytes: Uint8Array;
}

/**
 * Asks the host for a snapshot of the current state, because other nodes need an equal one, or because no log contains
 * all of its values any more.
 */
export interface SnapshotDelivery {
  readonly kind: "snapshot";
}

/**
 * This node is not a member, and will not become one. No other node needs it to finish anything, so its host may stop
 * it.
 */
export interface RemovedDelivery {
  readonly kind: "removed";
  /** The first slot that is chosen without this node; 0 if it does not know that it was a member. */
  readonly from: Slot;
}

/**
 * The clock of another node runs faster, compared with the clock of this node, than leases allow. The host informs the
 * operator.
 */
export interface ClockDelivery {
  readonly kind: "clock";
  readonly node: number;
}

export type ReplicaDelivery =
  | ChosenDelivery
  | ReadDelivery
  | RequestDelivery
  | ServeDelivery
  | PartDelivery
  | SnapshotDelivery
  | RemovedDelivery
  | ClockDelivery;

/** The methods by which a host informs a learner about its state machine and snapshots. */
export interface ReplicatedLearner<Message, Entry, Delivery> {
  /**
   * The host's state machine contains everything up to `slot`, from its own snapshot or from another learner's.
   *
   * @param memberships the history of memberships after `slot`; empty if there is none
   */
  installed(slot: Slot, out: Output<Message, Entry, Delivery>, memberships: Uint8Array): void;
  /** The fetched bytes are not a valid snapshot. The learner fetches it again, from another learner. */
  refused(): void;
  /** The host has a durable snapshot of everything up to `slot`, so the log before it may be dropped. */
  snapshotted(slot: Slot, out: Output<Message, Entry, Delivery>, memberships: Uint8Array): void;
  /** The host has started from its durable snapshot of `slot`, but the log before it is to stay. */
  restored?(slot: Slot, out: Output<Message, Entry, Delivery>): void;
  /** The host expects its next snapshot before the log has this size; 0 if its disk has no room for one. */
  needsLog?(sizeBytes: number, out: Output<Message, Entry, Delivery>): void;
  /** The host's state is wrong. The learner fetches the snapshot of a node, if that is of a slot after `after`. */
  fetchReplacement?(node: number, after: Slot, out: Output<Message, Entry, Delivery>): void;
  /** The host will install a snapshot that may be older than its state. The learner delivers the slots after it again. */
  rewind?(slot: Slot): void;
  /** Whether it lacks slots that are known to be chosen. */
  readonly isBehind?: boolean;
  /** The current leader, as far as it knows, or 0. */
  readonly leader?: number;
  /** A write has answered a client that waits for changes. */
  woke?(): void;
}
