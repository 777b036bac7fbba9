/**
 * The drafts of maps and sets. They inherit from `Map` and `Set`, so that `instanceof` works, but are none inside. So a
 * method that is missing here throws, instead of seeing an empty collection.
 */
import type { Draft, Drafts } from "./draft.ts";
import { Entries } from "./entries.ts";
import { shownAsCopy } from "./shown.ts";

export function mapDraft(original: Map<unknown, unknown>, drafts: Drafts): Draft {
  const entries = new Entries(original, drafts);
  return { view: new MapView(original, entries), prepare: (own) => entries.prepare(own) };
}

export function setDraft(original: Set<unknown>, drafts: Drafts): Draft {
  const entries = new Entries(
    {
      has: (member) => original.has(member),
      get: (member) => member,
      keys: () => original,
      set: (member) => original.add(member),
      delete: (member) => original.delete(member),
      clear: () => original.clear(),
    },
    drafts,
  );
  return { view: new SetView(original, entries), prepare: (own) => entries.prepare(own) };
}

type Visit = (value: unknown, key: unknown, all: unknown) => void;

class MapView {
  readonly #original: { readonly size: number };
  readonly #entries: Entries;

  constructor(original: { readonly size: number }, entries: Entries) {
    this.#original = original;
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.size(this.#original.size);
  }

  has(key: unknown): boolean {
    return this.#entries.has(key);
  }

  get(key: unknown): unknown {
    return this.#entries.get(key);
  }

  set(key: unknown, value: unknown): this {
    this.#entries.set(key, value);
    return this;
  }

  delete(key: unknown): boolean {
    return this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
  }

  keys(): Iterable<unknown> {
    return this.#entries.keys();
  }

  *values(): Iterable<unknown> {
    for (const key of this.keys()) yield this.get(key);
  }

  *entries(): Generator<[unknown, unknown], void> {
    for (const key of this.keys()) yield [key, this.get(key)];
  }

  forEach(visit: Visit, self?: unknown): void {
    for (const key of this.keys()) visit.call(self, this.get(key), key, this);
  }

  [Symbol.iterator](): Iterator<[unknown, unknown]> {
    return this.entries();
  }
}

class SetView {
  readonly #members: MapView;

  constructor(original: Set<unknown>, entries: Entries) {
    this.#members = new MapView(original, entries);
  }

  get size(): number {
    return this.#members.size;
  }

  has(member: unknown): boolean {
    return this.#members.has(member);
  }

  add(member: unknown): this {
    this.#members.set(member, member);
    return this;
  }

  delete(member: unknown): boolean {
    return this.#members.delete(member);
  }

  clear(): void {
    this.#members.clear();
  }

  keys(): Iterable<unknown> {
    return this.#members.keys();
  }

  values(): Iterable<unknown> {
    return this.keys();
  }

  entries(): Iterable<unknown> {
    return this.#members.entries();
  }

  forEach(visit: Visit, self?: unknown): void {
    for (const member of this.keys()) visit.call(self, member, member, this);
  }

  [Symbol.iterator](): Iterator<unknown> {
    return this.keys()[Symbol.iterator]();
  }
}

for (const [{ prototype }, Real] of [
  [MapView, Map],
  [SetView, Set],
] as const) {
  Object.setPrototypeOf(prototype, Real.prototype);
  Object.assign(shownAsCopy(prototype), { constructor: Real });
}

type Members = ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>;

/** The methods that take another set, and the answer if that is smaller and the common members are enough to know it. */
const setMethods: Record<string, ((common: Set<unknown>, other: Members) => unknown) | undefined> = {
  union: undefined,
  difference: undefined,
  symmetricDifference: undefined,
  intersection: (common) => common,
  isSubsetOf: () => false,
  isSupersetOf: (common, other) => common.size === other.size,
  isDisjointFrom: (common) => common.size === 0,
};

// These methods only read, so they can run on a copy. But a question about a few members must not copy a large set.
for (const [name, fromCommon] of Object.entries(setMethods)) {
  Reflect.set(SetView.prototype, name, function (this: SetView, other: unknown): unknown {
    const isSmaller = (other instanceof Set || other instanceof Map) && other.size < this.size;
    return fromCommon !== undefined && isSmaller
      ? fromCommon(new Set([...other.keys()].filter((member) => this.has(member))), other)
      : Reflect.apply(Reflect.get(Set.prototype, name), new Set(this), [other]);
  });
}
