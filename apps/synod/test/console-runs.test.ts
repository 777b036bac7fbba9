import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";
import { Asked } from "../src/console/request.ts";
import { runsView } from "../src/console/runs.ts";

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
    const { rows, next } = await runsView(flow, new Asked(from === undefined ? [] : [["from", from]], {}));
    expect(rows).toHaveLength(next === undefined ? 20 : 50);
    listed.push(...rows.map(({ id }) => id));
    await flow.start(0);
    from = next;
  } while (from !== undefined);
  expect(listed).toEqual(ids.toReversed());
});
