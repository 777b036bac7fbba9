/**
 * Proposes commands that are due without a client, such as the end of a lease. Only the leader's proposer accepts them.
 * Their time counts only while a leader works, because clients cannot renew anything otherwise.
 */
import { tickMilliseconds, type Clock, type Request } from "@synod/protocol";
import type { Replica } from "@synod/replica";

/** How many ticks pass between two checks. A thread may leave out some ticks, so the clock measures them. */
const everyTicks = 25;
/** The store lists only a part of many leases that end together. So after a proposal of this size, it is checked more often. */
const largeBytes = 16 * 1024;
const busyTicks = 2;
/** If this many ticks pass without a sign of a leader, none of them count. A leader without a majority steps down sooner. */
const silentTicks = 100;

export interface Proposing {
  /** Passes a request to the proposer of this node, which accepts it only if it leads. */
  readonly propose: (request: Request) => void;
  readonly clock: Clock;
  /** Whether the host calls `heard`. Otherwise all time counts, also that without a leader. */
  readonly hearsLeader?: boolean;
  /** What each member has said about itself. */
  readonly members?: (() => Parameters<Replica["due"]>[1]) | undefined;
}

export class DueProposals {
  readonly #replica: Replica;
  readonly #proposing: Proposing;
  /** When it checks next, on the clock. */
  #checksAt = 0;
  #isBusyUntil = 0;
  #checks = 0;
  /** The ticks in which a leader has worked, up to the time of its last sign. */
  #countedTicks = 0;
  #signAt: number | undefined;
  #appliedSlot = 0;
  /** The highest ballot of a heartbeat, now and at the last check. */
  #ballot = 0;
  #checkedBallot = 0;

  constructor(replica: Replica, proposing: Proposing) {
    this.#replica = replica;
    this.#proposing = proposing;
  }

  /** The learner has received a message. */
  readonly heard = (message: unknown): void => {
    const { kind, ballot = 0 } = message as { readonly kind: string; readonly ballot?: number };
    if (kind !== "Heartbeat" || ballot < this.#ballot) return;
    this.#ballot = ballot;
    this.#count(this.#proposing.clock());
  };

  readonly tick = (): void => {
    const { propose, clock, hearsLeader, members } = this.#proposing;
    // Before the first leader, a proposal would be dropped, and repeated only a second later.
    if (hearsLeader === true && this.#ballot === 0) return;
    const now = clock();
    if (now < this.#checksAt) return;
    this.#checks += 1;
    // A renewal must not be dated earlier than it was applied, so the count is brought up to date.
    if (hearsLeader !== true || this.#replica.appliedSlot !== this.#appliedSlot) this.#count(now);
    this.#appliedSlot = this.#replica.appliedSlot;
    const nowMs = this.#countedTicks * tickMilliseconds;
    if (this.#ballot > this.#checkedBallot && this.#checkedBallot > 0) this.#replica.elected(nowMs);
    this.#checkedBallot = this.#ballot;
    const command = this.#replica.due(nowMs, members?.(), this.#countedMs);
    if (command !== undefined && command.length >= largeBytes) this.#isBusyUntil = now + everyTicks;
    this.#checksAt = now + (now < this.#isBusyUntil ? busyTicks : everyTicks);
    if (command !== undefined) propose({ kind: "Request", sequence: this.#checks, command });
  };

  #count(now: number): void {
    this.#countedTicks = this.#countedAt(now);
    this.#signAt = now;
  }

  readonly #countedMs = (): number => this.#countedAt(this.#proposing.clock()) * tickMilliseconds;

  /** What the count becomes with a sign of a leader at this time. */
  #countedAt(now: number): number {
    if (this.#proposing.hearsLeader !== true) return now;
    const ticks = now - (this.#signAt ?? now);
    return this.#countedTicks + (ticks < silentTicks ? ticks : 0);
  }
}
