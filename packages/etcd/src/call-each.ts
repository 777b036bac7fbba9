import pMap from "p-map";

/** Makes a call for each item, with a limit on the calls that run at the same time. */
export function callEach<Item, Result>(
  items: Iterable<Item>,
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  return pMap(items, call, { concurrency: 250 });
}
