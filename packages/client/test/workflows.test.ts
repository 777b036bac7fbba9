import { defineMachine } from "@synod/machines";
import { expect, test } from "vitest";
import { testCluster } from "../src/testing/index.ts";

class Taken extends Error {}

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Set<string>(),
  errors: { Taken },
  commands: {
    hold(state, seat: string) {
      if (state.has(seat)) throw new Taken(`${seat} is taken`);
      return state.add(seat).size;
    },
  },
  queries: { count: (state) => state.size },
});

test("a checkout holds, charges, waits, and mails or refunds", async () => {
  await using cluster = testCluster({ machines: [seats] });
  const keys: string[] = [];
  const checkout = cluster.workflow(
    "checkout",
    async (run, seat: string) => {
      await run.call(seats).hold(seat);
      await run.step("charge", ({ key }) => keys.push(key));
      const confirmed = await run.waitFor("confirmed", { timeoutMs: 900_000 });
      if (!confirmed) return run.step("refund", () => "refunded");
      await run.sleep(60_000);
      return run.step("mail", () => "mailed");
    },
    { concurrency: 1, onError: () => undefined },
  );
  await checkout.start("A1", { id: "a" });
  await checkout.signal("a", "confirmed");
  await checkout.start("A2", { id: "b" });
  await checkout.start("A1", { id: "c" });
  expect(await checkout.start("A3", { id: "a" })).toMatchObject({ isDuplicate: true });
  await cluster.advance(0);
  expect(await checkout.counts()).toMatchObject({ running: 0, waiting: 2, failed: 1 });
  await cluster.restart();
  await cluster.advance(900_000);
  const remote = cluster.workflow<typeof checkout>("checkout");
  expect([await remote.result("a"), await remote.result("b")]).toEqual(["mailed", "refunded"]);
  await expect(remote.result("c")).rejects.toThrow("A1 is taken");
  expect(keys).toEqual(["checkout/a/charge/1", "checkout/b/charge/1"]);
});
