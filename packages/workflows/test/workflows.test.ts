import { testCluster, type TestCluster } from "@synod/client/testing";
import { defineMachine, FinalError, InvalidInput } from "@synod/machines";
import { RunCancelled, RunNotFound, StepTimeout } from "@synod/machines/internal";
import { describe, expect, expectTypeOf, test } from "vitest";
import { z } from "zod";
import { workflows } from "../src/machine/workflows.ts";
import type { Run } from "../src/worker/types.ts";

const quiet = { onError: (): void => undefined };
const hourMs = 3_600_000;
const forever = (): Promise<never> => new Promise(() => undefined);

function fail(error: unknown): never {
  throw error;
}

class Taken extends Error {}

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Set<string>(),
  errors: { Taken },
  commands: {
    hold(state, seat: string) {
      if (state.has(seat)) throw new Taken(`${seat} is taken`);
      return state.add(seat).size;
    },
    order: (_, id: string, { workflow }) => workflow("orders").start(id, { id }),
    confirm(_, { id, fails }: { id: string; fails?: boolean }, { workflow }) {
      workflow("orders").signal(id, "confirmed", fails ? "undone" : "kept");
      if (fails) throw new Taken("too late");
    },
  },
  queries: { count: (state) => state.size },
});

test("a checkout holds, charges, waits, and mails or refunds", async () => {
  await using cluster = testCluster({ machines: [seats] });
  const keys: string[] = [];
  const checkout = cluster.workflow(
    "checkout",
    async (run, seat: string) => {
      await run.call(seats).hold(seat);
      await run.step("charge", ({ key }) => keys.push(key));
      const confirmed = await run.waitFor("confirmed", { timeoutMs: 900_000 });
      if (!confirmed) return run.step("refund", () => "refunded");
      await run.sleep(60_000);
      return run.step("mail", () => "mailed");
    },
    { concurrency: 1, ...quiet },
  );
  await checkout.start("A1", { id: "a" });
  await checkout.signal("a", "confirmed");
  await checkout.start("A2", { id: "b" });
  await checkout.start("A1", { id: "c" });
  expect(await checkout.start("A3", { id: "a" })).toMatchObject({ isDuplicate: true });
  await cluster.advance(0);
  expect(await checkout.counts()).toMatchObject({ running: 0, waiting: 2, failed: 1 });
  await cluster.restart();
  await cluster.advance(900_000);
  const remote = cluster.workflow<typeof checkout>("checkout");
  expect([await remote.result("a"), await remote.result("b")]).toEqual(["mailed", "refunded"]);
  await expect(remote.result("c")).rejects.toThrow("A1 is taken");
  expect(keys).toEqual(["checkout/a/charge/1", "checkout/b/charge/1"]);
});

test("runs are listed from the newest, also up to a time, and if many have started in one millisecond", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow");
  const ids = Array.from({ length: 260 }, (_, index) => String(index));
  await Promise.all(ids.map((id) => flow.start(0, { id })));
  await cluster.advance(1000);
  await flow.start(0, { id: "later" });
  const startedUntil = (await flow.get("259"))?.startedAt;
  const listed = await Array.fromAsync(flow.list({ isNewestFirst: true, startedUntil }));
  expect(listed.map(({ id }) => id)).toEqual(ids.toReversed());
});

