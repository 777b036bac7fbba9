/**
 * `released/format-5-with-runs`: one node with `released-workflows.ts`, a snapshot, and kill -9. The id of each run says where it was.
 * What has "arrived" or is "over" came when no instance ran, and what is "due" ends within four seconds after the kill.
 *
 * The node's clock showed the year 3000. The time of a cluster never goes back, so it goes on from the kill on whatever date this runs.
 */
import { RunCancelled, type Workflow } from "@synod/client";
import { Effect, ManagedRuntime } from "effect";
import { DurableDeferred } from "effect/workflow";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, watch } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { Booking, cents, Confirmation, decadeMs, Declined, defineWorkflows, files } from "./released-workflows.ts";
import { performed, Trip, tripsLayer } from "./released-workflows.ts";

const soon = { timeout: 30_000 };
const data = mkdtempSync(join(tmpdir(), "synod-released-"));
let cluster: Cluster;

/** Opens the folder in another process, and kills that when it first changes such a file. */
async function killAt(file: RegExp): Promise<void> {
  const program = ["--conditions=@synod/source", join(import.meta.dirname, "opens-released.ts"), data];
  const child = spawn(process.execPath, program, { stdio: "inherit", timeout: soon.timeout });
  const watcher = watch(data, { recursive: true }, (_, name) => file.test(name ?? "") && child.kill("SIGKILL"));
  const [, signal] = await once(child, "close");
  watcher.close();
  expect(signal).toBe("SIGKILL");
}

beforeAll(async () => {
  cpSync(join(import.meta.dirname, "released/format-5-with-runs"), data, { recursive: true });
  // The steps of the conversion to rows.
  for (const file of [/cluster\.json/, /\.db\.new$/, /\.db-wal$/, /\.snapshot$/]) await killAt(file);
  cluster = await Cluster.start({ data, nodes: 1, placement: "node", machines: [files] });
}, 4 * soon.timeout);

afterAll(async () => {
  await cluster.close();
  rmSync(data, { recursive: true });
});

async function send(workflow: Pick<Workflow, "signal">, id: string, ...signals: [name: string, value?: unknown][]) {
  for (const [name, value] of signals) expect(await workflow.signal(id, name, value)).toBe(true);
}

describe("before an instance starts", () => {
  test("a completed run is deleted after its keepMs, and the runs that failed before it stay", async () => {
    expect(await cluster.client().get("last")).toBe("acknowledged");
    await expect.poll(() => cluster.workflow("payment").get("expired"), soon).toBeUndefined();
    expect(await cluster.workflow("payment").counts()).toMatchObject({ failed: 5, completed: 0 });
    expect(await cluster.workflow("order").counts()).toMatchObject({ failed: 1 });
  });

  test("runs show their states, steps and signals", async () => {
    const approval = cluster.workflow("approval");
    expect(await approval.get("completed")).toMatchObject({
      state: "completed",
      result: "yes",
      steps: [{ name: "hold" }, { kind: "signal", name: "approved" }, { name: "release" }],
    });
    expect(await approval.start(undefined, { id: "completed" })).toMatchObject({ isDuplicate: true });
    await expect(approval.result("cancelled")).rejects.toBeInstanceOf(RunCancelled);
    expect(await cluster.workflow("basket").get("early")).toMatchObject({
      state: "waiting",
      waitsFor: [{ name: "go" }],
      signals: ["item", "item"],
    });
    expect(await cluster.workflow("edited").get("paused")).toMatchObject({
      state: "paused",
      error: expect.stringContaining('"renamed"'),
    });
  });

  test("a machine has its bytes and timers", async () => {
    const client = cluster.clientOf(files);
    await expect.poll(() => client.texts(), soon).toEqual(["kept"]);
    const timers = async () => (await cluster.inspect().machines()).find(({ name }) => name === "files")?.timers;
    expect(await timers()).toBe(1);
    await client.keep(Number(await cluster.client().get("timer")));
    expect(await timers()).toBe(0);
    await client.save({ name: "new", text: "added", ms: decadeMs });
    expect(await client.texts()).toEqual(["kept", "added"]);
  });

  test("the handler of each job gets the output of its schema", async () => {
    const fees = cluster.queue("fees", { schema: cents });
    expect(await fees.job("dead")).toMatchObject({ state: "dead", error: "Error: refused" });
    await fees.retry("dead");
    const handled = {};
    await using _worker = fees.work((job) => void (handled[job.id] = job.data));
    await expect.poll(() => fees.counts(), soon).toEqual({ waiting: 0, delayed: 1, active: 0, dead: 0 });
    expect(handled).toEqual({ active: 100, waiting: 200, due: 300, dead: 900 });
  });
});

