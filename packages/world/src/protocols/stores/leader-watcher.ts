/**
 * The common part of the watchers for protocols in which a leader replicates a log and no node lies. Each message is
 * examined once, as a statement of its sender. In Multi-Paxos, Fast Paxos and Generalized Paxos, leaders use ballots in
 * the same way.
 */
import { nodeOf, roleOf, showAddress, type Address, type Ballot } from "@synod/protocol";
import type { RoleRecovered } from "@synod/driver/internal";
import type { Watcher } from "../../protocol.ts";
import type { Tally } from "../../base/tally.ts";
import { Lives, type LivesOptions } from "./lives.ts";

/** A checker of the messages of leaders. */
export interface LedSlots {
  uses(ballot: Ballot, node: number, life: number): void;
  prepares(node: number, ballot: Ballot): void;
  claims(who: string, through: number): void;
}

export interface LeaderWatcherOptions extends Pick<LivesOptions, "survivingSnapshot" | "isHarmed"> {
  readonly checkers: LivesOptions["checkers"] & { readonly consensus: LedSlots };
  readonly reached: Tally;
}

/** The messages of a leader to all acceptors, except its proposals. */
type Statement =
  | { readonly kind: "Prepare"; readonly ballot: Ballot }
  | { readonly kind: "Heartbeat"; readonly ballot: Ballot; readonly commitPoint: number };

/** @typeParam Vote the type of a vote that was read from a log */
export abstract class LeaderWatcher<Message, Entry, Delivery, Vote> implements Watcher<Message, Entry, Delivery> {
  protected readonly lives: Lives<Vote>;
  readonly #options: LeaderWatcherOptions;
  /** The last message and its sender. If it goes to several receivers, it is examined only once. */
  #seen: Message | undefined;
  #seenFrom: Address = 0;

  constructor(options: LeaderWatcherOptions) {
    this.#options = options;
    this.lives = new Lives({ ...options, count: (name) => options.reached.count(name) });
  }

  abstract recovered(address: Address, entry: Entry): void;
  abstract began(address: Address, recovered: RoleRecovered): void;
  abstract durable(address: Address, entry: Entry): void;
  abstract delivered(address: Address, delivery: Delivery): void;

  begins(address: Address, life: number): void {
    this.lives.begins(address, life);
  }

  sent(from: Address, to: Address, message: Message): void {
    // A role may pass on the very message that it got from another role of its process.
    if (message === this.#seen && from === this.#seenFrom) return;
    this.#seen = message;
    this.#seenFrom = from;
    this.counts(from, message, to);
    switch (roleOf(from)) {
      case "client":
        return this.sentByClient(message);
      case "proposer":
        return this.sentByProposer(from, message);
      case "acceptor":
        return this.sentByAcceptor(from, message);
      case "learner":
        return this.sentByLearner(from, message);
      default:
        return;
    }
  }

  poweredOff(): void {
    this.#options.reached.count("power-failures");
  }

  failed(_endpoint: Address, reason: string): void {
    this.#options.reached.count(`storage-${reason}`);
  }

  /** Counts the situation that a message shows; `to` is the first receiver. */
  protected abstract counts(from: Address, message: Message, to: Address): void;
  protected abstract sentByClient(message: Message): void;
  protected abstract sentByProposer(from: Address, message: Message): void;
  protected abstract sentByAcceptor(from: Address, message: Message): void;
  protected abstract sentByLearner(from: Address, message: Message): void;

  /** A proposer uses a ballot. */
  protected uses(from: Address, ballot: Ballot): void {
    this.#options.checkers.consensus.uses(ballot, nodeOf(from), this.lives.lifeOf(from));
  }

  protected leads(from: Address, statement: Statement): void {
    const { consensus } = this.#options.checkers;
    this.uses(from, statement.ballot);
    if (statement.kind === "Prepare") consensus.prepares(nodeOf(from), statement.ballot);
    else consensus.claims(showAddress(from), statement.commitPoint);
  }
}