describe("a step", () => {
  test("is retried under one key, and takes no place during its backoff", async () => {
    await using cluster = testCluster();
    const seen: string[] = [];
    const flow = cluster.workflow(
      "flow",
      (run, failures: number) =>
        run.step("try", ({ key, attempt }) => (seen.push(key), attempt > failures ? attempt : fail(new Error("down")))),
      { concurrency: 1 },
    );
    const slow = await flow.start(2, { id: "slow" });
    const quick = await flow.start(0, { id: "quick" });
    expect(await quick.result()).toBe(1);
    expect(await flow.get("slow")).toMatchObject({
      state: "waiting",
      waitsFor: [{ attempts: 1, error: "Error: down" }],
    });
    await cluster.advance(5000);
    expect(await slow.result()).toBe(3);
    expect(seen.filter((key) => key === "flow/slow/try/1")).toHaveLength(3);
    expect((await flow.get("slow"))?.steps).toMatchObject([
      { kind: "step", name: "try", attempts: 3, isFailed: false },
    ]);
  });

  test("throws the same errors live and in a replay", async () => {
    class Declined extends FinalError {
      readonly code = 51;
    }
    await using cluster = testCluster({ machines: [seats] });
    const caught: unknown[][] = [];
    let attempts: number = 0;
    let reason: unknown = undefined;
    const perform = async (run: Run): Promise<void> => {
      const hang = ({ signal }: { signal: AbortSignal }) => (
        signal.addEventListener("abort", () => (reason = signal.reason)),
        forever()
      );
      await run.call(seats).hold("A1");
      const errors = [
        await run.step("final", () => (attempts++, fail(new Declined("no")))).catch((error) => error),
        await run.step("slow", hang, { attempts: 1, timeoutMs: 100 }).catch((error) => error),
        await run.step("class", () => (attempts++, new URL("a:b"))).catch((error) => error),
        await run.step("large", () => "x".repeat(300_000)).catch((error) => error),
        await run
          .call(seats)
          .hold("A1")
          .catch((error) => error),
      ];
      caught.push(errors);
      await run.sleep(1000);
    };
    await cluster.workflow("flow", perform, { errors: { Declined } }).start();
    await cluster.advance(2000);
    const classes = [Declined, StepTimeout, TypeError, RangeError, Taken];
    expect(caught.map((errors) => errors.map((error) => Object(error).constructor))).toEqual([classes, classes]);
    expect([caught[1]?.[0], attempts, reason]).toMatchObject([{ code: 51 }, 2, expect.any(StepTimeout)]);
  });

  test("that wins a race wins it in a replay, and a loser is aborted at the end", async () => {
    await using cluster = testCluster();
    const gate = Promise.withResolvers<string>();
    const winners = [] as unknown[];
    const signals = [] as AbortSignal[];
    const flow = cluster.workflow("flow", async (run) => {
      const steps = [run.step("slow", () => gate.promise), run.step("quick", () => "quick")];
      winners.push(await Promise.race(steps));
      await Promise.all(steps);
      await run.sleep(1000);
      return Promise.race([
        run.step("endless", ({ signal }) => (signals.push(signal), forever())),
        run.waitFor("stop"),
      ]);
    });
    const { id, result } = await flow.start();
    await cluster.advance(0);
    gate.resolve("slow");
    await cluster.advance(1000);
    await flow.signal(id, "stop", "stopped");
    expect([await result(), winners]).toEqual(["stopped", ["quick", "quick"]]);
    await cluster.advance(0);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });

  test("whose await was forgotten still runs", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", (run) => void run.step("mail", () => fail(new FinalError("ran"))), quiet);
    await expect((await flow.start()).result()).rejects.toThrow("ran");
  });
});

