/**
 * When leases end by the clock of this replica's host. These times differ between replicas and are in no snapshot, so they only
 * decide what is proposed. They follow the rules of `DueCommands`, but a check costs only as much as the leases that were
 * renewed or end, because a store may have millions.
 */
import type { DueHost } from "@synod/replica/internal";

export interface TimedLease {
  readonly ttlSeconds: number;
  /** Its end, unless it was renewed since the last check. It never moves to an earlier time. */
  endsAtMs: number;
  /** The second in which it is examined next; 0 before its first check. */
  second: number;
  /** Whether an election has given it its full time again since its last renewal. */
  isExtended: boolean;
}

/**
 * After an election or a restart, all leases of one length have the same end, and one step for all of them could cause the next
 * election. So a check ends only this many, and moves only this many to a later second.
 */
const maxEnded = 1000;
const maxMoved = 10_000;
/** Each check lists the ends that are not applied yet again, so it makes room for only this many. */
const maxUnderWay = 10_000;

export class LeaseTimes<Lease extends TimedLease> {
  /** The leases that were granted or renewed since the last check. */
  readonly #renewed = new Set<Lease>();
  readonly #bySecond = new Map<number, Set<Lease>>();
  /** No lease waits for an earlier second. */
  #firstSecond = Infinity;
  /** The result of the last check. */
  #over: readonly Lease[] = [];
  #nowMs = 0;
  #clock: DueHost["clock"];
  #elections = 0;

  renewed(lease: Lease): void {
    this.#renewed.add(lease);
  }

  delete(lease: Lease): void {
    this.#renewed.delete(lease);
    this.#unschedule(lease);
  }

  /** The time since the lease's last renewal; undefined if no check has seen that renewal. */
  ageMs(lease: Lease): number | undefined {
    if (this.#renewed.has(lease)) return undefined;
    return (this.#clock?.() ?? this.#nowMs) - (lease.endsAtMs - 1000 * lease.ttlSeconds);
  }

  /** Returns the leases whose time is over; if there are many, those of the earliest seconds. */
  check({ nowMs, clock, elections = 0 }: DueHost): readonly Lease[] {
    this.#nowMs = nowMs;
    this.#clock = clock;
    if (elections !== this.#elections) this.#extendAll();
    this.#elections = elections;
    let granted = 0;
    for (const lease of this.#renewed) {
      this.#restart(lease, false);
      if (lease.second !== 0) continue;
      this.#schedule(lease);
      granted += 1;
    }
    this.#renewed.clear();
    // Leases must be able to end faster than they are granted, also if a proposal takes several checks to be applied.
    const underWay = this.#over.filter((lease) => this.#bySecond.get(lease.second)?.has(lease)).length;
    this.#over = this.#findOver(nowMs, Math.max(maxEnded, Math.min(underWay, maxUnderWay) + 2 * granted));
    return this.#over;
  }

  #findOver(nowMs: number, max: number): readonly Lease[] {
    const over: Lease[] = [];
    let moved = 0;
    for (let second = this.#firstSecond; second <= secondOf(nowMs); second++) {
      for (const lease of this.#bySecond.get(second) ?? []) {
        if (lease.endsAtMs <= nowMs) over.push(lease);
        else if (secondOf(lease.endsAtMs) > second && moved++ < maxMoved) this.#schedule(lease);
        if (over.length === max) return over;
      }
      if (second === this.#firstSecond && !this.#bySecond.has(second)) this.#firstSecond += 1;
    }
    return over;
  }

  #extendAll(): void {
    for (const leases of this.#bySecond.values()) {
      for (const lease of leases) if (!lease.isExtended) this.#restart(lease, true);
    }
  }

  #restart(lease: Lease, isExtended: boolean): void {
    lease.endsAtMs = this.#nowMs + 1000 * lease.ttlSeconds;
    lease.isExtended = isExtended;
  }

  #schedule(lease: Lease): void {
    this.#unschedule(lease);
    const second = (lease.second = secondOf(lease.endsAtMs));
    this.#bySecond.set(second, (this.#bySecond.get(second) ?? new Set<Lease>()).add(lease));
    this.#firstSecond = Math.min(this.#firstSecond, second);
  }

  #unschedule(lease: Lease): void {
    const leases = this.#bySecond.get(lease.second);
    if (leases?.delete(lease) === true && leases.size === 0) this.#bySecond.delete(lease.second);
  }
}

function secondOf(ms: number): number {
  return Math.floor(ms / 1000);
}
