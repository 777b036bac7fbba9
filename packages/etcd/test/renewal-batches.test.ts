import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { RenewalBatches } from "../src/services/renewal-batches.ts";

const anHourMs = 3_600_000;

/** A store whose writes end when the test says so. */
function storeBehind(batches: RenewalBatches) {
  const writing: PromiseWithResolvers<void>[] = [];
  const write = (): Promise<void> => {
    const written = Promise.withResolvers<void>();
    writing.push(written);
    return written.promise;
  };
  return {
    renew: () => batches.run(write),
    /** Ends the writes under way, and returns their number. */
    async endWrites(failure?: Error): Promise<number> {
      await setImmediate();
      const ended = writing.splice(0);
      for (const { resolve, reject } of ended) {
        if (failure === undefined) resolve();
        else reject(failure);
      }
      await setImmediate();
      return ended.length;
    },
  };
}

test.each([1, 2, 20])("%i callers that renew after each answer share writes, and need no timer", async (callers) => {
  const store = storeBehind(new RenewalBatches(anHourMs));
  const renewals = Array.from({ length: callers }, async (_, caller) => {
    // The first caller has one write for itself, before the others have come.
    for (let count = caller === 0 ? 4 : 3; count > 0; count--) await store.renew();
  });
  const sizes = [];
  for (let write = 0; write < 4; write++) sizes.push(await store.endWrites());
  expect(sizes).toEqual([1, callers, callers, callers]);
  await Promise.all(renewals);
});

test("a renewal that no other one joins starts after the longest wait, and the next one at once", async () => {
  const batches = new RenewalBatches(1);
  const answers = await Promise.all([1, 2].map((number) => batches.run(async () => number)));
  expect(answers).toEqual([1, 2]);
  let hasStarted = false;
  void batches.run(async () => (hasStarted = true));
  await Promise.resolve();
  expect(hasStarted).toBe(true);
});

test("a failed renewal rejects, and does not make later ones wait", async () => {
  const store = storeBehind(new RenewalBatches(anHourMs));
  const failed = expect(store.renew()).rejects.toThrow("no leader");
  await store.endWrites(new Error("no leader"));
  await failed;
  void store.renew();
  expect(await store.endWrites()).toBe(1);
});
