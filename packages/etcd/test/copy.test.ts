import type { KeyRecord } from "@synod/store/internal";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { copy } from "../src/copy/copy.ts";

test.each([0, 64, 999])(
  "a copy fails if the batch with key %i fails, also while it waits for more keys",
  async (bad) => {
    async function* records() {
      for (let index = 0; index < 1000; index++) {
        if (index % 64 === 1) await setImmediate();
        yield {
          key: Buffer.from(`${index}`),
          value: Buffer.of(),
          createRevision: 1,
          modRevision: 1,
          version: 1,
          lease: 0n,
        };
      }
    }
    const copying = copy(
      { leases: [], leaseOf: () => Promise.reject(new Error("no key has a lease")), records: records() },
      {
        hasKeys: async () => false,
        leases: { add: async () => undefined, has: () => false },
        deleteIfOlder: async () => undefined,
        put: async (batch) => {
          if (batch.some(({ key }) => String(key) === `${bad}`)) throw new Error("refused");
        },
      },
    );
    await expect(copying).rejects.toThrow("refused");
  },
);

function recordOf(key: string, createRevision: number, lease: bigint, value = Buffer.of()): KeyRecord {
  return { key: Buffer.from(key), value, createRevision, modRevision: createRevision, version: 1, lease };
}

/** What a target with keys is asked to do. All leases were granted after the copy had read their list. */
async function callsFor(...records: readonly KeyRecord[]): Promise<readonly string[]> {
  const calls: string[] = [];
  await copy(
    { leases: [], leaseOf: async (id) => ({ id, ttlSeconds: 60 }), records },
    {
      hasKeys: async () => true,
      leases: { add: async (leases) => void calls.push(...leases.map(({ id }) => `grant ${id}`)), has: () => false },
      deleteIfOlder: async () => undefined,
      put: async (batch, isCompared) =>
        void calls.push(`${isCompared ? "update" : "put"} ${batch.map(({ key }) => String(key)).join(" ")}`),
    },
  );
  return calls;
}

test("a lease that was granted during the copy is granted before its key is written", async () => {
  expect(await callsFor(recordOf("a", 2, 7n))).toEqual(["grant 7", "update a"]);
});

test("keys of a lock that name their lease in decimal digits are written one by one, the holder first", async () => {
  const calls = await callsFor(recordOf("lock/17", 3, 17n), recordOf("lock/18", 2, 18n));
  expect(calls.slice(2)).toEqual(["update lock/18", "update lock/17"]);
});

test("a value that does not fit twice into a request of etcd is written without a comparison", async () => {
  expect(await callsFor(recordOf("large", 2, 0n, Buffer.alloc(1024 * 1024)))).toEqual(["put large"]);
});
