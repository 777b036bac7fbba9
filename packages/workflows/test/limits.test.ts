import { testCluster, type TestCluster } from "@synod/client/testing";
import { defineMachine, FinalError, QuotaExceeded, table } from "@synod/machines";
import { QueueFull } from "@synod/machines/internal";
import { describe, expect, test, vi } from "vitest";

const quiet = { onError: (): void => undefined };
const hourMs = 3_600_000;

function fail(error: unknown): never {
  throw error;
}

const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  tables: { sales: table<{ id: string; note: string }>()({ key: "id" }) },
  commands: {
    sell({ sales }, id: string, { queue }) {
      sales.insert({ id, note: "x".repeat(1000) });
      queue("mails").add(id);
    },
    note: ({ sales }, id: string) => void sales.insert({ id, note: "x".repeat(1_000_000) }),
    drop: ({ sales }, id: string) => sales.delete(id),
    order: (_, id: string, { workflow }) => workflow("orders").start(undefined, { id }),
    confirm: (_, id: string, { workflow }) => workflow("orders").signal(id, "confirmed", "x".repeat(1000)),
    add: (_, name: string, { queue }) => queue(name).add("data", { id: "a" }),
  },
});

test("at the limit of rows, new work is refused, and accepted work ends and is kept", async () => {
  await using cluster = testCluster({ machines: [shop], quotaBytes: 30_000 });
  const client = cluster.clientOf(shop);
  const large = "x".repeat(1000);
  const parcels = cluster.workflow("parcels", (run) => run.step("pack", () => large));
  const orders = cluster.workflow(
    "orders",
    async (run) => {
      await run.waitFor("confirmed");
      await run.call(shop).sell(run.id);
      await run.sleep(1000);
      await (await run.start(parcels)).result();
      return run.step("bill", () => large);
    },
    { keepMs: hourMs },
  );
  const ids: string[] = [];
  const fill = async (): Promise<void> => {
    for (;;) ids.push((await orders.start(large)).id);
  };
  await expect(fill()).rejects.toThrow(QuotaExceeded);
  await cluster.advance(0);
  for (const [index, id] of ids.entries())
    await (index % 2 ? client.confirm(id) : orders.signal(id, "confirmed", large));
  const mails = cluster.queue<string>("mails");
  await expect(mails.add("new")).rejects.toThrow(QueueFull);
  await expect(client.order("new")).rejects.toThrow(QuotaExceeded);
  await expect(client.sell("new")).rejects.toThrow(QuotaExceeded);
  const mail = vi.fn(({ attempt }) => attempt > 1 || fail(new Error(large)));
  mails.work(mail, quiet);
  await cluster.advance(hourMs);
  expect([(await orders.counts()).completed, mail.mock.calls.length]).toEqual([ids.length, 2 * ids.length]);
  await expect(orders.start()).rejects.toThrow(QuotaExceeded);
  expect(await orders.start(undefined, { id: ids[0] })).toMatchObject({ isDuplicate: true });
  await cluster.advance(1000);
  expect(await orders.counts()).toMatchObject({ completed: 0 });
});

test("a run that would add rows without end is paused at the reserve, and goes on when there is room", async () => {
  await using cluster = testCluster({ machines: [shop], quotaBytes: 2 ** 20 });
  const child = cluster.workflow("child", () => "done");
  const late = cluster.workflow(
    "late",
    async (run) => {
      await run.waitFor("go");
      await run.call(shop).drop("none");
      return (await run.start(child)).result();
    },
    quiet,
  );
  const notes = cluster.workflow(
    "notes",
    async (run) => {
      for (let id = 0; id < 20; id++) await run.call(shop).note(String(id));
    },
    quiet,
  );
  await late.start(undefined, { id: "a" });
  await notes.start(undefined, { id: "a" });
  await cluster.advance(0);
  const paused = { state: "paused", error: expect.stringContaining("raise rowLimitBytes") };
  // 17 notes fit into 1 MiB and its reserve of 16.
  expect(await notes.get("a")).toMatchObject({ ...paused, steps: { length: 17 } });
  for (let count = 0; count < 4; count++) await late.signal("a", "unused", "x".repeat(250_000));
  await late.signal("a", "go");
  await cluster.advance(0);
  // A call that adds no rows still goes through.
  expect(await late.get("a")).toMatchObject({ ...paused, steps: { length: 2 } });
  for (let id = 0; id < 10; id++) await cluster.clientOf(shop).drop(String(id));
  await cluster.advance(hourMs);
  expect([await notes.result("a"), await late.result("a")]).toEqual([undefined, "done"]);
});

