/** Estimates the memory that plain data takes in V8's heap on a 64-bit machine. The quota relies on it. */
import { isObject, kindOf, type Kind } from "./plain-data.ts";

const emptyBytes: Readonly<Record<Kind, number>> = {
  object: 40,
  bare: 184,
  array: 48,
  map: 184,
  set: 152,
  date: 112,
  bytes: 192,
};

/** For each entry, without its key and value. Tables are on average a third empty. */
export const entryBytes = { object: 56, bare: 56, array: 10, map: 40, set: 28 } as const;

/** An object with more properties counts as a table. Smaller ones share their keys with all others of their form. */
const maxFields = 32;
const maxSharedKeyLength = 32;
const fieldBytes = 8;

/** The memory of a value besides the place that holds it. An object counts elsewhere, since it may be in several places. */
export function primitiveBytes(value: unknown): number {
  if (typeof value === "number") return (value | 0) === value ? 0 : 16;
  if (typeof value === "string") return 20 + (/[^\0-\xff]/.test(value) ? 2 : 1) * value.length;
  return typeof value === "bigint" ? 16 + (value.toString(16).length >>> 1) : 0;
}

/** The memory of an object with these items (see `itemsOf`), without the objects among them. */
export function ownBytes(kind: Kind, items: readonly unknown[]): number {
  let sizeBytes = emptyBytes[kind];
  if (kind === "date") return sizeBytes;
  if (kind === "bytes") return sizeBytes + (items[0] as Uint8Array).length;
  if (kind === "object" && items.length <= 2 * maxFields) {
    for (let at = 0; at < items.length; at += 2) {
      const key = items[at] as string;
      sizeBytes += fieldBytes + primitiveBytes(items[at + 1]) + (key.length > maxSharedKeyLength ? key.length : 0);
    }
    return sizeBytes;
  }
  for (const item of items) sizeBytes += primitiveBytes(item);
  return sizeBytes + entryBytes[kind] * (kind === "array" || kind === "set" ? items.length : items.length / 2);
}

/** A command that drops a large part of the state must not take the time to read it all. */
const maxWalkedItems = 1000;

/** The memory of these objects and of what they contain, as far as a short walk gets. */
export function reachableBytes(objects: readonly object[], isSkipped: (object: object) => boolean): number {
  const found = new Set(objects);
  let [sizeBytes, left] = [0, maxWalkedItems + 16 * found.size];
  // The loop also visits objects that are found while it runs.
  for (const object of found) {
    if (left <= 0) break;
    if (isSkipped(object)) continue;
    const kind = kindOf(object);
    const items = firstItemsOf(object, kind, left);
    left -= items.length + 1;
    sizeBytes += ownBytes(kind, items);
    if (kind !== "bytes") for (const item of items) if (isObject(item)) found.add(item);
  }
  return sizeBytes;
}

function firstItemsOf(object: object, kind: Kind, count: number): readonly unknown[] {
  if (kind === "date" || kind === "bytes") return [object];
  const items: unknown[] = [];
  if (kind === "object" || kind === "bare") {
    for (const key of Object.keys(object)) if (items.push(key, Reflect.get(object, key)) >= count) break;
  } else if (kind === "map") {
    for (const [key, value] of object as Map<unknown, unknown>) if (items.push(key, value) >= count) break;
  } else for (const item of object as Iterable<unknown>) if (items.push(item) >= count) break;
  return items;
}