describe("with an instance", () => {
  let flows: ReturnType<typeof defineWorkflows>;
  beforeAll(() => void (flows = defineWorkflows(cluster, true)));

  test.each(["sleep over", "sleep due"])("%s: the run wakes", async (id) => {
    expect(await flows.sleeper.result(id)).toBe("awake");
    expect(performed.get(id)).toEqual(["after"]);
  });

  test("a long sleep keeps its end", async () => {
    const run = await flows.sleeper.get("long sleep");
    expect(run?.state).toBe("waiting");
    expect(run?.waitsFor.map(({ startedAt, until = 0 }) => until - startedAt)).toEqual([decadeMs]);
  });

  test("a step in a backoff gets its second attempt when that is due, or at a retry", async () => {
    for (const id of ["backoff over", "backoff due"]) expect(await flows.flaky.result(id)).toBe(2);
    expect(await flows.flaky.get("long backoff")).toMatchObject({ waitsFor: [{ attempts: 1, error: "Error: busy" }] });
    expect(await flows.flaky.retry("long backoff")).toBe(true);
    expect(await flows.flaky.result("long backoff")).toBe(2);
  });

  test.each(["no timeout", "long timeout"])("%s: the wait gets its signal", async (id) => {
    await send(flows.approval, id, ["approved", "now"]);
    expect(await flows.approval.result(id)).toBe("now");
    expect(performed.get(id)).toEqual(["release"]);
  });

  test.each([
    ["signal arrived", "yes"],
    ["timeout arrived", "timed out"],
    ["timeout due", "timed out"],
  ])("%s: the run ends with %j", async (id, result) => {
    expect(await flows.approval.result(id)).toBe(result);
    expect(performed.get(id)).toEqual(["release"]);
  });

  test("early signals come before new ones", async () => {
    await send(flows.basket, "early", ["item", "c"], ["go"]);
    expect(await flows.basket.result("early")).toEqual(["a", "b", "c"]);
  });

  test("a wait that has lost a race leaves the next signal to a later wait", async () => {
    await send(flows.race, "loser open", ["rejected", "no"], ["go"], ["end"]);
    expect(await flows.race.result("loser open")).toEqual(["yes", "no"]);
  });

  test("so it does with a signal that has arrived for it", async () => {
    await send(flows.race, "loser signalled", ["go"], ["end"]);
    expect(await flows.race.result("loser signalled")).toEqual(["yes", "no"]);
  });

  test("a run keeps its past, in which a loser took a signal and a later wait the next", async () => {
    await send(flows.race, "loser swallowed", ["end"]);
    expect(await flows.race.result("loser swallowed")).toEqual(["yes", "no"]);
  });

  test("a loop of races, which has the items a and b, goes on", async () => {
    await send(flows.raceLoop, "loop", ["item", "c"], ["item", "d"], ["done"]);
    expect(await flows.raceLoop.result("loop")).toEqual(["a", "b", "c", "d"]);
  });

  test("a loser that is awaited again has its signal", async () => {
    await send(flows.reminder, "answered", ["go"]);
    await send(flows.reminder, "unanswered", ["answer", "late"], ["go"]);
    expect(await flows.reminder.result("answered")).toBe("yes");
    expect(await flows.reminder.result("unanswered")).toBe("late");
  });

  test("a schema changes each value once: an input, and signals that were taken, had arrived, were early or are new", async () => {
    expect(await flows.priced.result("priced")).toEqual([100, 200, 300, 400]);
    await send(flows.priced, "not begun", ["tip", 6], ["fee", 7], ["tip", 8]);
    expect(await flows.priced.result("not begun")).toEqual([500, 600, 700, 800]);
  });

  test("a step that was under way runs again with its key", async () => {
    const key = await cluster.client().get("key of the step");
    expect(await flows.hanging.result("under way")).toEqual({ key, attempt: 1 });
    expect(performed.get("under way")).toBeUndefined();
  });

  test("a parent gets the results of its children, which keep their ids", async () => {
    await send(flows.approval, "1jhuzhj4wil-0-1", ["approved", "first"]);
    expect(await flows.parent.result("parent")).toEqual({ results: ["first", "named", "awake"], isSameId: true });
  });

  test("a cancel reaches the children, which clean up", async () => {
    expect(await flows.parent.cancel("parent to cancel")).toBe(true);
    await expect(flows.parent.result("parent to cancel")).rejects.toBeInstanceOf(RunCancelled);
    for (const id of ["1f8fawm02gg-1-1", "child of parent to cancel"]) {
      await expect(flows.approval.result(id)).rejects.toBeInstanceOf(RunCancelled);
      expect(performed.get(id)).toEqual(["release"]);
    }
  });

  test("a parent whose child's id was in use gets the result of that run", async () => {
    await send(flows.approval, "adopted", ["approved", "adopted"]);
    expect(await flows.adopter.result("adopter")).toBe("adopted");
  });

  test.each([
    ["kept", "before the change", false, undefined],
    ["kept", "after the change", true, undefined],
    ["deleted", "condition deleted", "shipped", ["ship"]],
  ] as const)("a %s condition of run.changed lets the run %j go its way", async (name, id, result, steps) => {
    await send(flows[name], id, ["go"]);
    expect(await flows[name].result(id)).toBe(result);
    expect(performed.get(id)).toEqual(steps);
  });

  test("a paused run goes on with code that fits", async () => {
    expect(await flows.edited.result("paused")).toBe("awake");
    expect(performed.get("paused")).toEqual(["after"]);
  });

  test("a retry repeats only the failed step", async () => {
    await expect(flows.payment.result("failed by a step")).rejects.toBeInstanceOf(Declined);
    expect(await flows.payment.retry("failed by a step")).toBe(true);
    expect(await flows.payment.result("failed by a step")).toBe("paid");
    expect(performed.get("failed by a step")).toEqual(["charge"]);
  });

  test("a retry of a parent repeats the failed step of its child", async () => {
    expect(await flows.order.retry("failed by a child")).toBe(true);
    expect(await flows.order.result("failed by a child")).toBe("paid");
    expect(performed.get("failed by a child")).toBeUndefined();
    expect(performed.get("child of failed by a child")).toEqual(["charge"]);
  });

  test("one retry repeats two children, also if the parent has taken a step since their start", async () => {
    expect(await flows.batch.retry("failed by two children")).toBe(true);
    expect(await flows.batch.result("failed by two children")).toEqual(["paid", "paid"]);
    expect(performed.get("failed by two children")).toBeUndefined();
  });

  test("a run that has cleaned up cannot be retried, but removed", async () => {
    await expect(flows.payment.retry("failed after clean-up")).rejects.toThrow("cannot be retried");
    expect(await flows.payment.remove("failed after clean-up")).toBe(true);
    expect(await flows.payment.get("failed after clean-up")).toBeUndefined();
  });

  test("a schedule starts the run that it had planned", async () => {
    const planned = new Date("3000-01-01T00:00:18Z");
    await using _schedule = await cluster.schedule("often", { everyMs: 3000 }, flows.report);
    await expect
      .poll(() => flows.report.get(`often/${planned.toISOString()}`), soon)
      .toMatchObject({ result: planned });
  });

  test("an execution of Effect, whose child waits for a deferred, repeats no activity", async () => {
    await using runtime = ManagedRuntime.make(tripsLayer(cluster));
    const payload = { name: "ada" };
    const trip = Effect.gen(function* () {
      const token = yield* DurableDeferred.tokenFromPayload(Confirmation, { workflow: Booking, payload });
      yield* DurableDeferred.succeed(Confirmation, { token, value: "a room" });
      return yield* Trip.execute(payload);
    });
    expect(await runtime.runPromise(trip)).toBe("ada has a room");
    expect(performed.get("effect")).toEqual(["mail"]);
  });
});
