/**
 * Finds the watches for a changed key. A range is kept under the beginning that all its keys share, so only the ranges under
 * a beginning of the changed key are examined one by one.
 */
import { type KeyChange, type RevisionChanges, sharedStart } from "@synod/store/internal";
import { isWithin } from "../ranges.ts";
import { Events } from "./events.ts";

export interface Follower {
  readonly key: Uint8Array;
  /** Undefined for the single key `key`. One zero byte for all keys from `key` on. */
  readonly end: Uint8Array | undefined;
  /** Whether it needs the previous record of each changed key. */
  readonly wantsPrevious?: boolean;
  /** Receives those changes of a revision that are in its range. */
  take(events: Events): void;
  /** The changes from this revision on were missed. The watch must read them from the store. */
  missed(from: number): void;
  /** The store gives no more changes. */
  failed(failure: unknown): void;
}

/** The watches of the same keys. They share one list of changes. */
interface Group extends Pick<Follower, "key" | "end"> {
  readonly followers: Set<Follower>;
}

export class Followers {
  readonly #all = new Set<Follower>();
  readonly #ofKeys = new Map<string, Group>();
  /** By their beginning, and then by both ends. */
  readonly #ofRanges = new Map<string, Map<string, Group>>();
  /** The number of beginnings of each length. */
  readonly #lengths = new Map<number, number>();

  add(follower: Follower): void {
    this.#all.add(follower);
    const { key, end } = follower;
    const name = nameOf(sharedStart({ key, end }));
    if (end === undefined) return addTo(this.#ofKeys, name, follower);
    const ranges = this.#ofRanges.get(name) ?? new Map<string, Group>();
    if (ranges.size === 0) this.#count(name.length, 1);
    this.#ofRanges.set(name, ranges);
    addTo(ranges, rangeNameOf(key, end), follower);
  }

  delete(follower: Follower): void {
    this.#all.delete(follower);
    const { key, end } = follower;
    const name = nameOf(sharedStart({ key, end }));
    if (end === undefined) return deleteFrom(this.#ofKeys, name, follower);
    const ranges = this.#ofRanges.get(name);
    if (ranges === undefined) return;
    deleteFrom(ranges, rangeNameOf(key, end), follower);
    if (ranges.size === 0 && this.#ofRanges.delete(name)) this.#count(name.length, -1);
  }

  /** Gives each follower its changes of a revision. */
  tell(all: RevisionChanges): void {
    const first = all.changes[0];
    if (first !== undefined && all.changes.length === 1) {
      const events = new Events(all.revision, all.changes);
      for (const group of this.#of(first.record.key)) tellGroup(group, events);
      return;
    }
    const byGroup = new Map<Group, KeyChange[]>();
    for (const change of all.changes) {
      for (const group of this.#of(change.record.key)) {
        const changes = byGroup.get(group);
        if (changes === undefined) byGroup.set(group, [change]);
        else changes.push(change);
      }
    }
    // Different ranges often contain the same changes.
    const byFirst = new Map<KeyChange | undefined, Events>();
    for (const [group, changes] of byGroup) {
      let events = byFirst.get(changes[0]);
      if (events === undefined || !areSame(events.changes, changes)) events = new Events(all.revision, changes);
      byFirst.set(changes[0], events);
      tellGroup(group, events);
    }
  }

  #of(key: Uint8Array): readonly Group[] {
    const name = nameOf(key);
    const ofKey = this.#ofKeys.get(name);
    const found = ofKey === undefined ? [] : [ofKey];
    for (const length of this.#lengths.keys()) {
      if (length > name.length) continue;
      for (const each of this.#ofRanges.get(name.slice(0, length))?.values() ?? [])
        if (isWithin(each, key)) found.push(each);
    }
    return found;
  }

  get size(): number {
    return this.#all.size;
  }

  all(): readonly Follower[] {
    return [...this.#all];
  }

  #count(length: number, added: number): void {
    const count = (this.#lengths.get(length) ?? 0) + added;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}

function tellGroup({ followers }: Group, events: Events): void {
  for (const follower of followers) follower.take(events);
}

function areSame(some: readonly KeyChange[], others: readonly KeyChange[]): boolean {
  return some.length === others.length && some.every((change, index) => change === others[index]);
}

function addTo(groups: Map<string, Group>, name: string, follower: Follower): void {
  const group = groups.get(name);
  if (group === undefined) groups.set(name, { key: follower.key, end: follower.end, followers: new Set([follower]) });
  else group.followers.add(follower);
}

function deleteFrom(groups: Map<string, Group>, name: string, follower: Follower): void {
  const followers = groups.get(name)?.followers;
  if (followers?.delete(follower) === true && followers.size === 0) groups.delete(name);
}

function rangeNameOf(key: Uint8Array, end: Uint8Array): string {
  return `${key.length} ${nameOf(key)}${nameOf(end)}`;
}

function nameOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}