describe("a queue", () => {
  test("has the options that all its users have given, also for the jobs of a command", async () => {
    await using cluster = testCluster({ machines: [shop] });
    cluster.queue("payouts", { attempts: 3, maxJobs: 1 });
    cluster.queue("payouts", { attempts: 1, delayMs: 1000 });
    await cluster.advance(0);
    await cluster.restart();
    const payouts = cluster.queue("payouts");
    payouts.work(() => fail(new Error("down")), quiet);
    await cluster.clientOf(shop).add("payouts");
    await expect(payouts.add("second")).rejects.toThrow("(maxJobs)");
    expect(await payouts.job("a")).toMatchObject({ state: "delayed" });
    await cluster.advance(1000);
    expect(await payouts.job("a")).toMatchObject({ state: "dead", attempts: 1 });
  });

  test.each(["synod/workflows/orders", "synod/other", "synod/timers/shop"])("%s takes no job", async (name) => {
    await using cluster = testCluster({ machines: [shop] });
    await expect(async () => cluster.queue(name).add("data")).rejects.toThrow("reserved");
    expect(() => cluster.queue(name).work(() => undefined)).toThrow("reserved");
    await expect(cluster.clientOf(shop).add(name)).rejects.toThrow("reserved");
  });
});

/** The tables with rows, and the machines with timers. */
async function remainsOf(cluster: TestCluster): Promise<string[]> {
  const builtIn = (await cluster.inspect().machines()).filter(({ isBuiltIn }) => isBuiltIn);
  return builtIn.flatMap(({ name, tables, timers }) => [
    ...(timers > 0 ? [`timers of ${name}`] : []),
    ...tables.filter(({ rows }) => rows > 0).map((each) => each.name),
  ]);
}

test("only the descriptions of workflows stay when all runs, jobs and schedules are gone", async () => {
  await using cluster = testCluster({ machines: [shop] });
  const options = { keepMs: 1000, ...quiet };
  const child = cluster.workflow(
    "child",
    async (run, fails: boolean) => (fails ? fail(new Error("no")) : run.waitFor("go")),
    options,
  );
  const flow = cluster.workflow(
    "flow",
    async (run, way: string) => {
      await run.step("long", () => "x".repeat(2000));
      await run.call(shop).sell(run.id);
      const own = await run.start(child, way === "child fails", { id: run.id });
      const shared = await run.start(child, false, { id: "shared" });
      const waits = [own.result(), shared.result(), run.waitFor("go", { timeoutMs: hourMs }), run.sleep(hourMs)];
      if (way === "step fails") waits.push(run.step("fail", () => fail(new FinalError("no"))));
      await Promise.race([...waits, run.step("flaky", () => fail(new Error("down")), { backoffMs: hourMs })]);
    },
    options,
  );
  await child.start(false, { id: "shared" });
  const ways = ["signalled", "cancelled", "forced", "step fails", "child fails"];
  for (const way of ways) await flow.start(way, { id: way });
  await cluster.schedule("hourly", { everyMs: hourMs }, flow);
  await cluster.advance(0);
  for (const way of ways) await flow.signal(way, "unused");
  await flow.signal("signalled", "go");
  await flow.cancel("cancelled");
  await flow.cancel("forced", { force: true });
  expect(await flow.retry("step fails")).toBe(true);
  await cluster.advance(0);
  expect(await flow.counts()).toMatchObject({ completed: 1, cancelled: 2, failed: 2 });
  for (const way of ["step fails", "child fails"]) expect(await flow.remove(way)).toBe(true);
  for (const id of ["shared", "signalled", "step fails"]) await child.signal(id, "go");
  expect([await child.remove("child fails"), await cluster.removeSchedule("hourly")]).toEqual([true, true]);
  const worker = cluster.queue("mails").work(() => undefined);
  await cluster.advance(0);
  await worker.close();
  // Here a lease lasts ten years.
  await cluster.advance(4 * 366 * 24 * hourMs);
  expect((await remainsOf(cluster)).filter((name) => name !== "alerts").toSorted()).toEqual(["codes", "workflows"]);
});
