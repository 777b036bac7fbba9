/** How much of its lease a worker has used up, and whether its process was blocked meanwhile. */
import type { Time } from "@synod/calls/internal";

/** A worker renews its lease this often within the timeout. */
const renewals = 3;
/** A worker relies on this share of the timeout, because its timer may be late and its clock slow. */
const trustedShare = 0.8;

export class LeaseClock {
  readonly #time: Time;
  readonly #timeoutMs: number;
  readonly #patienceMs: number;
  /** When the last answered command was sent. The lease lasts at least the timeout from then. */
  #renewedAt = 0;
  #tickedAt = 0;
  /** When a tick last came so late that the process must have been blocked. */
  #blockedAt = -Infinity;
  /** The time in shorter blocks since then, or since the last renewal. */
  #busyMs = 0;
  #stopTicks: (() => void) | undefined;

  /** @param patienceMs how long running tasks go on without an answer, if that is longer than the timeout */
  constructor(time: Time, timeoutMs: number, patienceMs = 0) {
    this.#time = time;
    this.#timeoutMs = timeoutMs;
    this.#patienceMs = Math.max(patienceMs, trustedShare * timeoutMs);
  }

  get mustRenew(): boolean {
    return this.#ageMs >= this.#timeoutMs / renewals;
  }

  /** Whether new tasks may start under the lease. */
  get isTrusted(): boolean {
    return this.#ageMs < trustedShare * this.#timeoutMs;
  }

  get hasExpired(): boolean {
    return this.#ageMs >= this.#timeoutMs;
  }

  /** Whether the running tasks must stop. The time for which the process was blocked says nothing about the cluster. */
  get isCutOff(): boolean {
    return this.#time.now() - Math.max(this.#renewedAt, this.#blockedAt) - this.#busyMs >= this.#patienceMs;
  }

  /** Whether the process was blocked since the last renewal. If not, a late renewal is the fault of an outage. */
  get wasBlocked(): boolean {
    return this.#blockedAt > this.#renewedAt || (this.#stopTicks !== undefined && this.#isTickLate(this.#time.now()));
  }

  /** The first task of a worker may come with a late answer. Then a later renewal was perhaps for another term. */
  restart(sentAt: number): void {
    this.#renewedAt = sentAt;
    this.#busyMs = 0;
  }

  renew(sentAt: number): void {
    if (sentAt > this.#renewedAt) this.restart(sentAt);
  }

  /** Begins to tick, unless it does already. */
  start(onTick: () => void): void {
    if (this.#stopTicks !== undefined) return;
    const tickMs = Math.min(250, this.#timeoutMs / 20);
    this.#tickedAt = this.#time.now();
    this.#stopTicks = this.#time.every(tickMs, () => {
      const nowMs = this.#time.now();
      const lateMs = nowMs - this.#tickedAt - tickMs;
      if (this.#isTickLate(nowMs)) {
        this.#blockedAt = nowMs;
        this.#busyMs = 0;
      } else if (lateMs > tickMs) this.#busyMs += lateMs;
      this.#tickedAt = nowMs;
      onTick();
    });
  }

  stop(): void {
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  get #ageMs(): number {
    return this.#time.now() - this.#renewedAt;
  }

  #isTickLate(nowMs: number): boolean {
    return nowMs - this.#tickedAt >= this.#timeoutMs / renewals;
  }
}
