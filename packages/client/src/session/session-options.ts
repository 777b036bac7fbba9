/**
 * The options and counters of a session.
 */
import type { NotPermitted } from "@synod/calls/internal";
import type { Access, Address, Random, ServiceMessage, StaleRead } from "@synod/protocol";

export interface SessionOptions {
  /** Requests a turn soon. Calls made until then are sent together. */
  readonly wake: () => void;
  /**
   * Sets whether ticks are needed. They are not needed while no call waits, and rare ones are enough while nothing is due
   * before the next one.
   */
  readonly ticking: (needed: boolean, areRareEnough?: boolean, isIdle?: boolean) => void;
  /** The number of this client, which no other client has. */
  readonly client: number;
  /** How the protocol of the cluster is used. */
  readonly access: Access;
  /** The error for commands, if this client may only read. */
  readonly commandRefusal?: NotPermitted | undefined;
  /** The node whose replica answers; by default, any node. */
  readonly learner?: number | undefined;
  /** The node that is asked first for reads that accept older answers; any by default. */
  readonly replica?: number | undefined;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  readonly send: (to: Address, message: ServiceMessage) => void;
  /** Sends a read to a replica, for protocols whose replicas know how old their state is. */
  readonly askReplica?: ((to: Address, message: StaleRead) => void) | undefined;
  /**
   * Random numbers in [0, 1), which distinguish the requests of this session from all others; by default `Math.random`.
   */
  readonly random?: Random;
}

export interface SessionCounters {
  /** Replies with invalid bytes, which are treated as lost. */
  malformedReplies: number;
}
