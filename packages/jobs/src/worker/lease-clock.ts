/** How much of its lease a worker has used up, and whether its process was blocked meanwhile. */
import type { Time } from "@synod/calls/internal";

/** A worker extends its lease this often within the timeout. */
const extensions = 3;
/** A worker gives up its jobs after this share of the timeout, because its timer may be late and its clock slow. */
const trustedShare = 0.8;

export class LeaseClock {
  readonly #time: Time;
  readonly #timeoutMs: number;
  /** When the last answered command was sent. The lease lasts at least the timeout from then. */
  #extendedAt = 0;
  #tickedAt = 0;
  /** When a tick last came so late that the process must have been blocked. */
  #blockedAt = -Infinity;
  #stopTicks: (() => void) | undefined;

  constructor(time: Time, timeoutMs: number) {
    this.#time = time;
    this.#timeoutMs = timeoutMs;
  }

  get mustExtend(): boolean {
    return this.#ageMs >= this.#timeoutMs / extensions;
  }

  /** Whether jobs may still run under the lease. */
  get isTrusted(): boolean {
    return this.#ageMs < trustedShare * this.#timeoutMs;
  }

  get hasExpired(): boolean {
    return this.#ageMs >= this.#timeoutMs;
  }

  /** Whether the process was blocked since the last extension. If not, a late extension is the fault of an outage. */
  get wasBlocked(): boolean {
    return this.#blockedAt > this.#extendedAt || this.#isTickLate(this.#time.now());
  }

  extend(sentAt: number): void {
    this.#extendedAt = sentAt;
  }

  /** Begins to tick, unless it does already. */
  start(onTick: () => void): void {
    if (this.#stopTicks !== undefined) return;
    this.#tickedAt = this.#time.now();
    this.#stopTicks = this.#time.every(Math.min(250, this.#timeoutMs / 20), () => {
      const nowMs = this.#time.now();
      if (this.#isTickLate(nowMs)) this.#blockedAt = nowMs;
      this.#tickedAt = nowMs;
      onTick();
    });
  }

  stop(): void {
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  get #ageMs(): number {
    return this.#time.now() - this.#extendedAt;
  }

  #isTickLate(nowMs: number): boolean {
    return nowMs - this.#tickedAt >= this.#timeoutMs / extensions;
  }
}