describe("a run", () => {
  test("takes signals in order, and a wait that has lost a race leaves them to the next one", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      const early = await Promise.all([run.waitFor("item"), run.waitFor("item")]);
      await Promise.race([run.waitFor("item"), run.sleep(10)]);
      return [...early, await run.waitFor("item")];
    });
    const { id, result } = await flow.start();
    await Promise.all([flow.signal(id, "item", 1), flow.signal(id, "item", 2)]);
    await cluster.advance(10);
    await flow.signal(id, "item", 3);
    expect([await result(), await flow.signal(id, "item", 4)]).toEqual([[1, 2, 3], false]);
    await expect(flow.signal("other", "item")).rejects.toThrow(RunNotFound);
  });

  test("awaits its children, and is cancelled with them", async () => {
    await using cluster = testCluster();
    const signals: AbortSignal[] = [];
    const child = cluster.workflow("child", (run, size: number) =>
      run.step("double", ({ signal }) => (size > 0 ? 2 * size : (signals.push(signal), forever()))),
    );
    const parent = cluster.workflow("parent", async (run, sizes: number[]) => {
      const children = await Promise.all(sizes.map((size) => run.start(child, size)));
      return Promise.all(children.map((each) => each.result()));
    });
    expect(await (await parent.start([1, 2, 3])).result()).toEqual([2, 4, 6]);
    const { id, result } = await parent.start([0]);
    await cluster.advance(0);
    expect([await parent.cancel(id), await parent.cancel(id)]).toEqual([true, false]);
    await expect(result()).rejects.toThrow(RunCancelled);
    await cluster.advance(0);
    expect([await child.counts(), signals]).toMatchObject([{ completed: 3, cancelled: 1 }, [{ aborted: true }]]);
  });

  test("is handed over at a close, and what its first instance returns later does not count", async () => {
    await using cluster = testCluster();
    const late = Promise.withResolvers<string>();
    const ran = [] as string[];
    const define = (second: () => unknown) =>
      cluster.workflow("flow", async (run) => {
        await run.step("first", () => ran.push("first"));
        return run.step("second", second);
      });
    const old = define(() => late.promise);
    const { result } = await old.start();
    await cluster.advance(0);
    await old.close({ deadlineMs: 0 });
    late.resolve("old");
    define(() => "new");
    expect([await result(), ran]).toEqual(["new", ["first"]]);
  });

  test("is retried from its failed step, unless it has handled that failure", async () => {
    await using cluster = testCluster();
    const ran: string[] = [];
    let isDown = true;
    const perform = async (run: Run, undoes: boolean): Promise<string> => {
      await run.step("hold", () => ran.push(run.id));
      try {
        return await run.step("charge", () => (isDown ? fail(new Error("down")) : "charged"), { attempts: 1 });
      } catch (error) {
        if (undoes) await run.step("release", () => undefined);
        throw error;
      }
    };
    const flow = cluster.workflow("flow", perform, quiet);
    await Promise.all([flow.start(false, { id: "plain" }), flow.start(true, { id: "undone" })]);
    await cluster.advance(0);
    isDown = false;
    await expect(flow.retry("undone")).rejects.toThrow("further steps after charge failed");
    expect([await flow.retry("plain"), await flow.result("plain"), ran]).toEqual([
      true,
      "charged",
      ["plain", "undone"],
    ]);
  });

  test("is listed by its state, and forgotten after keepMs", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", (run, waits: boolean) => waits && run.waitFor("go"), { keepMs: hourMs });
    const ids = Array.from({ length: 600 }, (_, index) => String(index));
    await Promise.all(ids.map((id) => flow.start(id !== "7", { id })));
    await cluster.advance(hourMs - 1);
    const listed = async (state?: "waiting") =>
      (await Array.fromAsync(flow.list({ state }))).map(({ id }) => id).toSorted();
    expect([await listed("waiting"), await listed()]).toEqual([ids.toSpliced(7, 1).toSorted(), ids.toSorted()]);
    await cluster.advance(1);
    expect([await flow.get("7"), await flow.counts()]).toMatchObject([undefined, { completed: 0, waiting: 599 }]);
  });

  test("is started and signalled by a command, together with its other changes", async () => {
    await using cluster = testCluster({ machines: [seats] });
    const house = cluster.clientOf(seats);
    expect([await house.order("a"), await house.order("a")]).toMatchObject([
      { isDuplicate: false },
      { isDuplicate: true },
    ]);
    await expect(house.confirm({ id: "a", fails: true })).rejects.toThrow(Taken);
    const orders = cluster.workflow("orders", async (run) => {
      const [confirmed] = await Promise.all([run.waitFor("confirmed"), run.call(seats).confirm({ id: run.id })]);
      return confirmed;
    });
    expect(await orders.result("a")).toBe("kept");
  });

  test("is started by a schedule", async () => {
    await using cluster = testCluster({ now: 0 });
    const times: number[] = [];
    const report = cluster.workflow("report", (run, { scheduledAt }: { scheduledAt: Date }) =>
      run.step("send", () => times.push(scheduledAt.getTime())),
    );
    await cluster.schedule("hourly", { everyMs: hourMs }, report);
    await cluster.advance(2 * hourMs);
    expect(times).toEqual([hourMs, 2 * hourMs]);
  });

  test("gets the outputs of its schemas, also if the sender has only the types", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run, size) => size + (await run.waitFor("more")), {
      input: z.string().transform(async (text) => text.length),
      signals: { more: z.number() },
      ...quiet,
    });
    const remote = cluster.workflow<typeof flow>("flow");
    await expect(flow.start(1 as never)).rejects.toThrow(InvalidInput);
    const { id, result } = await remote.start("abc");
    await expect(flow.signal(id, "more", "1" as never)).rejects.toThrow(InvalidInput);
    await expect(flow.signal(id, "less" as "more", 1)).rejects.toThrow("there is no signal less");
    await remote.signal(id, "more", 2);
    expectTypeOf(result).returns.resolves.toBeNumber();
    expect(await result()).toBe(5);
  });
});

