import { testCluster } from "@synod/client/testing";
import { defineMachine, FinalError } from "@synod/machines";
import { RunCancelled } from "@synod/machines/internal";
import { describe, expect, test } from "vitest";
import type { Run } from "../src/worker/types.ts";

const quiet = { onError: () => undefined };
const forever = () => new Promise<never>(() => undefined);

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Set<string>(),
  commands: {
    hold: (state, seat: string) => void state.add(seat),
    release: (state, seat: string) => state.delete(seat),
  },
  queries: { count: (state) => state.size },
});

test("the instance that has a run gets its error at once, although another step is still under way", async () => {
  await using cluster = testCluster();
  const fail = () => Promise.reject(new FinalError("down"));
  const flow = cluster.workflow("flow", (run) => Promise.all([run.step("a", fail), run.step("b", forever)]), quiet);
  await cluster.advance(0);
  const { id, result } = await flow.start();
  await expect(result()).rejects.toThrow("down");
  await expect(flow.result(id)).rejects.toThrow("down");
  await flow.close({ deadlineMs: 0 });
});

describe("one retry", () => {
  function outage(cluster) {
    const system = { isDown: true, done: [] as number[] };
    const send = (run: Run, part: number) =>
      run.step("send", () =>
        system.isDown && part < 3 ? Promise.reject(new FinalError("down")) : void system.done.push(part),
      );
    const child = cluster.workflow("part", send, quiet);
    const start = async (run: Run, part: number, id?: string) => (await run.start(child, part, { id })).result();
    return { system, send, start, child };
  }
  const parts = [1, 2, 3, 4];
  const reasonsOf = async (all) => (await Promise.allSettled(all)).flatMap(({ reason }) => reason ?? []);
  const throwIfAny = (reasons, make) => (reasons.length > 0 ? Promise.reject(make(reasons)) : undefined);

  test.each([
    ["Promise.all", (run, { send }) => Promise.all(parts.map((part) => send(run, part)))],
    [
      "an AggregateError",
      async (run, { send }) => throwIfAny(await reasonsOf(parts.map((part) => send(run, part))), AggregateError),
    ],
    [
      "an error of its own",
      async (run, { send }) =>
        throwIfAny(await reasonsOf(parts.map((part) => send(run, part))), () => new Error("some")),
    ],
    ["children", (run, { start }) => Promise.all(parts.map((part) => start(run, part)))],
    ["children with ids", (run, { start }) => Promise.all(parts.map((part) => start(run, part, `part ${part}`)))],
  ])("repeats all failures after %s", async (_, perform) => {
    await using cluster = testCluster();
    const world = outage(cluster);
    const flow = cluster.workflow("flow", (run) => perform(run, world), quiet);
    const { id } = await flow.start();
    await cluster.advance(0);
    expect((await flow.get(id))?.state).toBe("failed");
    world.system.isDown = false;
    expect(await flow.retry(id)).toBe(true);
    await cluster.advance(0);
    expect([(await flow.get(id))?.state, world.system.done.toSorted()]).toEqual(["completed", parts]);
  });

  test("repeats failed children that another caller has started", async () => {
    await using cluster = testCluster();
    const { system, start, child } = outage(cluster);
    for (const part of parts) await child.start(part, { id: `part ${part}` });
    const both = (run: Run) => Promise.all(parts.map((part) => start(run, part, `part ${part}`)));
    const flow = cluster.workflow("flow", both, quiet);
    const { id, result } = await flow.start();
    await cluster.advance(60_000);
    await expect(result()).rejects.toThrow("down");
    system.isDown = false;
    expect(await flow.retry(id)).toBe(true);
    await cluster.advance(60_000);
    expect(await flow.get(id)).toMatchObject({ state: "completed" });
    expect(system.done.toSorted()).toEqual(parts);
  });

  test("is refused if a child cannot be retried, and errors name that child", async () => {
    await using cluster = testCluster();
    const { send } = outage(cluster);
    const undo = (run: Run) => send(run, 1).finally(() => run.step("undo", () => undefined));
    const child = cluster.workflow("undoing", undo, quiet);
    const flow = cluster.workflow(
      "flow",
      async (run) => (await run.start(child, undefined, { id: "c" })).result(),
      quiet,
    );
    const { id, result } = await flow.start();
    await expect(result()).rejects.toMatchObject({ message: "down", child: { workflow: "undoing", id: "c" } });
    await expect(flow.retry(id)).rejects.toThrow(
      /the child c of the workflow undoing: .*further steps after send failed/,
    );
    expect(await flow.get(id)).toMatchObject({ state: "failed", error: expect.stringContaining("the child c of") });
  });

  test("is refused if it could only throw the same error after a compensation", async () => {
    await using cluster = testCluster();
    const { send } = outage(cluster);
    const perform = (run: Run) => send(run, 1).catch(() => run.step("undo", () => "").then(JSON.parse));
    const flow = cluster.workflow("flow", perform, quiet);
    const { id } = await flow.start();
    await cluster.advance(0);
    await expect(flow.retry(id)).rejects.toThrow("further steps after send failed");
  });

  test("ends a backoff", async () => {
    await using cluster = testCluster();
    const flaky = ({ attempt }) => (attempt === 1 ? Promise.reject(new Error("down")) : attempt);
    const flow = cluster.workflow("flow", async (run) => [await run.step("try", flaky), await run.waitFor("go")]);
    const { id } = await flow.start();
    await cluster.advance(0);
    expect(await flow.retry(id)).toBe(true);
    await cluster.advance(0);
    expect([await flow.retry(id), await flow.get(id)]).toMatchObject([false, { waitsFor: [{ name: "go" }] }]);
  });

  test("comes in time after a month, and finds the signals since", async () => {
    await using cluster = testCluster();
    const { system, send } = outage(cluster);
    const flow = cluster.workflow("flow", async (run) => (await send(run, 1), run.waitFor("go")), quiet);
    for (const id of ["retried", "removed"]) await flow.start(undefined, { id });
    await cluster.advance(30 * 86_400_000);
    system.isDown = false;
    expect([await flow.signal("retried", "go", "now"), await flow.retry("retried")]).toEqual([true, true]);
    expect([await flow.remove("retried"), await flow.remove("removed")]).toEqual([false, true]);
    expect([await flow.result("retried"), await flow.get("removed")]).toEqual(["now", undefined]);
  });
});

