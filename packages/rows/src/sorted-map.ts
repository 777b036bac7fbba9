/** A B+ tree with byte strings as keys. Its `clone` takes no time. */
import library from "sorted-btree";

export type SortedMap<Value> = InstanceType<typeof library.default<string, Value>>;

export function newSortedMap<Value>(): SortedMap<Value> {
  return new library.default<string, Value>(undefined, (one, other) => (one < other ? -1 : one > other ? 1 : 0));
}