describe("a long run that waits", () => {
  test("is not replayed for each sleep, whichever instance wakes it", async () => {
    await using cluster = testCluster();
    const seen: number[] = [];
    const attempts: number[] = [];
    let replays = 0;
    const perform = async (run: Run): Promise<number> => {
      replays += 1;
      let sum = 0;
      for (let round = 0; round < 100; round++) {
        const flaky = ({ attempt }): number => (attempts.push(attempt), attempt < 3 ? fail("again") : round);
        const [number] = await Promise.all([run.step("flaky", flaky), run.sleep(1500)]);
        sum += (await run.changed(`change ${round}`)) ? number : NaN;
        await run.step("note", () => seen.push(sum));
      }
      return sum;
    };
    const [one] = [1, 2, 3].map(() => cluster.workflow("loop", perform, quiet));
    const { result } = await one.start();
    await cluster.advance(hourMs);
    expect([await result(), seen.length, attempts.join("")]).toEqual([4950, 100, "123".repeat(100)]);
    expect(replays).toBeLessThan(30);
  });

  test("forgets a failure that a retry has removed", async () => {
    await using cluster = testCluster();
    let isBroken = true;
    const blocked = Promise.withResolvers<void>();
    const perform = async (run: Run): Promise<unknown> => {
      if (run.id === "blocker") return run.step("block", () => blocked.promise);
      for (let left = 20; left > 0; left--) await run.step("note", () => left);
      const charging = run.step("charge", () => (isBroken ? fail("down") : "paid"), { attempts: 1 });
      await Promise.allSettled([charging, run.sleep(1000)]);
      return charging;
    };
    const first = cluster.workflow("pay", perform, { concurrency: 1, ...quiet });
    for (const id of ["order", "blocker"]) await first.start(undefined, { id });
    await cluster.advance(0);
    // The first instance has seen the failure, and is busy while the second one ends the run.
    const second = cluster.workflow("pay", perform, quiet);
    await cluster.advance(1000);
    await second.close();
    isBroken = false;
    blocked.resolve();
    expect(await first.retry("order")).toBe(true);
    expect(await first.result("order")).toBe("paid");
  });
});

describe("changed code", () => {
  const steps =
    (names: string[], ran: string[] = []) =>
    async (run: Run): Promise<string> => {
      for (const name of names) await (name === "wait" ? run.waitFor("go") : run.step(name, () => ran.push(name)));
      return names.join();
    };

  test.each([
    [["c", "b", "wait"], 'the step "a" next, but the code asks for the step "c"'],
    [["b", "a", "wait"], 'the step "a" next'],
    [["a"], 'the step "b" next, but the code returns'],
    [["a", "b", "c"], 'the signal "go" next'],
  ])("%j pauses a run, until matching code is deployed", async (names, error) => {
    await using cluster = testCluster();
    const first = cluster.workflow("flow", steps(["a", "b", "wait"]));
    const { id, result } = await first.start();
    await cluster.advance(0);
    await first.close();
    const ran = [] as string[];
    const errors = [] as unknown[];
    const wrong = cluster.workflow("flow", steps(names, ran), { onError: (each) => errors.push(each) });
    await wrong.signal(id, "go");
    await cluster.advance(hourMs);
    expect(await wrong.get(id)).toMatchObject({ state: "paused", error: expect.stringContaining(error) });
    await wrong.close();
    cluster.workflow("flow", steps(["a", "b", "wait"], ran));
    expect([await result(), ran, errors.length]).toEqual(["a,b,wait", [], 1]);
  });

  test("behind run.changed runs only where the old step had not begun", async () => {
    await using cluster = testCluster();
    const old = cluster.workflow("flow", (run) => run.step("old", forever));
    await old.start(undefined, { id: "begun" });
    await cluster.advance(0);
    await old.close({ deadlineMs: 0 });
    const flow = cluster.workflow("flow", async (run) => {
      const name = (await run.changed("provider")) ? "new" : "old";
      await run.step(name, () => undefined);
      await run.sleep(1);
      return name;
    });
    await flow.start(undefined, { id: "later" });
    await cluster.advance(1);
    expect([await flow.result("begun"), await flow.result("later")]).toEqual(["old", "new"]);
  });
});

