import { Journal, Machine, Rows } from "@synod/executor/internal";
import { MemoryRows, ReplicaRows } from "@synod/rows/internal";
import { expect, test } from "vitest";
import { Journals } from "../src/migrations/journals/journals.ts";
import { toRows } from "../src/migrations/journals/to-rows.ts";

const states = ["a", "b", "c"].map((name) => [name, { text: name.repeat(2 ** 20) }] as const);

/** Converts the journals, commits at most this many blocks, and crashes. */
function convert(store: MemoryRows, commits: number): void {
  const journals = new Journals();
  for (const [name, state] of states) journals.adopt(name, 1, [state, { last: 0, byId: new Map() }], 0);
  const rows = new ReplicaRows(store, { commitBytes: 1 });
  toRows(journals, rows);
  store.commit = (blocks, done) => void (commits-- > 0 && MemoryRows.prototype.commit.call(store, blocks, done));
  rows.commitIfDue();
  store.sync(() => undefined);
  store.crash();
}

test.for([0, 1, 2, 3, 4])("a conversion that is killed after %i commits is completed by the next start", (commits) => {
  const store = new MemoryRows("disk");
  convert(store, commits);
  expect(store.position.number).toBe(commits);
  convert(store, Infinity);
  const rows = new Rows(() => store);
  rows.begin(store.place);
  expect(Journal.all(rows).map((journal) => [journal.name, new Machine(journal).roots[0]])).toEqual(states);
});
