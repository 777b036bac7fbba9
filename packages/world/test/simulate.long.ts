import { expect, test } from "vitest";
import { checkHistory, keyValueModel, readHistory, writeHistory } from "@synod/linearizability";
import { faultKinds, simulate } from "../src/internal.ts";

test("clients hold locks and watch keys, and some lose a lock before its last write arrives", () => {
  const reached = new Set<string>();
  const wanted = ["locks-taken", "locks-lost", "fenced-writes", "fenced-writes-refused", "changes-told"];
  for (let seed = 1; seed <= 20 && !wanted.every((name) => reached.has(name)); seed++) {
    const run = simulate({ seed, locksAndWatches: true });
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    for (const name of Object.keys(run.reached)) reached.add(name);
  }
  expect([...reached]).toEqual(expect.arrayContaining(wanted));
});

test("clients use leases, transactions and ranges, receive every change, and compact the store meanwhile", () => {
  const reached = new Set<string>();
  const wanted = ["leases-expired", "transactions", "ranges-compacted", "changes-complete", "changes-compacted"];
  for (let seed = 1; seed <= 20 && !wanted.every((name) => reached.has(name)); seed++) {
    const run = simulate({ seed, locksAndWatches: false, leasesAndTransactions: true, nodes: 3 });
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    for (const name of Object.keys(run.reached)) reached.add(name);
  }
  expect([...reached]).toEqual(expect.arrayContaining(wanted));
});

test("faults of disks and processes affect only nodes that have started, also if the members change", () => {
  const kinds = faultKinds.filter(({ group }) => group === "disk" || group === "process").map(({ name }) => name);
  for (let seed = 1; seed <= 6; seed++) {
    const begun = new Set<number>();
    const lived = (_at: number, who: string): unknown => begun.add(Number(/\d+$/.exec(who)?.[0]));
    const { schedule } = simulate({ seed, membersChange: true, lived });
    const struck = schedule.filter(({ name }) => kinds.includes(name)).flatMap(({ nodes }) => nodes);
    expect([...begun]).toEqual(expect.arrayContaining(struck));
  }
});

test("the history of a run can be stored as JSON lines, and checked again", () => {
  const { history, violation } = simulate({ seed: 3, faults: ["clients"] });
  expect(violation).toBeUndefined();
  expect(history.length).toBeGreaterThan(20);
  const read = readHistory(writeHistory(history));
  expect(read).toEqual(history);
  expect(checkHistory(read, keyValueModel).outcome).toBe("linearizable");
});
