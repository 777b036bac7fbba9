/**
 * The state with revisions (MVCC). Each write has a number, and earlier values stay until they are compacted.
 *
 *     state    the present version of each key
 *     log      the changes since the compacted revision, each with the version that it replaced
 *
 * The earlier versions of a key are found through the changes that replaced them. Versions are identified by their
 * places, which are valid until the next write.
 */
import type { HistorySettings } from "../format/administration.ts";
import type { Retention } from "../format/types.ts";
import { Holds } from "./holds.ts";
import { maxQuotaBytes, Quota } from "./quota.ts";
import { ChangesLog } from "./changes-log.ts";
import type { ChangePlace } from "../format/key-value.ts";
import { absent } from "../memory/key-table.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import { Leases } from "../leases/leases.ts";
import { Locks } from "../locks/locks.ts";
import type { Recent } from "@synod/replica/internal";
import { StoreError } from "../format/store-error.ts";
import { numberOf } from "../format/transactions.ts";
import { completeStamp, newStamp, type Stamp } from "../memory/versions.ts";

export const defaultRetention: Retention = { changes: 100_000, sizeBytes: 32 * 1024 * 1024 };

/** What a lease, or the deadline of a key, counts for in the size of the store. */
export const leaseBytes = 256;

export class Revisions {
  readonly state: KeyValueState;
  readonly log: ChangesLog;
  readonly leases = new Leases();
  readonly locks = new Locks();
  /** The revision of everything that existed when the revisions began. */
  readonly first: number;
  readonly quota = new Quota();
  readonly holds = new Holds();
  #retained = defaultRetention;
  #history: HistorySettings | undefined;
  #retention = defaultRetention;
  #current: number;
  #compacted: number;
  #oldest: number;
  /** The number of changes of the present write. */
  #written = 0;
  /** The slot of the last command, and the revision before this slot. */
  #slot: number | undefined;
  #before: number;
  readonly #stamp = newStamp();

  constructor(state: KeyValueState, first: number, current = first, compacted = first) {
    this.state = state;
    this.log = new ChangesLog(state.entries);
    this.first = first;
    this.#current = current;
    this.#compacted = compacted;
    this.#oldest = compacted;
    this.#before = current;
  }

  /** The revision of the last write. */
  get current(): number {
    return this.#current;
  }

  /** The oldest revision that can be read, and whose changes are remembered. */
  get compacted(): number {
    return this.#compacted;
  }

  /** The oldest revision that this replica still has, because readers hold it. */
  get oldest(): number {
    return this.#oldest;
  }

  /** The number of changes that the present write has made so far. */
  get written(): number {
    return this.#written;
  }

  /** The revision that a read sees. It includes the changes of the present write. */
  get visible(): number {
    return this.#written > 0 ? this.#current + 1 : this.#current;
  }

  /** The size of the present keys, leases and locks. */
  get sizeBytes(): number {
    const { state, leases, locks } = this;
    return state.entries.sizeBytes + leaseBytes * (leases.size + leases.expiringKeys) + locks.sizeBytes;
  }

  /** What `retain` has set, what the server for etcd's clients has set, and the limits that follow from both. */
  get retained(): Retention {
    return this.#retained;
  }

  get history(): HistorySettings | undefined {
    return this.#history;
  }

  get retention(): Retention {
    return this.#retention;
  }

  /** Determines the limits of the history, also after the quota has changed. */
  keep(retained = this.#retained, history = this.#history): void {
    this.#retained = retained;
    this.#history = history;
    const { changes, sizeBytes, seconds = 0 } = retained;
    const isDefault = changes === defaultRetention.changes && sizeBytes === defaultRetention.sizeBytes && seconds === 0;
    this.#retention =
      history === undefined || !isDefault
        ? retained
        : { changes: Infinity, sizeBytes: history.sizeBytes || this.quota.sizeBytes / 4, seconds: history.seconds };
  }

  /** Whether the quota has room for this much more. The history makes room, so it does not count. */
  hasRoom(addedBytes: number): boolean {
    return this.sizeBytes + this.quota.machineBytes + addedBytes <= this.quota.sizeBytes;
  }

