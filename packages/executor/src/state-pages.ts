/** Reads one level of a state at a time, so that neither the work nor the answer grows with the state. */
import { requireWhole } from "@synod/machines/internal";
import { isObject, itemsOf, kindOf } from "@synod/values/internal";

export type ValueKind =
  | ("object" | "array" | "map" | "set" | "date" | "bytes")
  | ("string" | "number" | "bigint" | "boolean" | "null" | "undefined");

/** A property, an index, a key of a map, or `#3` for the entry at a position of a map. A number may be given as a string. */
export type StateKey = string | number;

/** Finds a key, or a member of a set, by value and never by position: the first of these that exists. */
export interface StateSearch {
  readonly anyOf: readonly unknown[];
}

export interface ValueSummary {
  readonly kind: ValueKind;
  /** The number of its entries, characters or bytes. An object with very many properties has it only in its own page. */
  readonly size?: number;
  /** Missing unless it is small. */
  readonly value?: unknown;
}

export interface StateEntry extends ValueSummary {
  /** Append it to the path to read this entry. */
  readonly key: StateKey;
  /** The real key, if that is neither a number nor a short string. `key` is then its position. */
  readonly mapKey?: ValueSummary;
}

export interface StatePage extends ValueSummary {
  /** Of an object, array, map or set. Other kinds have `value`; long strings and bytes have a part of it in each page. */
  readonly entries: readonly StateEntry[];
  /** The `from` of the next page; undefined after the last one. */
  readonly next: number | undefined;
}

export interface StateRequest {
  /** The keys that lead from the state to a value; none by default. */
  readonly path?: readonly (StateKey | StateSearch)[] | undefined;
  /** The position of the first entry; 0 by default. */
  readonly from?: number | undefined;
  /** The most entries in the page; 100 by default, and at most 1000. */
  readonly limit?: number | undefined;
}

const defaultLimit = 100;
const maxLimit = 1000;
/** A value is small up to this weight. Each of its characters and bytes weighs 1. */
const smallWeight = 400;
/** The further weight of each key and value in it. */
const itemWeight = 8;
/** The characters or bytes in a page. */
const partLength = 64 * 1024;
/** To count the properties of an object takes as long as to list them. */
const maxCountedProperties = 10_000;
/** The next pages of an object come from a list of its keys, which lacks those that were added since. It is used for this long. */
const listedKeysMs = 10_000;

type Pair = readonly [key: unknown, value: unknown];

interface Bookmark {
  readonly keys: Iterator<unknown>;
  /** The number of all keys when it was made. */
  readonly size: number;
  /** The key at `position`. */
  current: IteratorResult<unknown>;
  position: number;
}

