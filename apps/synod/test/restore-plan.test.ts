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

test("a restore gives a key its earlier lease, and leaves locks that are newer or have a negative lease id", async () => {
  const at = (revision: number, leases: Record<string, bigint>) => ({
    revision,
    records: Object.entries(leases).map(([key, lease]) => ({
      ...{ key: Buffer.from(key), value: Buffer.alloc(0), lease },
      ...{ createRevision: 1, modRevision: revision, version: 1 },
    })),
  });
  const earlier = at(2, { moved: 7n, "lock/-a": BigInt.asUintN(64, -10n) });
  const present = at(3, { moved: 8n, "lock/b": 11n });
  const { steps, skipped } = await makePlan(earlier, present, { hasLease: async () => true, onlyMissing: false });
  expect(steps).toMatchObject([{ key: Buffer.from("moved"), lease: 7n }]);
  expect(skipped.map(({ key, reason }) => `${nameOf(key)} ${reason}`)).toEqual(["lock/b lock", "lock/-a lock"]);
});
