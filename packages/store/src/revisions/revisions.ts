/**
 * The state with revisions. Each write has a number, and earlier values stay until they are compacted.
 *
 *     state    the present version of each key
 *     log      the changes since the compacted revision, each with the version that it replaced
 *
 * The earlier versions of a key are found through the changes that replaced them. Versions are identified by their
 * places, which are valid until the next write.
 */
import { ChangesLog, none } from "./changes-log.ts";
import type { ChangePlace } from "../format/key-value.ts";
import { absent } from "../memory/key-table.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import { Leases } from "../leases/leases.ts";
import type { Recent } from "@synod/replica/internal";
import { StoreError } from "../format/store-error.ts";
import { numberOf } from "../format/transactions.ts";
import { newStamp, type Stamp } from "../memory/stored-entries.ts";

/** How many earlier changes are kept, unless they are compacted before. */
export interface Retention {
  readonly changes: number;
  readonly sizeBytes: number;
  /** Older changes are forgotten. 0 or undefined for no limit of age. */
  readonly seconds?: number;
}

export const usualRetention: Retention = { changes: 100_000, sizeBytes: 32 * 1024 * 1024 };

export class Revisions {
  readonly state: KeyValueState;
  readonly log: ChangesLog;
  readonly leases = new Leases();
  /** The revision of everything that existed when the revisions began. */
  readonly first: number;
  retention = usualRetention;
  #current: number;
  #compacted: number;
  #hasWritten = false;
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

  /** The revision that a read sees. It includes the changes of the present write. */
  get visible(): number {
    return this.#hasWritten ? this.#current + 1 : this.#current;
  }

  /** Called before a command of this slot. */
  enter(slot: number | undefined): void {
    if (slot === this.#slot) return;
    this.#slot = slot;
    this.#before = this.#current;
  }

  /**
   * The place among the changes at which a query continues. A query that has waited may name an old place, but nothing
   * that concerns it has changed since. So the query may continue even if these changes were compacted.
   */
  placeFor(from: ChangePlace, { knownThrough }: Recent): ChangePlace {
    if (knownThrough === undefined || this.#slot === undefined) return from;
    const known = knownThrough < this.#slot ? this.#before : this.#current;
    return from.slot > known ? from : { slot: known + 1, index: 0 };
  }

  /** Writes a key in the revision of the present write. `find` has found its entry. */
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
  ): void {
    const { log, state, leases } = this;
    const stamp = this.#stamp;
    const { next } = log;
    const revision = this.#current + 1;
    let entry = found;
    if (found === absent) {
      entry = state.add(bytes, keyStart, keyEnd, value, valueStart, valueEnd);
      log.addCreation(revision, entry);
      stamp.created = revision;
      stamp.version = 1;
      stamp.leaseLow = 0;
      stamp.leaseHigh = 0;
    } else {
      this.readStamp(state.entries.place(found), stamp);
      log.addPut(revision, found);
      state.entries.replace(found, value, valueStart, valueEnd);
      stamp.version += 1;
    }
    if (stamp.leaseLow !== leaseLow || stamp.leaseHigh !== leaseHigh) {
      leases.detach(numberOf(stamp.leaseLow, stamp.leaseHigh), entry);
      leases.attach(numberOf(leaseLow, leaseHigh), entry);
      stamp.leaseLow = leaseLow;
      stamp.leaseHigh = leaseHigh;
    }
    stamp.modified = revision;
    stamp.change = next >>> 0;
    state.entries.stamp(entry, stamp);
    this.#hasWritten = true;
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
    const stamp = this.#stamp;
    this.readStamp(this.state.entries.place(found), stamp);
    if (stamp.leaseLow !== 0 || stamp.leaseHigh !== 0) {
      this.leases.detach(numberOf(stamp.leaseLow, stamp.leaseHigh), found);
    }
    this.log.addDeletion(this.#current + 1, found);
    this.state.delete(found, bytes, keyStart, keyEnd);
    this.#hasWritten = true;
  }

  /** Deletes the key of an entry. */
  deleteEntry(entry: number): void {
    const key = this.state.entries.key(entry);
    this.delete(entry, key, 0, key.length);
  }

  /** Ends a write: if it has changed anything, the store has a new revision. */
  commit(): void {
    if (!this.#hasWritten) return;
    this.#hasWritten = false;
    this.#current += 1;
    const { log } = this;
    const { changes, sizeBytes } = this.retention;
    while (log.next - log.kept > changes || log.sizeBytes > sizeBytes) {
      const oldest = log.revision(log.kept);
      // The newest change is always kept, however large it is.
      if (oldest === this.#current) break;
      this.#forgetBefore(oldest + 1);
    }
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

  /** Reads the stamp of the version at a place. */
  readStamp(place: number, stamp: Stamp): void {
    this.state.entries.versions.readStamp(place, stamp);
    // Versions from before the first revision have no stamp.
    if (stamp.modified !== 0) return;
    stamp.created = this.first;
    stamp.modified = this.first;
    stamp.version = 1;
  }

  /** The place of a key's version at a revision that is not compacted, found from a later version; or `none`. */
  versionAt(place: number, revision: number): number {
    const { versions } = this.state.entries;
    let version = place;
    while (version !== none && (versions.modified(version) || this.first) > revision) {
      version = this.log.before(this.log.numberOf(versions.change(version)));
    }
    return version;
  }
}
