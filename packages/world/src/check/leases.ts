/**
 * Checks the promises of leases. A lease never ends before its time, whatever leader measures it. And it ends soon after
 * its time if a leader works. Time without a leader does not count, and of all elections between two renewals, only one
 * gives a lease its full time again.
 */
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";

/** Clocks of the simulated world run at most 10 % too fast or too slow. */
const fastest = 0.9;
const slowest = 1.1;
/** Leaders look for due commands four times per second, and propose a command again after a second. */
const latestMicroseconds = 2_000_000;
/** A replica notices a renewal within this time. An election before that need not be the one that extends the lease. */
const noticeMicroseconds = 500_000;
/** A node does not count a time of a second in which it hears no leader. */
const silentMicroseconds = 1_000_000 * fastest;

interface Lease {
  readonly lifeMicroseconds: number;
  /** The last renewal, or the grant. */
  renewed: { readonly slot: number; readonly at: number; readonly leaderChanges: number };
  /** For each running replica that has applied the last renewal, the time when it did. */
  readonly seen: Map<number, number>;
  /** The nodes at which an election has extended it since the last renewal. */
  readonly extended: Set<number>;
}

export class LeaseChecker {
  readonly #now: () => number;
  readonly #report: Report;
  readonly #reached: Tally;
  readonly #leases = new Map<bigint, Lease>();
  /** For each node, the last heartbeat of the newest leader. */
  readonly #heard = new Map<number, { readonly at: number; readonly ballot: number }>();

  /** @param now the simulated time in microseconds */
  constructor(now: () => number, report: Report, reached: Tally) {
    this.#now = now;
    this.#report = report;
    this.#reached = reached;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  granted(id: bigint, ttlSeconds: number, slot: number): void {
    const renewed = this.#renewal(slot);
    this.#leases.set(id, { lifeMicroseconds: ttlSeconds * 1_000_000, renewed, seen: new Map(), extended: new Set() });
  }

  renewed(id: bigint, slot: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.renewed = this.#renewal(slot);
    lease.seen.clear();
    lease.extended.clear();
  }

  /**
   * Only these leases exist still.
   *
   * @param isDue whether a node has ended the others because their time was over
   */
  remain(ids: ReadonlySet<bigint>, isDue: boolean): void {
    for (const [id, lease] of this.#leases) {
      if (ids.has(id)) continue;
      this.#leases.delete(id);
      if (isDue) this.#mustBeOver(id, lease);
    }
  }

  #renewal(slot: number): Lease["renewed"] {
    return { slot, at: this.#now(), leaderChanges: this.#reached.get("leader-changes") };
  }

  #mustBeOver(id: bigint, { lifeMicroseconds, renewed }: Lease): void {
    this.#reached.count("leases-expired");
    if (this.#reached.get("leader-changes") > renewed.leaderChanges) this.#reached.count("leases-taken-over");
    const lived = this.#now() - renewed.at;
    if (lived >= lifeMicroseconds * fastest) return;
    this.#report("leases", `lease ${id} of ${seconds(lifeMicroseconds)} ends ${seconds(lived)} after its renewal`);
  }

  /** A replica starts, and measures all times again. */
  starts(node: number): void {
    for (const { seen, extended } of this.#leases.values()) {
      seen.delete(node);
      extended.delete(node);
    }
  }

  /** Whether any node has just heard a leader. */
  get hasLeader(): boolean {
    return [...this.#heard.values()].some(({ at }) => this.#now() - at < silentMicroseconds / 4);
  }

  hearsLeader(node: number, ballot: number): void {
    const now = this.#now();
    const last = this.#heard.get(node) ?? { at: 0, ballot: 0 };
    if (ballot < last.ballot) return;
    this.#heard.set(node, { at: now, ballot });
    const silence = now - last.at < silentMicroseconds ? 0 : now - last.at;
    if (silence === 0 && ballot === last.ballot) return;
    for (const { seen, extended } of this.#leases.values()) {
      const at = seen.get(node);
      if (at === undefined) continue;
      const isExtended = ballot > last.ballot && !extended.has(node);
      if (isExtended && last.ballot > 0 && now - at - silence > noticeMicroseconds) extended.add(node);
      seen.set(node, isExtended ? now : Math.min(now, at + silence));
    }
  }

  /** A replica has applied all slots up to this one. */
  applies(node: number, slot: number): void {
    for (const { renewed, seen } of this.#leases.values()) {
      if (renewed.slot <= slot && !seen.has(node)) seen.set(node, this.#now());
    }
  }

  /** Checks that no lease exists much longer than its time. Only for a time in which a leader has always worked. */
  noneIsOverdue(): void {
    for (const [id, { lifeMicroseconds, seen }] of this.#leases) {
      const late = this.#now() - Math.max(...seen.values()) - lifeMicroseconds * slowest;
      if (seen.size === 0 || late < latestMicroseconds) continue;
      this.#report("leases", `lease ${id} of ${seconds(lifeMicroseconds)} still exists ${seconds(late)} after its end`);
    }
  }
}

function seconds(microseconds: number): string {
  return `${(microseconds / 1_000_000).toFixed(1)} s`;
}