export class StatePages {
  /** Maps, sets and objects cannot be entered at a position, so the next page continues where the last one has ended. */
  readonly #bookmarks = new WeakMap<object, Bookmark & { readonly untilMs: number }>();
  readonly #largeObjects = new WeakSet<object>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Undefined if the path leads nowhere. @throws RangeError, TypeError */
  read(state: object, { path = [], from = 0, limit = defaultLimit }: StateRequest): StatePage | undefined {
    requireWhole("from", from, 0, Number.MAX_SAFE_INTEGER);
    requireWhole("limit", limit, 1, maxLimit);
    if (!Array.isArray(path) || !path.every(isStep))
      throw new TypeError("path: expected an array of strings, numbers and { anyOf: [values] }");
    let value: unknown = state;
    for (const key of path) {
      const pair = typeof key === "object" ? search(value, key) : pairAt(value, key);
      if (pair === undefined) return undefined;
      [, value] = pair;
    }
    const kind = valueKindOf(value);
    if (typeof value === "string" || value instanceof Uint8Array) {
      const size = value.length;
      const end = from + partLength;
      return { kind, size, value: value.slice(from, end), entries: [], next: end < size ? end : undefined };
    }
    return isObject(value) && kind !== "date"
      ? { kind, ...this.#page(value, from, limit) }
      : { kind, value, entries: [], next: undefined };
  }

  #page(container: object, from: number, limit: number): Omit<StatePage, "kind"> {
    const kept = this.#bookmarks.get(container);
    const nowMs = this.#nowMs();
    const untilMs = valueKindOf(container) === "object" ? nowMs + listedKeysMs : Infinity;
    const isValid = kept?.position === from && nowMs < kept.untilMs;
    const bookmark = isValid ? kept : { ...bookmarkAt(container, from), untilMs };
    const entries: StateEntry[] = [];
    for (; bookmark.current.done !== true && entries.length < limit; bookmark.current = bookmark.keys.next()) {
      const pair = pairOf(container, bookmark.current.value);
      // It may have been deleted since the last page.
      if (pair !== undefined) entries.push(this.#entry(pair, bookmark.position++, container));
    }
    const next = bookmark.current.done === true ? undefined : bookmark.position;
    if (next === undefined) this.#bookmarks.delete(container);
    else this.#bookmarks.set(container, bookmark);
    return { size: sizeOf(container) ?? bookmark.size, entries, next };
  }

  #entry([key, value]: Pair, position: number, container: object): StateEntry {
    const summary = this.#summary(value);
    if (container instanceof Set) return { key: position, ...summary };
    if (isPlainKey(key)) return { key, ...summary };
    return { key: standInFor(container, position), mapKey: this.#summary(key), ...summary };
  }

  #summary(value: unknown): ValueSummary {
    const kind = valueKindOf(value);
    const size = isObject(value) && kind === "object" ? this.#countProperties(value) : sizeOf(value);
    return { kind, ...(size !== undefined && { size }), ...(this.#isSmall(value) && { value }) };
  }

  #countProperties(object: object): number | undefined {
    const count = this.#largeObjects.has(object) ? Infinity : Object.keys(object).length;
    if (count <= maxCountedProperties) return count;
    this.#largeObjects.add(object);
    return undefined;
  }

  /** A value that contains itself is never small. */
  #isSmall(value: unknown): boolean {
    const values = [value];
    let weight = 0;
    for (const each of values) {
      const isPlainObject = isObject(each) && valueKindOf(each) === "object";
      const size = isPlainObject ? (this.#countProperties(each) ?? Infinity) : (sizeOf(each) ?? 0);
      weight += itemWeight + (typeof each === "bigint" ? each.toString(16).length : size);
      if (weight > smallWeight) return false;
      if (isObject(each) && !(each instanceof Uint8Array)) values.push(...itemsOf(each, kindOf(each)));
    }
    return true;
  }
}

function valueKindOf(value: unknown): ValueKind {
  // A state has no functions or symbols.
  if (!isObject(value)) return value === null ? "null" : (typeof value as ValueKind);
  const kind = kindOf(value);
  return kind === "bare" ? "object" : kind;
}

/** Undefined for objects, and for kinds without a size. */
function sizeOf(value: unknown): number | undefined {
  if (value instanceof Map || value instanceof Set) return value.size;
  return typeof value === "string" || Array.isArray(value) || value instanceof Uint8Array ? value.length : undefined;
}

function isStep(step: unknown): boolean {
  return typeof step === "string" || typeof step === "number" || Array.isArray(Object(step).anyOf);
}

function isPlainKey(key: unknown): key is StateKey {
  return typeof key === "string" ? key.length <= smallWeight : Number.isFinite(key);
}

/** `#3`, with further marks if that is a real key. */
function standInFor(container: object, position: number): string {
  let standIn = `#${position}`;
  while (pairOf(container, standIn) !== undefined) standIn = `#${standIn}`;
  return standIn;
}

function hasEntries(value: unknown): value is object {
  return isObject(value) && !(value instanceof Uint8Array);
}

function pairAt(container: unknown, key: StateKey): Pair | undefined {
  if (!hasEntries(container)) return undefined;
  if (Array.isArray(container) || container instanceof Set)
    return /^\d+$/.test(String(key)) ? pairAtPosition(container, Number(key)) : undefined;
  const own = pairOf(container, key) ?? (String(Number(key)) === key ? pairOf(container, Number(key)) : undefined);
  const [, digits] = /^#+(\d+)$/.exec(String(key)) ?? [];
  if (own !== undefined || digits === undefined || standInFor(container, Number(digits)) !== key) return own;
  // An entry with a plain key has no stand-in, so a missing key such as #1001 does not lead to it.
  const pair = pairAtPosition(container, Number(digits));
  return pair === undefined || isPlainKey(pair[0]) ? undefined : pair;
}

function pairAtPosition(container: object, position: number): Pair | undefined {
  const { current } = bookmarkAt(container, position);
  return current.done === true ? undefined : pairOf(container, current.value);
}

function search(container: unknown, { anyOf }: StateSearch): Pair | undefined {
  if (!hasEntries(container)) return undefined;
  return anyOf
    .values()
    .map((wanted) => pairWith(container, wanted))
    .find((pair) => pair !== undefined);
}

function pairWith(container: object, wanted: unknown): Pair | undefined {
  if (Array.isArray(container)) return typeof wanted === "number" ? pairOf(container, wanted) : undefined;
  if (!(container instanceof Map || container instanceof Set))
    return typeof wanted === "string" ? pairOf(container, wanted) : undefined;
  if (!isObject(wanted)) return pairOf(container, wanted);
  const key: unknown = container.keys().find((each) => isEqual(wanted, each));
  return key === undefined ? undefined : pairOf(container, key);
}

function isEqual(wanted: unknown, held: unknown): boolean {
  if (!isObject(wanted) || !isObject(held)) return Object.is(wanted, held);
  if (valueKindOf(wanted) !== valueKindOf(held) || sizeOf(wanted) !== sizeOf(held)) return false;
  if (wanted instanceof Uint8Array) return wanted.every((byte, at) => byte === Reflect.get(held, at));
  const items = itemsOf(wanted, kindOf(wanted));
  const others = itemsOf(held, kindOf(held));
  return items.length === others.length && items.every((item, at) => isEqual(item, others[at]));
}

/** The keys of a set are its members. */
function pairOf(container: object, key: unknown): Pair | undefined {
  if (container instanceof Map) return container.has(key) ? [key, container.get(key)] : undefined;
  if (container instanceof Set) return container.has(key) ? [key, key] : undefined;
  return Object.hasOwn(container, String(key)) ? [key, Reflect.get(container, String(key))] : undefined;
}

function bookmarkAt(container: object, position: number): Bookmark {
  if (Array.isArray(container)) {
    const keys = indexesFrom(container, position);
    return { keys, size: container.length, current: keys.next(), position };
  }
  const all = container instanceof Map || container instanceof Set ? container : Object.keys(container);
  const keys = Array.isArray(all) ? all.values() : all.keys();
  let current: IteratorResult<unknown> = keys.next();
  for (let skipped = 0; skipped < position && current.done !== true; skipped++) current = keys.next();
  return { keys, size: sizeOf(all) ?? 0, current, position };
}

function* indexesFrom(array: readonly unknown[], from: number): Generator<number, void> {
  for (let index = from; index < array.length; index++) yield index;
}