describe("a mistake", () => {
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  test.each<[string, (run: Run) => unknown]>([
    ["awaits a timer", (run) => turn().then(() => run.step("late", () => 1))],
    ["awaits something endless", forever],
    ["races a step with a timer", (run) => Promise.race([run.step("endless", forever), turn().then(turn)])],
    ["uses run in a step", (run) => run.step("outer", () => run.step("inner", () => 1))],
    ["uses run later in a step", (run) => run.step("outer", () => turn().then(() => run.sleep(1)))],
  ])("pauses a run that %s", async (_, perform) => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", perform, quiet);
    const { id } = await flow.start();
    await cluster.advance(0);
    expect(await flow.get(id)).toMatchObject({
      state: "paused",
      error: expect.stringContaining("run.step"),
      steps: [],
    });
  });

  test("pauses a run that calls a machine which the nodes lack", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", (run) => run.call(seats).hold("A1"), quiet);
    const { id, result } = await flow.start();
    await cluster.advance(0);
    expect(await flow.get(id)).toMatchObject({ state: "paused", error: expect.stringContaining("seats") });
    await cluster.restart({ machines: [seats] });
    await cluster.advance(5000);
    expect(await result()).toBe(1);
  });
});

describe("the limits", () => {
  test("let a history be larger than an answer", async () => {
    await using cluster = testCluster();
    const perform = async (run: Run, count: number): Promise<number> => {
      const parts = await Promise.all(Array.from({ length: count }, () => run.step("part", () => "x".repeat(250_000))));
      await run.sleep(1);
      return parts.join("").length;
    };
    const flow = cluster.workflow("flow", perform);
    const { id, result } = await flow.start(20);
    await cluster.advance(1);
    expect([await result(), (await flow.get(id))?.steps.length]).toEqual([5_000_000, 21]);
  });
});

describe("an instance that dies", () => {
  /** Takes a run, and returns a function that sends its reports. */
  async function take(cluster: TestCluster, lease: number) {
    const worker = { queue: "flow", instance: lease, lease, timeoutMs: 1000 };
    const { tasks } = await cluster
      .clientOf(workflows)
      .work({ ...worker, term: 0, news: [], wasBlocked: false, wanted: 1 });
    return async (revision: number) => {
      const events = [
        { type: "step", key: `step ${revision} next` },
        { type: "settle", key: `step ${revision} next`, outcome: { value: "" } },
      ] as const;
      const report = { workflow: "flow", id: "a", hold: tasks[0]?.hold ?? 0, revision, events };
      return (await cluster.clientOf(workflows).advance({ ...report, ending: undefined, code: "test" })).status;
    };
  }

  test("stores nothing after another has taken its run, and fails a run only if that makes no progress", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow");
    await flow.start(undefined, { id: "a" });
    let report = await take(cluster, 1);
    for (let revision = 1; revision <= 20; revision++) {
      expect([await report(revision), await report(revision)]).toEqual(["held", "stale"]);
      await cluster.advance(1000);
      const next = await take(cluster, revision + 1);
      expect(await report(revision + 1)).toBe("lost");
      report = next;
    }
    for (let deaths = 0; deaths < 10; deaths++) await take(cluster, 100 + deaths).then(() => cluster.advance(1000));
    await expect(flow.result("a")).rejects.toThrow("has lost its instance again and again");
    expect(await flow.retry("a")).toBe(true);
    expect(await cluster.inspect().workflows()).toMatchObject([{ ready: 1, counts: { failed: 0 } }]);
  });
});
