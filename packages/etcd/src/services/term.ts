/**
 * The term for the headers of answers. Clients such as Patroni refuse a member whose term is lower than one that they
 * have seen before. So the term never decreases, and a member that was idle or has just started learns it first.
 */
import { performance } from "node:perf_hooks";
import { within } from "./within.ts";

/** From this age on, in milliseconds, the term is learned again in the background. */
const renewMs = 1000;
/** From this age on, calls wait for the term. A busy member renews it earlier, so that its calls do not wait. */
const staleMs = 2000;
/** How long calls wait at most. A node that hangs delays the reports for seconds. */
const maxWaitMs = 250;

export class Term {
  readonly #ask: () => Promise<number>;
  #value = 1;
  /** When the last question ended, with or without an answer. */
  #askedAt = Number.NEGATIVE_INFINITY;
  #isAsking = false;
  #waiting: Promise<void> | undefined;

  constructor(ask: () => Promise<number>) {
    this.#ask = ask;
  }

  get value(): number {
    return this.#value;
  }

  learn(term: number): void {
    this.#value = Math.max(this.#value, term);
  }

  /** Renews an old term. If the term is too old for an answer, returns a promise to wait for, which never rejects. */
  renew(): Promise<void> | undefined {
    const age = performance.now() - this.#askedAt;
    if (this.#isAsking || age < renewMs) return this.#waiting;
    const asked = this.#askOnce();
    if (age >= staleMs) this.#waiting = this.#waitFor(asked);
    return this.#waiting;
  }

  async #askOnce(): Promise<void> {
    this.#isAsking = true;
    // Without a report, the known term remains. The calls themselves tell their clients that the cluster has failed.
    this.learn(await this.#ask().catch(() => this.#value));
    this.#askedAt = performance.now();
    this.#isAsking = false;
  }

  async #waitFor(asked: Promise<void>): Promise<void> {
    await within(maxWaitMs, asked);
    this.#waiting = undefined;
  }
}
