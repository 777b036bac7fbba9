import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";
import { actionsOf } from "../src/console/actions.ts";
import { Asked } from "../src/console/request.ts";

test("a signal is not sent if the wait has ended while its dialog was open", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow", async (run) => {
    await run.waitFor("go");
    await run.sleep(5000);
    return run.waitFor("go");
  });
  await flow.start(undefined, { id: "ada" });
  const asked = new Asked(Object.entries({ workflow: "flow", id: "ada", name: "go", value: "true" }), {});
  for (const isDone of [true, false]) {
    await cluster.advance(1000);
    expect(await actionsOf(cluster)["signal-run"](asked)).toEqual({ isDone });
  }
  await cluster.advance(10_000);
  expect(await flow.get("ada")).toMatchObject({ state: "waiting" });
});
