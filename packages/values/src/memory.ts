/** Estimates the memory that plain data takes in V8's heap on a 64-bit machine. The quota relies on it. */
import type { Holders } from "./holders.ts";
import { isObject, kindOf, type Kind } from "./plain-data.ts";

const emptyBytes: Readonly<Record<Kind, number>> = {
  object: 56,
  bare: 184,
  array: 48,
  map: 216,
  set: 184,
  date: 144,
  bytes: 224,
};

/** For each entry, without its key and value. Tables are on average a third empty. */
export const entryBytes = { object: 56, bare: 56, array: 10, map: 40, set: 28 } as const;

/** An object with more properties counts as a table. Smaller ones share their keys with all others of their form. */
const maxFields = 19;
const maxSharedKeyLength = 32;
const fieldBytes = 8;
/** An array that grows takes room for so many at once. */
const minElements = 16;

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
  if (kind === "array" && items.length > 0) return sizeBytes + entryBytes.array * Math.max(items.length, minElements);
  return sizeBytes + entryBytes[kind] * (kind === "set" ? items.length : items.length / 2);
}

/** A command that drops a large part of the state must not take the time to read it all. These stand for the rest. */
export const sampledEntries = 64;
const maxWalkedObjects = 500;

/** An object loses so many places. As a sample, it stands for `weight` objects. */
export interface Loss {
  readonly weight: number;
  places: number;
  /** Set when the walk has read the object. */
  read?: { readonly sizeBytes: number; readonly items: readonly unknown[] };
}

/**
 * The memory of objects that lose their last place, and of what only they contain. It first takes all as freed, and then restores those
 * that still have a place. So objects that refer to each other are freed, too.
 *
 * @param dropped the walk adds to it
 * @param changes the places that objects gain; those that they lose are subtracted, unless they are freed
 */
export function freedBytes(
  dropped: Map<object, Loss>,
  changes: Map<object, number>,
  holders: Holders | undefined,
): number {
  walk(dropped, changes);
  const kept = new Set<object>();
  for (const [object, { places }] of dropped)
    if (changes.has(object) || places <= (holders?.furtherOf(object) ?? 0)) kept.add(object);
  for (const object of kept) {
    for (const item of dropped.get(object)?.read?.items ?? []) {
      if (!isObject(item)) continue;
      kept.add(item);
      const loss = dropped.get(item);
      if (loss !== undefined) loss.places -= 1;
    }
  }
  let sizeBytes = 0;
  for (const [object, { places, read }] of dropped) {
    if (!kept.has(object)) sizeBytes += read?.sizeBytes ?? 0;
    else if (places > 0) changes.set(object, (changes.get(object) ?? 0) - places);
  }
  return sizeBytes;
}

/** Reads the dropped objects, and drops what they contain. It passes over those that get a new place. */
function walk(dropped: Map<object, Loss>, stored: ReadonlyMap<object, number>): void {
  // The walk may take as long as the command did.
  let left = maxWalkedObjects + 4 * (dropped.size + stored.size);
  let extraEntries = stored.size;
  for (const [object, loss] of dropped) {
    if (stored.has(object)) continue;
    if (left-- === 0) break;
    const kind = kindOf(object);
    const { items, scale } = sampleOf(object, kind, sampledEntries + extraEntries);
    if (scale > 1) extraEntries = 0;
    loss.read = { items, sizeBytes: loss.weight * (scale * ownBytes(kind, items) - (scale - 1) * emptyBytes[kind]) };
    for (const item of items) {
      if (!isObject(item)) continue;
      const known = dropped.get(item);
      if (known === undefined) dropped.set(item, { weight: loss.weight * scale, places: 1 });
      else known.places += 1;
    }
  }
}

/** The items of the first entries, and how many times more there are. */
function sampleOf(object: object, kind: Kind, maxCount: number): { items: readonly unknown[]; scale: number } {
  if (kind === "date" || kind === "bytes") return { items: [object], scale: 1 };
  const keys = kind === "object" || kind === "bare" ? Object.keys(object) : undefined;
  const all = keys ?? (object as unknown[] | Set<unknown> | Map<unknown, unknown>);
  const items: unknown[] = [];
  let count = 0;
  for (const each of all) {
    if (keys !== undefined) items.push(each, Reflect.get(object, String(each)));
    else if (kind === "map") items.push(...(each as unknown[]));
    else items.push(each);
    if (++count === maxCount) return { items, scale: (Array.isArray(all) ? all.length : all.size) / count };
  }
  return { items, scale: 1 };
}
