/** The drafts of maps and sets. */
import { entryBytes } from "../memory.ts";
import { edit } from "../writes.ts";
import type { Edits } from "./draft.ts";
import { EntriesDraft } from "./entries.ts";
import { shownAsCopy } from "./shown.ts";

export class MapDraft extends EntriesDraft<ReadonlyMap<unknown, unknown>> {
  readonly view: object = new MapView(this);

  protected originalHas(key: unknown): boolean {
    return this.original.has(key);
  }

  protected originalValue(key: unknown): unknown {
    return this.original.get(key);
  }

  protected originalKeys(): IterableIterator<unknown> {
    return this.original.keys();
  }

  protected get entryBytes(): number {
    return entryBytes.map;
  }
}

export class SetDraft extends EntriesDraft<ReadonlySet<unknown>> {
  readonly view: object = new SetView(this);

  protected originalHas(member: unknown): boolean {
    return this.original.has(member);
  }

  protected originalValue(): undefined {
    return undefined;
  }

  protected originalKeys(): IterableIterator<unknown> {
    return this.original.keys();
  }

  protected get entryBytes(): number {
    return entryBytes.set;
  }

  protected override writeEntry(edits: Edits, member: unknown): void {
    edits.edit(edit.add, this, member);
  }
}

type Visit = (value: unknown, key: unknown, all: unknown) => void;

class MapView {
  readonly #draft: MapDraft;

  constructor(draft: MapDraft) {
    this.#draft = draft;
  }

  get size(): number {
    return this.#draft.size(this.#draft.original.size);
  }

  has(key: unknown): boolean {
    return this.#draft.contains(key);
  }

  get(key: unknown): unknown {
    return this.#draft.read(key);
  }

  set(key: unknown, value: unknown): this {
    this.#draft.put(key, value);
    return this;
  }

  delete(key: unknown): boolean {
    return this.#draft.remove(key);
  }

  clear(): void {
    this.#draft.clear();
  }

  keys(): Iterable<unknown> {
    return this.#draft.keys();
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
  readonly #draft: SetDraft;

  constructor(draft: SetDraft) {
    this.#draft = draft;
  }

  get size(): number {
    return this.#draft.size(this.#draft.original.size);
  }

  has(member: unknown): boolean {
    return this.#draft.contains(member);
  }

  add(member: unknown): this {
    if (!this.has(member)) this.#draft.put(member, undefined);
    return this;
  }

  delete(member: unknown): boolean {
    return this.#draft.remove(member);
  }

  clear(): void {
    this.#draft.clear();
  }

  keys(): Iterable<unknown> {
    return this.#draft.keys();
  }

  values(): Iterable<unknown> {
    return this.keys();
  }

  *entries(): Iterable<unknown> {
    for (const member of this.keys()) yield [member, member];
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
