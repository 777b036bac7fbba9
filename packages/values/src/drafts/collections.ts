/**
 * The drafts of maps and sets. Their views are real maps and sets, so that deep comparisons take them as such. But
 * their methods go to the draft, and what they really contain is one symbol. So `structuredClone` and `v8.serialize`,
 * which look inside, throw instead of copying an empty collection.
 */
import { viewMark } from "../exact-data.ts";
import { entryBytes } from "../memory.ts";
import { edit } from "../writes.ts";
import type { Edits } from "./draft.ts";
import { EntriesDraft, type Entry } from "./entries.ts";
import { shownAsCopy } from "./shown.ts";

export class MapDraft extends EntriesDraft<ReadonlyMap<unknown, unknown>> {
  readonly view: object = new MapView(this);

  protected originalHas(key: unknown): boolean {
    return this.original.has(key);
  }

  protected originalValue(key: unknown): unknown {
    return this.original.get(key);
  }

  protected originalEntries(): IterableIterator<Entry, undefined> {
    return this.original.entries();
  }

  protected get originalSize(): number {
    return this.original.size;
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

  protected originalValue(member: unknown): unknown {
    return member;
  }

  protected originalEntries(): IterableIterator<Entry, undefined> {
    return this.original.entries();
  }

  protected get originalSize(): number {
    return this.original.size;
  }

  protected get entryBytes(): number {
    return entryBytes.set;
  }

  protected override writeEntry(edits: Edits, member: unknown): void {
    edits.edit(edit.add, this, member);
  }
}

type Visit<All> = (value: unknown, key: unknown, all: All) => void;

const content = Symbol("copy a map or set of the state with new Map(...) or new Set(...); it");

class MapView extends Map<unknown, unknown> {
  readonly #draft: MapDraft;

  constructor(draft: MapDraft) {
    super();
    super.set(content, content);
    this.#draft = draft;
    // A property would be lost, for example after `map[key] = value`.
    Object.preventExtensions(this);
  }

  override get size(): number {
    return this.#draft.size;
  }

  override has(key: unknown): boolean {
    return this.#draft.contains(key);
  }

  override get(key: unknown): unknown {
    return this.#draft.read(key);
  }

  override set(key: unknown, value: unknown): this {
    this.#draft.put(key, value);
    return this;
  }

  override delete(key: unknown): boolean {
    return this.#draft.remove(key);
  }

  override clear(): void {
    this.#draft.clear();
  }

  override keys(): MapIterator<unknown> {
    return this.#draft.iterate("keys");
  }

  override values(): MapIterator<unknown> {
    return this.#draft.iterate("values");
  }

  override entries(): MapIterator<[unknown, unknown]> {
    return this.#draft.iterate("entries") as MapIterator<[unknown, unknown]>;
  }

  override forEach(visit: Visit<this>, self?: unknown): void {
    for (const [key, value] of this.entries()) visit.call(self, value, key, this);
  }

  override [Symbol.iterator](): MapIterator<[unknown, unknown]> {
    return this.entries();
  }
}

class SetView extends Set<unknown> {
  readonly #draft: SetDraft;

  constructor(draft: SetDraft) {
    super();
    super.add(content);
    this.#draft = draft;
    // A property would be lost, for example after `map[key] = value`.
    Object.preventExtensions(this);
  }

  override get size(): number {
    return this.#draft.size;
  }

  override has(member: unknown): boolean {
    return this.#draft.contains(member);
  }

  override add(member: unknown): this {
    if (!this.has(member)) this.#draft.put(member, member);
    return this;
  }

  override delete(member: unknown): boolean {
    return this.#draft.remove(member);
  }

  override clear(): void {
    this.#draft.clear();
  }

  override keys(): SetIterator<unknown> {
    return this.#draft.iterate("keys");
  }

  override values(): SetIterator<unknown> {
    return this.keys();
  }

  override entries(): SetIterator<[unknown, unknown]> {
    return this.#draft.iterate("entries") as SetIterator<[unknown, unknown]>;
  }

  override forEach(visit: Visit<this>, self?: unknown): void {
    for (const member of this.keys()) visit.call(self, member, member, this);
  }

  override [Symbol.iterator](): SetIterator<unknown> {
    return this.keys();
  }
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
  defineMethod(SetView.prototype, name, function (this: SetView, other: unknown): unknown {
    const isSmaller = (other instanceof Set || other instanceof Map) && other.size < this.size;
    return fromCommon !== undefined && isSmaller
      ? fromCommon(new Set([...other.keys()].filter((member) => this.has(member))), other)
      : Reflect.apply(Reflect.get(Set.prototype, name), new Set(this), [other]);
  });
}

for (const [{ prototype }, Real] of [
  [MapView, Map],
  [SetView, Set],
] as const) {
  defineMethod(shownAsCopy(prototype), "constructor", Real);
  Object.defineProperty(prototype, viewMark, { value: true });
  // A method of a later JavaScript would work on the symbol.
  for (const name of Object.getOwnPropertyNames(Real.prototype)) {
    if (Object.hasOwn(prototype, name)) continue;
    defineMethod(prototype, name, () => {
      throw new TypeError(`a ${Real.name} of the state has no method ${name}; use its basic methods, such as has`);
    });
  }
}

function defineMethod(prototype: object, name: string, value: unknown): void {
  Object.defineProperty(prototype, name, { value, writable: true, configurable: true });
}
