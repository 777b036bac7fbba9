import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";
import { applyToAll, matching } from "../src/inspect/bulk.ts";

test("a removal spares a dead letter that was retried after the count, and one that has died since", async () => {
  await using cluster = testCluster();
  const mails = cluster.queue("mails", { attempts: 1 });
  const worker = mails.work(() => Promise.reject(new Error("refused")), { onError: () => undefined });
  const filter = { queue: "mails", state: "dead" } as const;
  for (const id of ["removed", "retried"]) await mails.add(1, { id });
  await cluster.advance(0);
  const shown = await matching(cluster, filter);
  await mails.add(1, { id: "later" });
  await cluster.advance(0);
  await worker.close();
  await mails.retry("retried");
  expect(await applyToAll(cluster, filter, shown, "remove")).toMatchObject({ done: 1, skipped: 1 });
  expect(await mails.counts()).toMatchObject({ waiting: 1, dead: 1 });
});
