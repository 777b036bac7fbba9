/**
 * `released/format-5-with-cancels`: one node with `released-cancels.ts`. It got a value, two jobs, a run with a stored signal and one in
 * its clean-up; then a snapshot, the same again, and kill -9. So the ids with 1 are in the snapshot, and those with 2 only in the log.
 */
import { RunCancelled } from "@synod/client";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./load.ts";
import { cents, defineOrders, sample, shelf } from "./released-cancels.ts";

test("Buffers, holes, outputs of schemas, signals and cancels are as they were", async () => {
  const data = newFolder();
  cpSync(join(import.meta.dirname, "released/format-5-with-cancels"), data, { recursive: true });
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "node", machines: [shelf] });
  expect(await cluster.client().get("last", patient)).toBe("acknowledged");
  expect(await cluster.clientOf(shelf).all(undefined, patient)).toStrictEqual([sample, sample]);

  const handled = {};
  await using _fees = cluster.queue("fees", { schema: cents }).work((job) => void (handled[job.id] = job.data));
  await using _files = cluster.queue("files").work((job) => void (handled[job.id] = job.data));
  await expect
    .poll(() => handled, soon)
    .toStrictEqual({ "fee 1": 100, "fee 2": 200, "file 1": sample, "file 2": sample });

  const orders = defineOrders(cluster);
  for (const price of [1, 2]) {
    await orders.signal(`tipped ${price}`, "go", true);
    expect(await orders.result(`tipped ${price}`)).toStrictEqual({ price: 100 * price, tip: 300, held: sample });
    await orders.signal(`cancelled ${price}`, "refunded", true);
    await expect(orders.result(`cancelled ${price}`)).rejects.toBeInstanceOf(RunCancelled);
    expect((await orders.get(`cancelled ${price}`))?.steps.at(-1)).toMatchObject({ name: "release" });
  }
});
