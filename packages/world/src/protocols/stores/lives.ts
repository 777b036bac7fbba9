/**
 * Records the starts of the roles in a run: how often each has started, what it has read from its log, and which
 * snapshot was on the disk when a learner started.
 */
import { nodeOf, roleOf, type Address, type Ballot } from "@synod/protocol";
import type { RoleRecovered } from "@synod/driver/internal";
import type { DeliveryChecker } from "../../check/delivery.ts";
import type { SnapshotsChecker } from "../../check/snapshots.ts";

/** The entries that a role has read from its log so far. */
export interface Recovering<Vote> {
  /** The highest ballot of a promise or a vote. */
  ballot: Ballot;
  /** The last vote of each slot. */
  readonly votes: Map<number, Vote>;
  trimmedThrough: number;
}

export interface LivesOptions {
  readonly checkers: { readonly delivery: DeliveryChecker; readonly snapshots: SnapshotsChecker };
  /** The slot of the newest snapshot that would remain on the disk of a node after a power failure now. */
  readonly survivingSnapshot: (node: number) => number;
  /**
   * Whether a fault has damaged durable data of the node. Without this function, only data that is on the disk at a
   * start is required.
   */
  readonly isHarmed?: (node: number) => boolean;
  /** Whether a node is honest; by default all are. The starts of lying nodes are only counted. */
  readonly isHonest?: (node: number) => boolean;
  readonly count: (name: string) => void;
}

/** @typeParam Vote the type of a vote that was read from a log */
export class Lives<Vote> {
  readonly #options: LivesOptions;
  readonly #lives = new Map<Address, number>();
  /** For each node, the slot of the newest snapshot that was on its disk when its learner started. */
  readonly #kept = new Map<number, number>();
  readonly #recovering = new Map<Address, Recovering<Vote>>();

  constructor(options: LivesOptions) {
    this.#options = options;
  }

  begins(address: Address, life: number): void {
    const { checkers, survivingSnapshot, count } = this.#options;
    if (this.#lives.has(address)) count("restarts");
    this.#lives.set(address, life);
    const node = nodeOf(address);
    if (!this.#isHonest(node)) return;
    this.#recovering.set(address, { ballot: 0, votes: new Map(), trimmedThrough: 0 });
    if (roleOf(address) !== "learner") return;
    checkers.delivery.begins(node);
    const reported = this.#options.isHarmed?.(node) === false ? checkers.snapshots.durableOf(node) : 0;
    this.#kept.set(node, Math.max(survivingSnapshot(node), reported));
  }

  /** How often a role has started so far. */
  lifeOf(address: Address): number {
    return this.#lives.get(address) ?? 0;
  }

  /** What the log of a role has returned so far; undefined when the role is not reading its log. */
  recovering(address: Address): Recovering<Vote> | undefined {
    return this.#recovering.get(address);
  }

  /** A role has restored its whole state. Returns the restored state of an acceptor. */
  began(address: Address, { tornBytes, snapshotSlot, lacks }: RoleRecovered): Recovering<Vote> | undefined {
    const { checkers, count } = this.#options;
    if (tornBytes > 0) count("torn-tails");
    const node = nodeOf(address);
    const role = roleOf(address);
    if (role === "learner" && this.#isHonest(node)) {
      // After a power failure, an older snapshot may appear again beside a damaged one. So no particular snapshot is
      // required then.
      const kept = lacks === undefined ? (this.#kept.get(node) ?? 0) : 0;
      checkers.snapshots.began(node, snapshotSlot, kept);
    }
    const log = this.#recovering.get(address);
    this.#recovering.delete(address);
    return role === "acceptor" ? log : undefined;
  }

  #isHonest(node: number): boolean {
    return this.#options.isHonest?.(node) ?? true;
  }
}
