import { deadlineMs, isDeadline } from "./deadlines.ts";
import { EntrySet } from "./entry-set.ts";
import { LeaseRecords } from "./lease-records.ts";
import { LeaseTimes, type TimedLease } from "./lease-times.ts";

/**
 * Leases. The keys of a lease are deleted when it ends. A state machine has no clock, so the nodes propose the expiry
 * of a lease. Each renewal has a number, so that an expiry that was proposed before a renewal is recognized as
 * outdated.
 */
export interface Lease extends TimedLease {
  readonly id: bigint;
  /** The unique number of its last renewal, or of its grant. */
  renewal: number;
  /** The entries of its keys, by number. */
  readonly entries: EntrySet;
}

export class Leases {
  readonly times = new LeaseTimes<Lease>();
  readonly records = new LeaseRecords();
  readonly #byId = new Map<bigint, Lease>();
  /** The entries of keys with a deadline, and of imported keys whose lease does not exist. They join it if it is granted. */
  readonly waiting = new Map<bigint, EntrySet>();
  /** The ids in `waiting` that are deadlines, and the number of their keys. */
  readonly deadlines = new LeaseRecords();
  expiringKeys = 0;
  /** The number of the last renewal of any lease. */
  renewals = 0;
  /** The number of leases. Each put reads it. */
  size = 0;

  get(id: bigint): Lease | undefined {
    return this.#byId.get(id);
  }

  /** 0 if no key has a deadline. */
  get firstDeadlineMs(): number {
    return deadlineMs(this.deadlines.ids().next().value ?? 0n);
  }

  /** All leases. Their order differs between replicas. */
  each(): Iterable<Lease> {
    return this.#byId.values();
  }

  /** An id that no lease has ever had, unless a client has chosen it. A restore raises `renewals` for this reason. */
  get freeId(): bigint {
    let id = BigInt(this.renewals + 1);
    while (this.#byId.has(id)) id += 1n;
    return id;
  }

  /** Adds a lease, which must not exist yet. */
  add(id: bigint, ttlSeconds: number, renewal = (this.renewals += 1)): void {
    const entries = this.waiting.get(id) ?? new EntrySet();
    const lease = { id, ttlSeconds, renewal, entries, endsAtMs: 0, second: 0, isExtended: false };
    this.#byId.set(id, lease);
    this.size = this.#byId.size;
    this.records.set(id, ttlSeconds, renewal);
    if (this.waiting.delete(id)) this.#countDeadline(id, -entries.size);
    this.times.renewed(lease);
  }

  renew(lease: Lease): void {
    lease.renewal = this.renewals += 1;
    this.records.set(lease.id, lease.ttlSeconds, lease.renewal);
    this.times.renewed(lease);
  }

  delete(lease: Lease): void {
    this.#byId.delete(lease.id);
    this.size = this.#byId.size;
    this.records.delete(lease.id);
    this.times.delete(lease);
  }

  attach(id: bigint, entry: number): void {
    if (id === 0n) return;
    const lease = this.#byId.get(id);
    if (lease !== undefined) return void lease.entries.add(entry);
    this.waiting.set(id, (this.waiting.get(id) ?? new EntrySet()).add(entry));
    this.#countDeadline(id, 1);
  }

  detach(id: bigint, entry: number): void {
    this.#byId.get(id)?.entries.delete(entry);
    const waiting = this.waiting.get(id);
    if (waiting?.delete(entry) !== true) return;
    if (waiting.size === 0) this.waiting.delete(id);
    this.#countDeadline(id, -1);
  }

  #countDeadline(id: bigint, keys: number): void {
    if (!isDeadline(id)) return;
    this.expiringKeys += keys;
    if (this.waiting.has(id)) this.deadlines.set(id, 0, 0);
    else this.deadlines.delete(id);
  }
}

/** Identifies the expiry that is valid unless the lease is renewed. */
export function expiryOf(lease: Lease): string {
  return `lease ${lease.id}, renewal ${lease.renewal}`;
}
