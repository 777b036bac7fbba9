/** Orders the entries of a lease by their keys, because the order of their numbers differs between replicas. */
import type { KeyValueState } from "../memory/key-value-state.ts";
import { compareBytes } from "../memory/sorted-keys.ts";
import { keyBehind } from "../revisions/bounds.ts";
import type { EntrySet } from "../leases/entry-set.ts";

/** Sorting a key costs about as much as passing this many in the store's sorted index. */
const sortCost = 32;

/** The state must not change while the result is read. @param after leaves out the keys up to this one */
export function* inKeyOrder(state: KeyValueState, entries: EntrySet, after?: Uint8Array): Generator<number, undefined> {
  const { entries: stored } = state;
  const start = after === undefined ? new Uint8Array(0) : keyBehind(after);
  // Each page of a large lease would otherwise examine all its keys.
  if (state.countRange(start, undefined) < sortCost * entries.size)
    return yield* among(entries, state.range(start, undefined));
  const later = [...entries].filter((entry) => !after || stored.compareKey(entry, after, 0, after.length) > 0);
  const [any] = later;
  if (any === undefined) return undefined;
  let first = stored.key(any);
  let last = stored.key(any);
  for (const entry of later) {
    if (stored.compareKey(entry, last, 0, last.length) > 0) last = stored.key(entry);
    else if (stored.compareKey(entry, first, 0, first.length) < 0) first = stored.key(entry);
  }
  if (later.length > sortCost && state.countRange(first, last) < sortCost * later.length)
    return yield* among(entries, state.range(first, keyBehind(last)));
  const keys = later.map((entry) => ({ entry, key: stored.key(entry) }));
  for (const { entry } of keys.sort((one, other) => compareBytes(one.key, other.key, 0, other.key.length))) yield entry;
  return undefined;
}

function* among(entries: EntrySet, candidates: Iterable<number>): Generator<number, undefined> {
  for (const entry of candidates) if (entries.has(entry)) yield entry;
  return undefined;
}
