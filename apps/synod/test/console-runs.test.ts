import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";
import { Asked } from "../src/console/request.ts";
import { runValueView, runView } from "../src/console/run.ts";
import { runsView } from "../src/console/runs.ts";

const asking = (fields: object) => new Asked(Object.entries({ workflow: "flow", ...fields }), {});

test("pages of runs begin with the newest, and stay in place while new ones start", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow");
  const ids = Array.from({ length: 320 }, (_, index) => String(index));
  for (const part of [ids.slice(0, 130), ids.slice(130)]) {
    await Promise.all(part.map((id) => flow.start(0, { id })));
    await cluster.advance(1000);
  }
  const listed: string[] = [];
  let from: string | undefined;
  do {
    const { rows, next } = await runsView(cluster, asking(from === undefined ? {} : { from }));
    expect(rows).toHaveLength(next === undefined ? 20 : 50);
    listed.push(...rows.map(({ id }) => id));
    await flow.start(0);
    from = next;
  } while (from !== undefined);
  expect(listed).toEqual(ids.toReversed());
});

test("runs in a backoff and those without an instance have a count and a list", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow", (run) =>
    run.step("charge", () => Promise.reject(new Error("500")), { backoffMs: 600_000 }),
  );
  await flow.start(undefined, { id: "ada" });
  await cluster.advance(1000);
  await flow.close();
  await flow.start(undefined, { id: "bob" });
  await cluster.advance(20_000);
  expect(await runsView(cluster, asking({ state: "retrying" }))).toMatchObject({
    counts: { all: 2, retrying: 1, unserved: 1 },
    rows: [{ id: "ada", backoff: { step: "charge", attempts: 1 } }],
  });
  expect((await runsView(cluster, asking({ state: "unserved" }))).rows).toMatchObject([{ id: "bob" }]);
});

test("a large run has a small answer, from which each value can be opened", async () => {
  await using cluster = testCluster();
  const long = "x".repeat(200_000);
  const part = cluster.workflow("part");
  const flow = cluster.workflow("flow", async (run) => {
    await run.step("read", () => long);
    await Promise.all(Array.from({ length: 210 }, async () => (await run.start(part)).result()));
  });
  await flow.start(undefined, { id: "ada" });
  await flow.signal("ada", "early", long);
  await cluster.advance(1000);
  const { run } = await runView(cluster, asking({ id: "ada" }));
  expect(JSON.stringify(run).length).toBeLessThan(100_000);
  expect(run).toMatchObject({ earlier: 11, children: { count: 210, next: "50" } });
  const begins = run?.inbox.first[0]?.value.text;
  const open = async (place: object) =>
    (await runValueView(flow, asking({ id: "ada", begins, ...place }))).value?.length;
  expect([await open({ step: "0" }), await open({ signal: "0" }), await open({ signal: "1" })]).toEqual([
    200_002,
    200_002,
    undefined,
  ]);
});
