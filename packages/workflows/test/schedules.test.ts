import { testCluster } from "@synod/client/testing";
import { InvalidInput } from "@synod/machines";
import { z } from "zod";
import { describe, expect, test } from "vitest";
import type { Run } from "../src/worker/types.ts";
import { instances } from "../../client/test/instances.ts";

const hourMs = 3_600_000;
const hourly = { everyMs: hourMs };

function billing(bills: string[]) {
  return (run: Run, { tenant, scheduledAt }: { tenant: string; scheduledAt: Date }) =>
    run.step("bill", () => bills.push(`${tenant} ${scheduledAt.getTime() / hourMs}`));
}

describe("the schedule of a workflow", () => {
  test("gives each run its last input, until it is removed by name", async () => {
    await using cluster = testCluster({ now: 0 });
    const bills: string[] = [];
    const flow = cluster.workflow("billing", billing(bills));
    for (const tenant of ["acme", "apex"]) {
      await (await cluster.schedule("monthly", { ...hourly, input: { tenant } }, flow)).close();
      await cluster.restart();
      await cluster.advance(hourMs);
    }
    expect([await cluster.removeSchedule("monthly"), await cluster.removeSchedule("monthly")]).toEqual([true, false]);
    await cluster.advance(hourMs);
    expect(bills).toEqual(["acme 1", "apex 2"]);
  });

  test.each([
    ["schema", z.int().positive()],
    ["asynchronous schema", z.int().refine(async (cents) => cents > 0)],
  ])("is refused with an input that the workflow's %s refuses", async (_, cents) => {
    await using cluster = testCluster({ now: 0 });
    const input = z.object({ cents, scheduledAt: z.date() });
    const flow = cluster.workflow("billing", (_, { cents }) => cents, { input });
    await cluster.schedule("monthly", { ...hourly, input: { cents: 5 } }, flow);
    await expect(cluster.schedule("monthly", { ...hourly, input: { cents: -5 } }, flow)).rejects.toThrow(InvalidInput);
    await cluster.advance(hourMs);
    expect(await flow.result("monthly/1970-01-01T01:00:00.000Z")).toBe(5);
  });

  test("starts one run for all that no instance has served", async () => {
    await using cluster = testCluster({ now: 0 });
    const bills: string[] = [];
    await cluster.schedule("monthly", { ...hourly, input: { tenant: "acme" } }, cluster.workflow("billing"));
    await cluster.advance(5 * hourMs);
    cluster.workflow("billing", billing(bills));
    await cluster.advance(hourMs);
    expect(bills).toEqual(["acme 1", "acme 6"]);
  });

  test("starts no run at the limit of rows, and then one for all that it has missed", async () => {
    await using cluster = testCluster({ now: 0, quotaBytes: 10_000 });
    const bills: string[] = [];
    const flow = cluster.workflow("billing", billing(bills));
    await cluster.schedule("monthly", { ...hourly, input: { tenant: "acme" } }, flow);
    await cluster.workflow("large", () => "x".repeat(20_000), { keepMs: 2.5 * hourMs }).start();
    await cluster.advance(2 * hourMs);
    expect(bills).toEqual([]);
    await cluster.advance(hourMs);
    expect(bills).toEqual(["acme 1", "acme 3"]);
  });

  test("outlives its instance, and starts one run for all that the executor has missed", async () => {
    const { start, advance, standStill } = instances();
    const first = start();
    await first.schedule("often", { everyMs: 1000 }, first.workflow("billing"));
    first.kill();
    const times: number[] = [];
    start().workflow("billing", (run, { scheduledAt }) => run.step("bill", () => times.push(scheduledAt.getTime())));
    await advance(1000);
    await standStill(5500);
    await advance(500);
    expect(times).toEqual([1000, 2000, 7000]);
  });

  test.each([
    ["a list", [1], "expected a plain object"],
    ["its own scheduledAt", { scheduledAt: 1 }, "without scheduledAt"],
    ["too large", { text: "x".repeat(65_536) }, "at most 65536 bytes"],
  ])("refuses an input that is %s", async (_, input, message) => {
    await using cluster = testCluster();
    await expect(cluster.schedule("monthly", { ...hourly, input }, cluster.workflow("billing"))).rejects.toThrow(
      message,
    );
  });
});
