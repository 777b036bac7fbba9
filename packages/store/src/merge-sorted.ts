type Compare<Item> = (one: Item, other: Item) => number;

/** Merges sorted lists, and reads them only as far as the caller does. Equal items keep the order of their lists. */
export function mergeSorted<Item>(
  lists: readonly IterableIterator<Item>[],
  compare: Compare<Item>,
): IterableIterator<Item> {
  if (lists.length <= 1) return lists[0] ?? [].values();
  const half = lists.length >>> 1;
  return merge(mergeSorted(lists.slice(0, half), compare), mergeSorted(lists.slice(half), compare), compare);
}

function* merge<Item>(some: Iterable<Item>, others: Iterator<Item>, compare: Compare<Item>): IterableIterator<Item> {
  let other = others.next();
  for (const item of some) {
    for (; other.done !== true && compare(other.value, item) < 0; other = others.next()) yield other.value;
    yield item;
  }
  for (; other.done !== true; other = others.next()) yield other.value;
}
