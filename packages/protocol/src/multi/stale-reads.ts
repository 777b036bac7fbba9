/**
 * Reads that a learner answers itself, because their callers accept an answer that is some time old. While clients send
 * such reads, the learner regularly sends the leader an empty read of its own, as any client does:
 *
 *     client   -> learner  : StaleRead
 *     learner  -> leader   : Read              unless it has asked recently
 *     leader   -> learner  : ReadAt            confirmed as any read is
 *     learner  -> client   : Response
 *
 * When the learner has applied the slot of that ReadAt, its state includes everything that was acknowledged before the
 * Read was sent. The age of the state counts from that moment, not from the arrival of the answer, which may have been
 * delayed; only the clock of this node is used. A read that finds the state too old waits for the next answer, and is
 * then linearizable. A read whose answer may be of any age never waits.
 */
import { addressOf, type Address } from "../address.ts";
import { tickMilliseconds } from "../limits.ts";
import type { Clock, Random } from "../output.ts";
import { Pipeline } from "../pipeline.ts";
import { anyAgeMs, type Read, type StaleRead } from "../service.ts";
import { sameValue } from "../value.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";

/** What a learner needs to determine the age of its state. */
export interface Aging {
  readonly clock: Clock;
  /** Distinguishes the learner's questions from those before its last restart, whose answers may still arrive. */
  readonly random: Random;
}

interface Waiting {
  readonly client: Address;
  readonly query: Uint8Array;
  /** The arrival of the read. All times here are on the clock of this node. */
  readonly cameAt: number;
  /** The state must include everything that was acknowledged before this time. */
  readonly since: number;
}

interface Question {
  /** Identifies the question. The answer contains it. */
  readonly mark: Uint8Array;
  readonly askedAt: number;
  ticks: number;
}

/**
 * The `sequence` of a learner's question consists of these flags. Clients of the learner wait for writes if a read waits now, or a
 * write has recently answered one that waited. With an index, the reads that wait now do not count, because it brings their commit point.
 */
export const questions = { clientsWait: 0, nobodyWaits: 1, takesIndex: 2 } as const;

const markBytes = 8;

export function takesIndex({ sequence }: Read): boolean {
  return (sequence & questions.takesIndex) !== 0;
}

export function clientsWait({ sequence }: Read): boolean {
  return (sequence & questions.nobodyWaits) === 0;
}

/** For how many ticks such clients are expected to wait for further writes. */
export const waitingTicks = 500;

/** The longest wait for an answer, in ticks. After that, the client has asked the leader. */
const patienceTicks = 100;

export class StaleReads {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #aging: Aging;
  /** The state includes everything that was acknowledged before this time. */
  #freshAt = -Infinity;
  /** The unanswered ones, oldest first. */
  readonly #questions: Question[] = [];
  readonly #pipeline = new Pipeline();
  /** Whether the state is too old for some client, or soon will be. */
  isWanted = false;
  #waiting: Waiting[] = [];
  /** The latest `since` of a read that had to wait. */
  #wantedSince = -Infinity;
  #answered = 0;
  /** When a write last answered a client that waited for it, and whether the leader knows that clients wait. */
  #wokeAt = -Infinity;
  #isLeaderTold = false;

  constructor(configuration: Configuration, node: number, aging: Aging) {
    this.#configuration = configuration;
    this.#node = node;
    this.#aging = aging;
  }

  /** The number of ticks before a question is repeated or given up. Its answer usually comes long before that. */
  get quietTicks(): number {
    const ticks = this.#questions[0]?.ticks;
    if (ticks === undefined) return this.#waiting.length > 0 ? 0 : Infinity;
    const { retryTicks } = this.#configuration.timing;
    return Math.min(retryTicks - (ticks % retryTicks), patienceTicks - ticks) - 1;
  }