  /** Refuses a write that adds this much if the quota has no room for it. */
  requireRoom(addedBytes: number): void {
    if (addedBytes <= 0 || this.hasRoom(addedBytes)) return;
    this.quota.refusedBytes = addedBytes;
    throw new StoreError("noSpace");
  }

  /**
   * Whether the last refused write would still be refused, or the quota was lowered below the size of the store. A write that
   * is larger than the whole quota does not count, because no delete would make room for it.
   */
  get isFull(): boolean {
    const { refusedBytes, sizeBytes } = this.quota;
    return !this.hasRoom(refusedBytes > sizeBytes ? 0 : refusedBytes);
  }

  /** Called before a command of this slot. */
  enter(slot: number | undefined): void {
    if (slot === this.#slot && slot !== undefined) return;
    this.#slot = slot;
    this.#before = this.#current;
    // A watch may continue at another replica than the one that it has read from. So each replica holds its latest changes.
    if (this.#history !== undefined) this.holds.add(this.#current + 1);
    // Waiting watches have seen the changes of the last slot, and hold them if they need more than one page.
    if (this.#oldest < this.#compacted) this.#free();
  }

  /** The number of the first change in a slot; undefined unless it is the slot of the last command. */
  firstChangeIn(slot: number): number | undefined {
    return slot === this.#slot ? this.log.after(this.#before) : undefined;
  }

  /** Called a few times a second. */
  passTime(nowMs: number): void {
    this.holds.passTime(nowMs, this.log.forgottenBytes, this.#compacted);
    if (this.#oldest < this.#compacted) this.#free();
    this.state.entries.defragment();
  }

  /** Frees the compacted changes that no reader holds. Readers that fall too far behind lose their holds. */
  #free(): void {
    const { holds, log, quota } = this;
    const freeBytes = 1.5 * Math.min(quota.sizeBytes, maxQuotaBytes) - this.sizeBytes - log.sizeBytes;
    // Under a small quota, a few long values would fill the room.
    const roomBytes = Math.max(freeBytes, 3 * defaultRetention.sizeBytes);
    const periodBytes = Math.max(defaultRetention.sizeBytes, this.#retention.sizeBytes / 2);
    // Two periods must fit with room to spare. Otherwise readers that keep up would lose their holds, too.
    holds.passBytes(log.forgottenBytes, Math.min(periodBytes, roomBytes / 3), this.#compacted);
    if (log.heldBytes > roomBytes) holds.dropOld();
    this.#freeUnheld();
    if (log.heldBytes <= roomBytes) return;
    holds.clear();
    this.#freeUnheld();
  }

  #freeUnheld(): void {
    this.#oldest = Math.max(this.#oldest, Math.min(this.#compacted, this.holds.oldest));
    this.log.freeBefore(this.#oldest);
  }

  /**
   * The place among the changes at which a query continues. A query that has waited may name an old place, but nothing
   * that concerns it has changed since. So the query may continue even if these changes were compacted.
   *
   * Only the last slot may follow `knownThrough`. So a query that was postponed has 0 there, and keeps its place.
   */
  placeFor(from: ChangePlace, { knownThrough = 0 }: Recent): ChangePlace {
    if (knownThrough === 0 || this.#slot === undefined) return from;
    const known = knownThrough < this.#slot ? this.#before : this.#current;
    return from.slot > known ? from : { slot: known + 1, index: 0 };
  }

  /** Writes a key in the revision of the present write. `find` has found its entry. Returns the entry. */
  put(
    found: number,
    bytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
    leaseLow = 0,
    leaseHigh = 0,
  ): number {
    const stamp = this.#stamp;
    stamp.modified = this.#current + 1;
    stamp.leaseLow = leaseLow;
    stamp.leaseHigh = leaseHigh;
    stamp.change = this.log.next >>> 0;
    this.#written += 1;
    if (found === absent) return this.#created(this.state.add(bytes, keyStart, keyEnd, value, valueStart, valueEnd));
    const replaced = this.state.entries.supersede(found, value, valueStart, valueEnd, stamp);
    this.log.addPut(stamp.modified, replaced);
    // A key may have a deadline, or an imported lease that does not exist.
    const mayChangeLease = this.leases.size > 0 || this.leases.waiting.size > 0 || leaseLow !== 0 || leaseHigh !== 0;
    if (mayChangeLease) this.#changeLease(found, replaced, leaseLow, leaseHigh);
    return found;
  }

  /** Ends the put of a new key. */
  #created(entry: number): number {
    const stamp = this.#stamp;
    stamp.created = stamp.modified;
    stamp.version = 1;
    this.state.entries.stamp(entry, stamp);
    this.log.addCreation(stamp.modified, entry);
    if (stamp.leaseLow !== 0 || stamp.leaseHigh !== 0) {
      this.leases.attach(numberOf(stamp.leaseLow, stamp.leaseHigh), entry);
    }
    return entry;
  }

  /** Moves an entry to a lease, from that of the version that it has replaced. */
  #changeLease(entry: number, replaced: number, leaseLow: number, leaseHigh: number): void {
    const before = this.#stamp;
    this.readStamp(replaced, before);
    if (before.leaseLow === leaseLow && before.leaseHigh === leaseHigh) return;
    this.leases.detach(numberOf(before.leaseLow, before.leaseHigh), entry);
    this.leases.attach(numberOf(leaseLow, leaseHigh), entry);
  }

  /** Appends to the value of a key, as a separate write. */
  append(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, end: number): void {
    const held = this.state.entries.value(found);
    const value = new Uint8Array(held.length + end - keyEnd);
    value.set(held);
    value.set(bytes.subarray(keyEnd, end), held.length);
    this.put(found, bytes, keyStart, keyEnd, value, 0, value.length);
    this.commit();
  }

  /** Deletes a key in the revision of the present write. `find` has found its entry. */
  delete(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number): void {
    this.#recordDeletion(found);
    this.state.delete(found, bytes, keyStart, keyEnd);
  }

  /** Deletes the keys of entries, in this order. */
  deleteAll(entries: readonly number[]): void {
    this.state.deleteAll(entries, (entry) => this.#recordDeletion(entry));
  }

  #recordDeletion(entry: number): void {
    const stamp = this.#stamp;
    this.readStamp(this.state.entries.place(entry), stamp);
    if (stamp.leaseLow !== 0 || stamp.leaseHigh !== 0) {
      this.leases.detach(numberOf(stamp.leaseLow, stamp.leaseHigh), entry);
    }
    this.log.addDeletion(this.#current + 1, entry);
    this.#written += 1;
  }

  /** Ends a write: if it has changed anything, the store has a new revision. */
  commit(): void {
    if (this.#written === 0) return;
    this.#written = 0;
    this.#current += 1;
    this.fit();
  }

  /** Forgets the oldest history until the rest is within the retention and the quota. */
  fit(): void {
    const { log, quota } = this;
    const { changes, sizeBytes } = this.#retention;
    const roomBytes = quota.sizeBytes - this.sizeBytes;
    if (quota.refusedBytes <= roomBytes - quota.machineBytes) quota.refusedBytes = 0;
    const forgotten = log.fit(changes, roomBytes < sizeBytes ? roomBytes : sizeBytes, this.#current);
    if (forgotten > 0) this.#compacted = forgotten + 1;
  }

  /** Forgets the state before a revision. @throws StoreError when it is already forgotten, or does not exist yet */
  compact(revision: number): void {
    if (revision > this.#current) throw new StoreError("futureRevision", this.#current);
    if (revision <= this.#compacted) throw new StoreError("compacted", this.#compacted);
    this.#forgetBefore(revision);
  }

  #forgetBefore(revision: number): void {
    this.#compacted = revision;
    this.log.forgetBefore(revision);
  }

  /** Continues this many revisions later. All earlier ones count as compacted. */
  passOver(count: number): void {
    this.#current += count;
    this.#forgetBefore(this.#current);
  }

  /** Makes the next write get this revision. It may be the present one, to which the write then adds. */
  continueAt(revision: number): void {
    this.#current = revision - 1;
  }

  /** Reads the stamp of the version at a place. */
  readStamp(place: number, stamp: Stamp): void {
    this.state.entries.versions.readStamp(place, stamp);
    completeStamp(stamp, this.first);
  }
}
