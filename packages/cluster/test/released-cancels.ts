/** The code that wrote `released/format-5-with-cancels`. What it asks of `run` must not change. */
import { defineMachine } from "@synod/machines";
import { z } from "zod";
import type { Cluster } from "../src/index.ts";

/** It changes a value again if it is applied twice. */
export const cents = z.number().transform((euros) => 100 * euros);
export const sample = { buffer: Buffer.of(1, 200), bytes: Uint8Array.of(2), holes: Object.assign([], { 2: "third" }) };

export const shelf = defineMachine(import.meta, {
  name: "shelf",
  version: 1,
  initial: (): unknown[] => [],
  commands: { put: (state, value: unknown) => state.push(value) },
  queries: { all: (state) => state },
});

export function defineOrders(cluster: Cluster) {
  return cluster.workflow(
    "order",
    async (run, price) => {
      const held = await run.step("hold", () => sample);
      try {
        await run.waitFor("go");
        return { price, tip: await run.waitFor("tip"), held };
      } catch (error) {
        await run.waitFor("refunded");
        await run.step("release", () => "released");
        throw error;
      }
    },
    { input: cents, signals: { go: z.boolean(), refunded: z.boolean(), tip: cents } },
  );
}