  pass(ticks: number): void {
    for (const question of this.#questions) question.ticks += ticks;
  }

  /** The number of reads that were answered without asking the leader first. */
  get answered(): number {
    return this.#answered;
  }

  take(client: Address, { sequence, staleMs, query }: StaleRead, out: Output): void {
    const now = this.#aging.clock();
    const staleTicks = staleMs / tickMilliseconds;
    // A replica that has not reached a leader since its start does not know the age of its state.
    const since = staleMs === anyAgeMs ? -Infinity : now - staleTicks;
    if (this.#freshAt >= since) {
      this.#answered += 1;
      out.deliver.push({ kind: "read", client, query, mayBeOld: staleMs > 0 });
      // Ask the leader in time, so that the next reads need not wait.
      this.isWanted ||= now - this.#freshAt > staleTicks / 2;
    } else if (this.#waiting.length < this.#configuration.limits.pendingReads) {
      this.#waiting.push({ client, query, cameAt: now, since });
      this.#wantedSince = Math.max(this.#wantedSince, since);
      this.isWanted = true;
    } else out.send.push({ to: client, message: { kind: "Overloaded", sequence } });
  }

  /** A write has answered a client that waited for it. So the leader should tell this node of the next writes at once. */
  woke(): void {
    this.#wokeAt = this.#aging.clock();
    this.isWanted ||= !this.#isLeaderTold;
  }

  /** Whether a write has recently answered a client that waited for it. */
  get hasWoken(): boolean {
    return this.#wokeAt > -Infinity && this.#aging.clock() - this.#wokeAt < waitingTicks;
  }

  /** The state has reached the slot that the leader named in its answer. */
  confirmed(mark: Uint8Array, out: Output): void {
    const index = this.#questions.findIndex((each) => sameValue(mark, each.mark));
    // The earlier questions need no answers of their own.
    const question = this.#questions.splice(0, index + 1).at(-1);
    if (question === undefined) return;
    this.#freshAt = question.askedAt;
    if (this.#configuration.isThrifty === true)
      this.#pipeline.answered(question.askedAt * tickMilliseconds, this.#aging.clock() * tickMilliseconds);
    const waiting = this.#waiting;
    this.#waiting = waiting.filter(({ since }) => since > this.#freshAt);
    this.isWanted = this.#waiting.length > 0;
    for (const { client, query, since } of waiting) {
      if (since <= this.#freshAt) out.deliver.push({ kind: "read", client, query });
    }
  }

  /**
   * Asks the leader if `isWanted` is set.
   *
   * @param leader the current leader as far as is known, or 0
   */
  flush(leader: number, out: Output): void {
    if (this.#questions.length >= this.#pipeline.depth || leader === 0) return;
    const last = this.#questions.at(-1);
    if (last !== undefined && last.askedAt >= this.#wantedSince) return;
    const { clock, random } = this.#aging;
    this.isWanted = false;
    const mark = new Uint8Array(markBytes);
    for (let at = 0; at < markBytes; at++) mark[at] = 256 * random();
    const question = { mark, askedAt: clock(), ticks: 0 };
    this.#questions.push(question);
    this.#ask(question, leader, out);
  }

  tick(leader: number, out: Output): void {
    const question = this.#questions[0];
    if (question === undefined && this.#waiting.length === 0) return;
    const now = this.#aging.clock();
    this.#waiting = this.#waiting.filter(({ cameAt }) => now - cameAt < patienceTicks);
    if (question === undefined) return;
    this.pass(1);
    if (question.ticks >= patienceTicks) {
      this.#questions.length = 0;
      this.isWanted = this.#waiting.length > 0;
    } else if (question.ticks % this.#configuration.timing.retryTicks === 0 && leader !== 0) {
      this.#ask(this.#questions.at(-1) ?? question, leader, out);
    }
  }

  /**
   * Sends the question. If it is repeated, it keeps the time of the first one, because any answer confirms at least
   * what was acknowledged by then.
   */
  #ask({ mark, ticks }: Question, leader: number, out: Output): void {
    // A repeated question does without the acceptor of this node, which may have stopped.
    const wantsIndex = this.#configuration.isThrifty === true && leader !== this.#node && ticks === 0;
    this.#isLeaderTold = this.hasWoken || (!wantsIndex && this.#waiting.length > 0);
    const waits = this.#isLeaderTold ? questions.clientsWait : questions.nobodyWaits;
    const sequence = wantsIndex ? waits | questions.takesIndex : waits;
    const message = { kind: "Read", sequence, learner: this.#node, query: mark } as const;
    out.send.push({ to: addressOf("proposer", leader), message });
  }
}
