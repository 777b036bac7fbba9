/**
 * The time in which a client holds a lock, a place of a semaphore, or a key with a lease. The client confirms regularly that it is alive.
 * When it cannot do this in time, another client may have taken the lock, so the tenure ends.
 */
import {
  lasting,
  showValue,
  run,
  Closed,
  LockLost,
  NoQuorum,
  Overloaded,
  SessionExpired,
  Timeout,
} from "@synod/calls/internal";
import type { CallOptions, Routine, Time } from "@synod/calls/internal";

export const minTtlMs = 1000;
const maxTtlMs = 24 * 60 * 60 * 1000;
/** The number of times that a client renews its place within its `ttlMs`. */
export const beatsOfTtl = 3;

/** Digits in a string count, because settings often come from the environment. @throws RangeError */
export function ttlOf(given: unknown = 10_000): number {
  const ttlMs = typeof given === "string" ? Number(given) : given;
  if (typeof ttlMs === "number" && ttlMs >= minTtlMs && ttlMs <= maxTtlMs) return ttlMs;
  throw new RangeError(`ttlMs: expected milliseconds from ${minTtlMs} to ${maxTtlMs}, got ${showValue(given)}`);
}

/** A lock, or a place of a semaphore, that a client holds. */
export interface Held extends AsyncDisposable {
  /** Its name, for `{ lock: { key, token } }`. */
  readonly key: string;
  /** A fencing token, which grows with each holder: pass `{ lock }` with a write, or the token to another database. */
  readonly token: number;
  /** Fires when it is lost, with a LockLost for its reason, or released. */
  readonly signal: AbortSignal;
  /** Whether the client certainly still holds it. */
  readonly isHeld: boolean;
  /** Releases it for the next client. If this fails, it continues in the background until the client closes. */
  release(): Promise<void>;
}

export interface TenureOptions {
  readonly key: string;
  readonly ttlMs: number;
  /** The time before the client requested it. */
  readonly since: number;
  readonly time: Time;
  readonly isClosed: () => boolean;
  /** Confirms it. Returns whether the client still holds it. */
  readonly confirm: (options: CallOptions) => Routine<boolean>;
}

/** After these errors, the client tries to confirm it again. */
const mayPass = [Timeout, NoQuorum, Overloaded, SessionExpired];

/** A tick notices that the client has closed. Until then, its timer keeps the process alive. */
const maxTickMs = 1000;

export class Tenure {
  readonly #options: TenureOptions;
  readonly #over = new AbortController();
  readonly #stopTicks: () => void;
  /** No other client takes its place before this time. */
  #until: number;
  #nextBeat: number;
  #isBeating = false;
  #isLost = false;

  constructor(options: TenureOptions) {
    const { since, time, ttlMs } = options;
    this.#options = options;
    this.#until = since + ttlMs;
    this.#nextBeat = since + ttlMs / beatsOfTtl;
    this.#stopTicks = time.every(Math.min(ttlMs / (10 * beatsOfTtl), maxTickMs), () => this.#tick());
  }

  get signal(): AbortSignal {
    return this.#over.signal;
  }

  get isHeld(): boolean {
    return !this.signal.aborted && this.#options.time.now() < this.#until;
  }

  /** Whether it ended although the client did not release it. */
  get isLost(): boolean {
    return this.#isLost;
  }

  lose(reason: unknown = new LockLost({ key: this.#options.key })): void {
    if (this.signal.aborted) return;
    this.#isLost = true;
    this.stop(reason);
  }

  /** Ends it at once. */
  stop(reason?: unknown): void {
    if (this.signal.aborted) return;
    this.#stopTicks();
    this.#over.abort(reason);
  }

  #tick(): void {
    const { isClosed, time } = this.#options;
    const now = time.now();
    if (isClosed()) return this.lose(new Closed());
    if (now >= this.#until) return this.lose();
    if (now < this.#nextBeat || this.#isBeating) return;
    this.#isBeating = true;
    const over = (): void => void (this.#isBeating = false);
    run(this.#beat(now), over, over);
  }

  *#beat(now: number): Routine<void> {
    const { confirm, ttlMs } = this.#options;
    try {
      const lasts = yield* confirm({ ...lasting(this.signal), deadlineMs: this.#until - now });
      // The user may already have seen that it is not held, and would then never release it.
      if (!lasts || !this.isHeld) return this.lose();
      this.#until = now + ttlMs;
      this.#nextBeat = now + ttlMs / beatsOfTtl;
    } catch (failure) {
      if (!mayPass.some((each) => failure instanceof each)) this.lose(failure);
    }
  }
}
