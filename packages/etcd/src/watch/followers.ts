/**
 * Finds the watches for a changed key. The cost does not depend on watches for other keys and prefixes. Only ranges
 * that are not prefixes are examined one by one.
 */
import { isWithin } from "../ranges.ts";
import type { KeyChange, RevisionChanges } from "../store.ts";

export interface Follower {
  readonly key: Uint8Array;
  /** Undefined for the single key `key`. One zero byte for all keys from `key` on. */
  readonly end: Uint8Array | undefined;
  /** Whether it needs the previous record of each changed key. */
  readonly wantsPrevious?: boolean;
  /** Receives those changes of a revision that are in its range. */
  take(changes: RevisionChanges): void;
  /** The changes from this revision on were missed. The watch must read them from the store. */
  missed(from: number): void;
}

export class Followers {
  readonly #ofKeys = new Map<string, Set<Follower>>();
  readonly #ofPrefixes = new Map<string, Set<Follower>>();
  /** The number of prefixes of each length. */
  readonly #lengths = new Map<number, number>();
  readonly #ofRanges = new Set<Follower>();

  add(follower: Follower): void {
    const { key, end } = follower;
    const prefix = prefixOf(follower);
    if (end === undefined) addTo(this.#ofKeys, nameOf(key), follower);
    else if (prefix === undefined) this.#ofRanges.add(follower);
    else if (addTo(this.#ofPrefixes, prefix, follower)) this.#count(prefix.length, 1);
  }

  delete(follower: Follower): void {
    const { key, end } = follower;
    const prefix = prefixOf(follower);
    if (end === undefined) deleteFrom(this.#ofKeys, nameOf(key), follower);
    else if (prefix === undefined) this.#ofRanges.delete(follower);
    else if (deleteFrom(this.#ofPrefixes, prefix, follower)) this.#count(prefix.length, -1);
  }

  /** Gives each follower its changes of a revision. */
  tell(all: RevisionChanges): void {
    const [first, second] = all.changes;
    if (first !== undefined && second === undefined) {
      for (const follower of this.#of(first.record.key)) follower.take(all);
      return;
    }
    const byFollower = new Map<Follower, KeyChange[]>();
    for (const change of all.changes) {
      for (const follower of this.#of(change.record.key)) {
        const changes = byFollower.get(follower);
        if (changes === undefined) byFollower.set(follower, [change]);
        else changes.push(change);
      }
    }
    for (const [follower, changes] of byFollower) follower.take({ ...all, changes });
  }

  #of(key: Uint8Array): readonly Follower[] {
    const name = nameOf(key);
    const found = [...(this.#ofKeys.get(name) ?? [])];
    for (const length of this.#lengths.keys()) {
      if (length > name.length) continue;
      for (const follower of this.#ofPrefixes.get(name.slice(0, length)) ?? []) found.push(follower);
    }
    for (const follower of this.#ofRanges) if (isWithin(follower, key)) found.push(follower);
    return found;
  }

  get isEmpty(): boolean {
    return this.#ofKeys.size + this.#ofPrefixes.size + this.#ofRanges.size === 0;
  }

  all(): readonly Follower[] {
    const groups = [...this.#ofKeys.values(), ...this.#ofPrefixes.values(), this.#ofRanges];
    return groups.flatMap((group) => [...group]);
  }

  #count(length: number, added: number): void {
    const count = (this.#lengths.get(length) ?? 0) + added;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}

/** The prefix whose keys form this range; undefined when the range is not a prefix. */
function prefixOf({ key, end }: Follower): string | undefined {
  if (end === undefined || end.length === 0 || end.length > key.length) return undefined;
  const last = end.length - 1;
  const isNext =
    (key[last] ?? 0) + 1 === end[last] && Buffer.compare(key.subarray(0, last), end.subarray(0, last)) === 0;
  return isNext && key.subarray(end.length).every((byte) => byte === 0xff) ? nameOf(key) : undefined;
}

/** Returns whether it is the first one with this name. */
function addTo(groups: Map<string, Set<Follower>>, name: string, follower: Follower): boolean {
  const group = groups.get(name);
  if (group === undefined) groups.set(name, new Set([follower]));
  else group.add(follower);
  return group === undefined;
}

/** Returns whether it was the last one with this name. */
function deleteFrom(groups: Map<string, Set<Follower>>, name: string, follower: Follower): boolean {
  const group = groups.get(name);
  if (group?.delete(follower) !== true || group.size > 0) return false;
  return groups.delete(name);
}

function nameOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}
