import { expect, test } from "vitest";
import { WrittenEntries } from "../src/format/written-entries.ts";

test.each([0, 3, 1500])("the entry of each change is found among %i keys, also with far more changes", (keys) => {
  const changes = 5003;
  // Every fifth key has no change. The others have distinct ones, because the count of changes is a prime.
  const changeOf = Array.from({ length: keys }, (_, entry) => (entry % 5 === 4 ? -1 : (entry * 1024) % changes));
  const written = new WrittenEntries();
  for (const change of changeOf) written.add(change);
  const found = Array.from({ length: changes }, (_, change) => written.entryOf(change) ?? -1);
  expect(found).toEqual(found.map((_, change) => changeOf.indexOf(change)));
});
