/**
 * Checks the promises of a lock. It has one holder at a time, and a semaphore as many as its size, if all clocks run at nearly the same speed. Its fencing
 * token grows with each holder, so that a resource can refuse a holder that has lost the lock.
 */
import type { Report } from "../base/violation.ts";

/** A lock from the point of view of its holder. */
export interface HeldLock {
  readonly key: string;
  readonly token: number;
  readonly isHeld: boolean;
}

interface Holding {
  readonly lock: HeldLock;
  readonly holder: string;
}

export class LockChecker {
  readonly #report: Report;
  readonly #size: number;
  /** For each key, the clients that have received the lock and have neither released it nor ended. */
  readonly #holdings = new Map<string, Set<Holding>>();
  /** For each key, the highest token so far. */
  readonly #given = new Map<string, number>();
  /** For each key, a resource that remembers the highest token it has seen, and the client that used it. */
  readonly #fences = new Map<string, Pick<Holding, "holder"> & { readonly token: number }>();

  /** @param size how many holders each lock may have */
  constructor(report: Report, size = 1) {
    this.#report = report;
    this.#size = size;
  }

  /** A client has received a lock. @returns a function to call when it releases the lock or ends */
  takes(lock: HeldLock, holder: string): () => void {
    const { key, token } = lock;
    const before = this.#given.get(key) ?? 0;
    // The holders of a semaphore may get their answers in any order.
    if (this.#size === 1 && token <= before) {
      this.#report("fencing", `${holder} takes ${key} with token ${token}, and an earlier holder had ${before}`);
    }
    this.#given.set(key, Math.max(token, before));
    const holdings = this.#holdings.get(key) ?? new Set();
    const holding = { lock, holder };
    this.#holdings.set(key, holdings.add(holding));
    this.looks(key);
    return () => void holdings.delete(holding);
  }

  /** Called when time has passed or a client uses a lock: no more clients than its size may believe that they hold it. */
  looks(key: string): void {
    const held = [...(this.#holdings.get(key) ?? [])].filter(({ lock }) => lock.isHeld);
    if (held.length <= this.#size) return;
    const who = held.map(({ lock, holder }) => `${holder} with token ${lock.token}`).join(" and ");
    this.#report("locks", `${who} ${held.length === 2 ? "both" : "all"} believe to hold ${key}`);
  }

  /** A client that has not paused loses a lock. That needs an answer so late that its renewal was not in time. */
  loses({ key }: HeldLock, holder: string, ttlMs: number, slowestMs: number): void {
    if (slowestMs > ttlMs / 4) return;
    this.#report(
      "locks",
      `${holder} loses ${key} of ${ttlMs} ms, although it got each answer within ${Math.ceil(slowestMs)} ms`,
    );
  }

  /** A client asks the store whether its token is that of the holder. @returns a function to call with the answer */
  compares({ key, token }: HeldLock, holder: string): (isHeld: boolean) => void {
    const latest = this.#given.get(key) ?? 0;
    return (isHeld) => {
      if (this.#size === 1 && isHeld && token < latest)
        this.#report("fencing", `the store accepts token ${token} of ${holder}, although ${key} has had ${latest}`);
    };
  }

  /** A write with the token of a lock arrives at the resource. @returns whether the resource accepts it */
  writes({ key, token }: HeldLock, holder: string): boolean {
    const fence = this.#fences.get(key);
    if (fence !== undefined && token < fence.token) return false;
    if (fence?.token === token && fence.holder !== holder) {
      this.#report(
        "fencing",
        `writes of ${fence.holder} and ${holder} with token ${token} of ${key} are both accepted`,
      );
    }
    this.#fences.set(key, { token, holder });
    return true;
  }
}
