import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";
import { jobsView, jobView, schedulesView } from "../src/console/jobs.ts";
import { pageByName } from "../src/console/lists.ts";
import { Asked } from "../src/console/request.ts";

test("a page of jobs begins where the last has ended, whatever has become of the jobs before", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("mails");
  const ids = Array.from({ length: 170 }, (_, index) => String(index));
  // The later ones stand behind the first of their key.
  await Promise.all(ids.map((id, index) => queue.add(id, { id, key: index < 70 ? id : "69" })));
  const page = (from: object) =>
    jobsView(cluster, new Asked(Object.entries({ queue: "mails", state: "waiting", ...from }), {}));
  let { rows, next } = await page({});
  await queue.remove("0");
  while (next !== undefined) {
    const later = await page({ from: next });
    rows = [...rows, ...later.rows];
    next = later.next;
  }
  expect(rows.map(({ id }) => id)).toEqual(ids);
  await expect(page({ from: "50" })).rejects.toThrow("from: expected");
});

test("a queue opens at the jobs that need an operator", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("mails", { attempts: 2, backoffMs: 60_000 });
  const opened = () => jobsView(cluster, new Asked([["queue", "mails"]], {}));
  await queue.add(0, { id: "ada" });
  expect((await opened()).state).toBe("waiting");
  queue.work(() => Promise.reject(new Error("500")), { onError: () => {} });
  await cluster.advance(1000);
  expect(await opened()).toMatchObject({ state: "retrying", rows: [{ backoff: { error: "Error: 500" } }] });
  await cluster.advance(200_000);
  expect(await opened()).toMatchObject({ state: "dead", rows: [{ id: "ada" }] });
});

test("the answer for a job is in proportion to it, and has a limit", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("hooks");
  const shown = async (data: unknown) =>
    (await jobView(queue, new Asked([["id", (await queue.add(data)).id]], {}))).job?.data ?? "";
  const nested = "[".repeat(490) + Array(5000).fill("null").join() + "]".repeat(490);
  expect(await shown(JSON.parse(nested))).toBe(nested);
  const ring: unknown[] = [];
  for (let count = 0; count < 20_000; count++) ring.push(ring);
  const text = await shown({ ["k".repeat(100_000)]: ring });
  expect([text.length < 2_001_000, text.slice(-30)]).toEqual([true, expect.stringContaining("print all of it")]);
});

test("lists of names come in pages", () => {
  const all = Array.from({ length: 120 }, (_, index) => ({ name: String(100 + index) }));
  expect(pageByName(all, new Asked([["from", "15"]], {}))).toEqual({ rows: all.slice(50, 100), next: "200" });
});

test("schedules come in pages, from any name on", async () => {
  await using cluster = testCluster();
  const inspector = cluster.inspect();
  const billing = cluster.workflow("billing");
  const names = Array.from({ length: 300 }, (_, index) => `tenant/${1000 + index}`);
  await Promise.all(names.map((name) => cluster.schedule(name, { everyMs: 60_000 }, billing)));
  const { rows, next } = await schedulesView(inspector, new Asked([["from", "tenant/11"]], {}));
  expect([rows.length, rows[0], next]).toMatchObject([50, { name: "tenant/1100", workflow: "billing" }, "tenant/1150"]);
  expect((await inspector.schedules()).map(({ name }) => name)).toEqual(names);
  expect((await inspector.schedules({ from: "tenant/1010", limit: 260 })).at(-1)?.name).toBe("tenant/1269");
  await expect(inspector.schedules({ limit: 0 })).rejects.toThrow("limit: expected");
});
