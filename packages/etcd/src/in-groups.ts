const maxCalls = 250;

/** Makes a call for each item, with a limit on the calls that run at the same time. */
export async function inGroups<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let start = 0; start < items.length; start += maxCalls) {
    results.push(...(await Promise.all(items.slice(start, start + maxCalls).map(call))));
  }
  return results;
}
