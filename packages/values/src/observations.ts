/**
 * What a query has read of the state. While all of that is as it was, its answer is too. To check that takes a small part of the
 * time of the query, which matters because each change of a machine concerns few of its subscriptions.
 */
import { exactItemsOf } from "./exact-data.ts";
import { kindOf } from "./plain-data.ts";

/** A query that has read more is not worth the memory. It runs again after each change. */
const maxItems = 256;
const itemBytes = 48;

const absent = Symbol("absent");
const whole = Symbol("whole");

interface Observation {
  readonly original: object;
  readonly key: unknown;
  readonly found: unknown;
}

export class Observations {
  #all: Observation[] | undefined = [];
  #items = 0;

  /** The query has asked for one key. */
  entry(original: object, key: unknown): void {
    if (this.#hasRoom(1)) this.#all?.push({ original, key, found: valueAt(original, key) });
  }

  /** The query may have seen all that an object contains. */
  contents(original: object): void {
    if (this.#all !== undefined && this.#hasRoom(1 + countOf(original)))
      this.#all?.push({ original, key: whole, found: contentsOf(original) });
  }

  /** An estimate of its memory. */
  get sizeBytes(): number {
    return this.#all === undefined ? 0 : itemBytes * this.#items;
  }

  get stillHold(): boolean {
    return this.#all?.every(holds) ?? false;
  }

  #hasRoom(items: number): boolean {
    this.#items += items;
    if (this.#items > maxItems) this.#all = undefined;
    return this.#all !== undefined;
  }
}

function holds({ original, key, found }: Observation): boolean {
  if (key !== whole) return Object.is(valueAt(original, key), found);
  // `contents` has stored a list.
  const before = found as readonly unknown[];
  const now = contentsOf(original);
  return before.length === now.length && before.every((item, at) => Object.is(item, now[at]));
}

function valueAt(original: object, key: unknown): unknown {
  if (original instanceof Set) return original.has(key);
  if (original instanceof Map) return original.has(key) ? original.get(key) : absent;
  return Object.hasOwn(original, key as string) ? Reflect.get(original, key as string) : absent;
}

function countOf(original: object): number {
  if (original instanceof Map || original instanceof Set) return original.size;
  return Array.isArray(original) || original instanceof Uint8Array ? original.length : Object.keys(original).length;
}

function contentsOf(original: object): readonly unknown[] {
  return original instanceof Uint8Array ? [...original] : exactItemsOf(original, kindOf(original));
}
