import { expect, test } from "vitest";
import { makePlan, nameOf } from "../src/history/restore-plan.ts";

const recordsOf = (revision: number, sizes: Record<string, number>) => ({
  revision,
  records: Object.entries(sizes).map(([key, size]) => ({
    ...{ key: Buffer.from(key), value: Buffer.alloc(size), lease: 0n },
    ...{ createRevision: 1, modRevision: revision, version: 1 },
  })),
});

test("a restore first makes the writes that free room in the quota", async () => {
  const earlier = recordsOf(2, { created: 5, grows: 9, shrinks: 1 });
  const present = recordsOf(3, { grows: 1, shrinks: 9, unwanted: 5 });
  const { steps } = await makePlan(earlier, present, { hasLease: async () => true, onlyMissing: false });
  expect(steps.map(({ key }) => nameOf(key))).toEqual(["shrinks", "unwanted", "grows", "created"]);
});