describe("a cancel", () => {
  const holding = (wait: (run: Run) => unknown) => async (run: Run) => {
    await run.call(seats).hold(run.id);
    try {
      await wait(run);
    } finally {
      await run.sleep(1000);
      await run.call(seats).release(run.id);
    }
  };

  test.each<[string, (run: Run) => unknown]>([
    ["a sleep", (run) => run.sleep(86_400_000)],
    ["a wait", (run) => run.waitFor("go", { timeoutMs: 500 })],
    ["a step", (run) => run.step("ship", forever)],
    ["a backoff", (run) => run.step("ship", () => Promise.reject(new Error("down")))],
  ])("in %s runs the clean-up, also on another instance", async (_, wait) => {
    await using cluster = testCluster({ machines: [seats] });
    const errors: unknown[] = [];
    const deploy = () => cluster.workflow("flow", holding(wait), { onError: (error) => errors.push(error) });
    const first = deploy();
    const { id, result } = await first.start();
    await cluster.advance(0);
    expect([await first.cancel(id), await first.cancel(id)]).toEqual([true, false]);
    await cluster.advance(0);
    await first.close();
    await cluster.restart();
    deploy();
    await cluster.advance(1000);
    await expect(result()).rejects.toThrow(RunCancelled);
    expect([await cluster.clientOf(seats).count(), (await first.get(id))?.state, errors]).toEqual([0, "cancelled", []]);
  });

  test("leaves nothing held, whenever it comes", async () => {
    await using cluster = testCluster({ machines: [seats] });
    const flow = cluster.workflow("flow", async (run) => {
      await run.call(seats).hold(run.id);
      try {
        await run.step("charge", () => undefined);
        await run.call(seats).hold(run.id);
      } catch {
        await run.call(seats).release(run.id);
      }
    });
    let completed = 0;
    for (let turns = 0; turns < 30; turns++) {
      const { id } = await flow.start();
      for (let left = turns; left > 0; left--) await new Promise(setImmediate);
      const isCancelled = await flow.cancel(id);
      await cluster.advance(0);
      if (!isCancelled) completed += 1;
      expect((await flow.get(id))?.state).toBe(isCancelled ? "cancelled" : "completed");
      expect(await cluster.clientOf(seats).count()).toBe(completed);
    }
    expect(completed).toBeGreaterThan(0);
  });

  test("lets children and all branches clean up, and fires the signals of steps", async () => {
    await using cluster = testCluster({ machines: [seats] });
    const reasons: unknown[] = [];
    const ship = ({ signal }) => (signal.addEventListener("abort", () => reasons.push(signal.reason)), forever());
    const child = cluster.workflow(
      "child",
      holding((run) => run.step("ship", ship)),
    );
    const undone: number[] = [];
    const branch = async (run: Run, steps: number) => {
      try {
        await (await run.start(child)).result();
      } finally {
        for (let step = 0; step < steps; step++) await run.step(`undo ${steps}`, () => undone.push(steps));
      }
    };
    const flow = cluster.workflow("flow", (run) => Promise.all([branch(run, 1), branch(run, 3)]));
    const { id } = await flow.start();
    await cluster.advance(0);
    await flow.cancel(id);
    await cluster.advance(1000);
    expect([undone, reasons]).toEqual([
      [1, 3, 3, 3],
      [expect.any(RunCancelled), expect.any(RunCancelled)],
    ]);
    expect([await cluster.clientOf(seats).count(), await child.counts(), await flow.counts()]).toMatchObject([
      0,
      { cancelled: 2 },
      { cancelled: 1 },
    ]);
  });

  describe("spares a clean-up that is under way", () => {
    class Declined extends Error {}
    const ship = (run: Run, fails: boolean) =>
      run.step("ship", () => fails && Promise.reject(new Declined()), { attempts: 1 });

    test.each<[string, (run: Run, undo: () => Promise<unknown>) => Promise<unknown>]>([
      ["in a catch", (run, undo) => ship(run, true).catch(async (error) => (await undo(), Promise.reject(error)))],
      [
        "for one class",
        (run, undo) =>
          ship(run, true).catch(async (error) => (error instanceof Declined && (await undo()), Promise.reject(error))),
      ],
      ["in a finally after success", (run, undo) => ship(run, false).finally(undo)],
    ])("%s", async (_, perform) => {
      await using cluster = testCluster();
      const done: string[] = [];
      const undo = async (run: Run) => {
        for (const name of ["refund", "release"]) {
          await run.step(name, ({ attempt }) => (attempt === 1 ? Promise.reject(new Error("down")) : done.push(name)));
        }
      };
      const flow = cluster.workflow("flow", (run) => perform(run, () => undo(run)), { errors: { Declined }, ...quiet });
      for (const delayMs of [0, 1600]) {
        const { id } = await flow.start();
        await cluster.advance(delayMs);
        expect(await flow.cancel(id)).toBe(true);
        await cluster.advance(10_000);
        expect([done.splice(0), (await flow.get(id))?.state]).toEqual([["refund", "release"], "cancelled"]);
      }
    });

    test("but no step behind an ignored error", async () => {
      await using cluster = testCluster();
      const flow = cluster.workflow(
        "flow",
        async (run) => (await ship(run, true).catch(String), run.step("charge", forever)),
      );
      const { id, result } = await flow.start();
      await cluster.advance(0);
      await flow.cancel(id);
      await expect(result()).rejects.toThrow(RunCancelled);
    });
  });

  test("gives the function the result of a step that has ended before the instance has heard of it", async () => {
    await using cluster = testCluster();
    const charged = Promise.withResolvers<string>();
    const refunded: string[] = [];
    const flow = cluster.workflow("flow", async (run) => {
      const payment = await run.step("charge", () => charged.promise);
      await run.waitFor("shipped").finally(() => run.step("refund", () => refunded.push(payment)));
    });
    const { id } = await flow.start();
    await cluster.advance(0);
    await flow.cancel(id);
    charged.resolve("payment 1");
    await cluster.advance(0);
    expect([refunded, (await flow.get(id))?.state]).toEqual([["payment 1"], "cancelled"]);
  });

  test("whose clean-up fails leaves a failed run, which a retry ends as cancelled", async () => {
    await using cluster = testCluster();
    let isDown = true;
    const refund = () => (isDown ? Promise.reject(new FinalError("down")) : undefined);
    const flow = cluster.workflow("flow", (run) => run.waitFor("go").finally(() => run.step("refund", refund)), quiet);
    const { id, result } = await flow.start();
    await cluster.advance(0);
    await flow.cancel(id);
    await expect(result()).rejects.toThrow("down");
    isDown = false;
    await flow.retry(id);
    await expect(result()).rejects.toThrow(RunCancelled);
  });

  test.each([true, false])("with force ends a run and its child at once; after a plain one: %s", async (isSecond) => {
    await using cluster = testCluster({ machines: [seats] });
    const child = cluster.workflow(
      "child",
      holding((run) => run.waitFor("go")),
    );
    const flow = cluster.workflow(
      "flow",
      holding(async (run) => (await run.start(child)).result()),
    );
    const { id } = await flow.start();
    await cluster.advance(0);
    if (isSecond) await flow.cancel(id);
    await cluster.advance(0);
    expect(await flow.cancel(id, { force: true })).toBe(true);
    await cluster.advance(5000);
    expect([await cluster.clientOf(seats).count(), await child.counts(), await flow.counts()]).toMatchObject([
      2,
      { cancelled: 1 },
      { cancelled: 1 },
    ]);
  });
});

test("run.start tells of an id that is in use, also in a replay", async () => {
  await using cluster = testCluster();
  const child = cluster.workflow("child", (_, input: string) => input);
  await child.start("earlier", { id: "taken" });
  const flow = cluster.workflow("flow", async (run) => {
    const started = [await run.start(child, "a", { id: "taken" }), await run.start(child, "b", { id: "free" })];
    await run.sleep(1);
    return Promise.all(started.map(async ({ isDuplicate, result }) => [isDuplicate, await result()]));
  });
  const { id } = await flow.start();
  await cluster.advance(1);
  expect(await flow.result(id)).toEqual([
    [true, "earlier"],
    [false, "b"],
  ]);
  expect((await flow.get(id))?.steps.map(({ kind }) => kind).toSorted()).toEqual(["child", "child", "sleep"]);
});
