/**
 * Finds the watches for a changed key. A range is kept under the beginning that all its keys share, so only the ranges under
 * a beginning of the changed key are examined one by one.
 */
import { sharedStart } from "@synod/client/internal";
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
  readonly #ofRanges = new Map<string, Set<Follower>>();
  /** The number of beginnings of each length. */
  readonly #lengths = new Map<number, number>();

  add(follower: Follower): void {
    const { key, end } = follower;
    const name = nameOf(sharedStart({ key, end }));
    if (end === undefined) addTo(this.#ofKeys, name, follower);
    else if (addTo(this.#ofRanges, name, follower)) this.#count(name.length, 1);
  }

  delete(follower: Follower): void {
    const { key, end } = follower;
    const name = nameOf(sharedStart({ key, end }));
    if (end === undefined) deleteFrom(this.#ofKeys, name, follower);
    else if (deleteFrom(this.#ofRanges, name, follower)) this.#count(name.length, -1);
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
      for (const each of this.#ofRanges.get(name.slice(0, length)) ?? []) if (isWithin(each, key)) found.push(each);
    }
    return found;
  }

  get isEmpty(): boolean {
    return this.#ofKeys.size + this.#ofRanges.size === 0;
  }

  all(): readonly Follower[] {
    const groups = [...this.#ofKeys.values(), ...this.#ofRanges.values()];
    return groups.flatMap((group) => [...group]);
  }

  #count(length: number, added: number): void {
    const count = (this.#lengths.get(length) ?? 0) + added;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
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
