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
