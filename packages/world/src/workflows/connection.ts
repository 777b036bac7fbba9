/** The commands of one process of an instance. It can hold them back as a slow network would, and knows when any was slow. */
import type { Link } from "@synod/calls/internal";

type Session = Link["session"];

/** A worker whose commands are answered within this time keeps its lease. */
const promptMs = 200;
const never = new AbortController().signal;

export class Connection {
  readonly session: Session;
  readonly #now: () => number;
  readonly #unanswered = new Set<{ readonly sentAt: number }>();
  #heldBack: (() => void)[] | undefined;
  #troubledAt = -Infinity;
  /** When a command has last failed. Its sender cannot know whether it has run. */
  failedAt = -Infinity;

  /** @param answered called with the outcome of each command, and the time for which that was held back */
  constructor(session: Session, now: () => number, answered: (outcome: unknown, heldBackMs: number) => void) {
    this.#now = now;
    this.session = {
      submitQuery: session.submitQuery,
      submitCommand: (encode, decode, resolve, reject, options) => {
        const call = { sentAt: now(), heldBackMs: 0 };
        this.#unanswered.add(call);
        const take: typeof resolve = (outcome) => {
          this.#unanswered.delete(call);
          if (now() - call.sentAt > promptMs) this.troubled();
          answered(outcome, call.heldBackMs);
          resolve(outcome);
        };
        const fail: typeof reject = (failure) => {
          this.#unanswered.delete(call);
          // A runner may give up a prompt command itself, which is no excuse for it.
          if (options?.signal?.aborted !== true || now() - call.sentAt > promptMs) this.troubled();
          if (options?.signal?.aborted !== true) this.failedAt = now();
          reject(failure);
        };
        if (this.#heldBack === undefined) return session.submitCommand(encode, decode, take, fail, options);
        // What is in the network arrives, even if its sender has given up.
        this.#heldBack.push(() => {
          call.heldBackMs = now() - call.sentAt;
          session.submitCommand(encode, decode, take, fail, { ...options, signal: never });
        });
      },
    };
  }

  /** The last time at which something has happened that may cost a lease. */
  get troubledAt(): number {
    const now = this.#now();
    return [...this.#unanswered].some(({ sentAt }) => now - sentAt > promptMs) ? now : this.#troubledAt;
  }

  troubled(): void {
    this.#troubledAt = this.#now();
  }

  /** Returns the function that delivers the commands. */
  holdBack(): () => void {
    const heldBack: (() => void)[] = [];
    this.#heldBack = heldBack;
    return () => {
      this.#heldBack = undefined;
      for (const deliver of heldBack) deliver();
    };
  }
}
