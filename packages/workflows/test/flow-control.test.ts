import { testCluster } from "@synod/client/testing";
import { defineMachine } from "@synod/machines";
import { describe, expect, test } from "vitest";
import { z } from "zod";

const quiet = { onError: (): void => undefined };
const one = { concurrency: { key: "acme", max: 1 } };

/** Work that is under way until the test ends it. */
function gates() {
  const open = new Map<string, PromiseWithResolvers<void>>();
  return {
    names: () => [...open.keys()],
    enter(name: string) {
      const gate = Promise.withResolvers<void>();
      open.set(name, gate);
      return gate.promise.finally(() => open.delete(name));
    },
    end: (name: string) => open.get(name)?.resolve(),
    fail: (name: string) => open.get(name)?.reject(new Error("refused")),
  };
}

async function leftRows(cluster: ReturnType<typeof testCluster>) {
  const [queues] = (await cluster.inspect().machines()).filter(({ name }) => name === "synod/queues");
  const tables = queues?.tables.filter(({ name }) => ["limiters", "waiters", "refills"].includes(name)) ?? [];
  expect(tables).toHaveLength(3);
  return tables.reduce((sum, { rows }) => sum + rows, 0);
}

describe("jobs", () => {
  test("a tenant's backlog occupies no worker, and a higher priority goes first", async () => {
    await using cluster = testCluster();
    const queue = cluster.queue<string>("pages");
    const work = gates();
    const add = (id: string, key: string, priority = 0) =>
      queue.add(id, { id, concurrency: { key, max: 2 }, priority });
    await Promise.all(Array.from({ length: 1000 }, (_, at) => add(`a${at}`, "a")));
    await add("urgent", "a", 1);
    await add("b", "b");
    queue.work(({ data }) => work.enter(data), { concurrency: 4 });
    await cluster.advance(0);
    expect(work.names()).toEqual(["a0", "a1", "b"]);
    expect(await queue.job("a2")).toMatchObject({ state: "waiting", limit: { kind: "concurrency", key: "a" } });
    for (const id of ["a0", "a1"]) {
      work.end(id);
      await cluster.advance(0);
    }
    expect(work.names()).toEqual(["b", "urgent", "a2"]);
  });

  test("a priority sorts ready jobs, but not those with one key", async () => {
    await using cluster = testCluster();
    const queue = cluster.queue<string>("mails");
    const order: string[] = [];
    await queue.add("low", { priority: -1 });
    await queue.add("first", { key: "ada" });
    await queue.add("second", { key: "ada", priority: -2 });
    await queue.add("third", { key: "ada", priority: 9 });
    await queue.add("high", { priority: 1 });
    queue.work(({ data }) => order.push(data));
    await cluster.advance(0);
    expect(order).toEqual(["high", "first", "low", "second", "third"]);
  });

  test("a rate counts each attempt from its beginning, however long the job has waited for a worker", async () => {
    await using cluster = testCluster();
    const queue = cluster.queue<number>("calls");
    const times: number[] = [];
    const begin = cluster.now;
    for (let at = 0; at < 4; at++) await queue.add(at, { rate: { key: "ocr", max: 2, perMs: 1000 }, backoffMs: 0 });
    await cluster.advance(5000);
    const work = gates();
    const handler = ({ data, attempt }: { data: number; attempt: number }) => {
      times.push(cluster.now - begin);
      if (data === 0 && attempt === 1) throw new Error("refused");
      return work.enter(String(data));
    };
    queue.work(handler, { concurrency: 10, ...quiet });
    await cluster.advance(5000);
    expect(times).toEqual([5000, 5000, 6000, 6000, 7000]);
    expect(await leftRows(cluster)).toBe(0);
  });

  test("a backoff, a dead letter and a removal give the permit to the next job, also of another queue", async () => {
    await using cluster = testCluster();
    const first = cluster.queue<string>("first");
    const second = cluster.queue<string>("second");
    const work = gates();
    for (const queue of [first, second]) queue.work(({ data }) => work.enter(data), { concurrency: 5, ...quiet });
    await first.add("a", { id: "a", attempts: 2, ...one });
    await second.add("removed", { id: "removed", ...one });
    await second.add("b", one);
    expect(await second.remove("removed")).toBe(true);
    const after = async (act: () => unknown, waitMs = 0) => (await act(), await cluster.advance(waitMs), work.names());
    expect(await after(() => undefined)).toEqual(["a"]);
    expect(await after(() => work.fail("a"), 10_000)).toEqual(["b"]);
    expect(await after(() => work.end("b"))).toEqual(["a"]);
    expect(await after(() => work.fail("a"))).toEqual([]);
    expect(await leftRows(cluster)).toBe(0);
    expect(await after(() => first.retry("a"))).toEqual(["a"]);
  });

  test("the latest max holds for the backlog, also if it frees more than one command can", async () => {
    await using cluster = testCluster();
    const queue = cluster.queue<string>("pages");
    const work = gates();
    queue.work(({ data }) => work.enter(data), { concurrency: 2000 });
    await Promise.all(Array.from({ length: 1200 }, (_, at) => queue.add(String(at), one)));
    await queue.add("last", { concurrency: { key: "acme", max: 1100 } });
    await cluster.advance(0);
    expect(work.names()).toHaveLength(1100);
  });

  test.each([
    [{ concurrency: null }, "concurrency: expected { key, max }"],
    [{ concurrency: 5 }, "concurrency: expected { key, max }"],
    [{ concurrency: { key: "a", max: 0 } }, "concurrency.max: expected a whole number from 1"],
    [{ concurrency: { key: "a", max: 1, perMs: 5 } }, "concurrency: expected { key, max }"],
    [{ rate: { key: "a", max: 1 } }, "rate.perMs: expected a whole number"],
    [{ rate: { max: 1, perMs: 1 } }, "rate.key: expected a string"],
    [{ priority: "high" }, "priority: expected a whole number"],
  ])("%j is refused", async (options, message) => {
    await using cluster = testCluster();
    const runs = cluster.workflow("runs", (run) => run.step("step", () => 1, options as object), quiet);
    await expect(cluster.queue("jobs").add(1, options as object)).rejects.toThrow(message);
    await expect(runs.start(undefined, options as object)).rejects.toThrow(message);
    await expect((await runs.start()).result()).rejects.toThrow(message);
  });
});

describe("steps", () => {
  test("share a limit with jobs, wait without an instance, and say for what", async () => {
    await using cluster = testCluster();
    const queue = cluster.queue<string>("jobs");
    const work = gates();
    const read = (run: { id: string }) => () => work.enter(run.id);
    const runs = cluster.workflow("runs", (run) => run.step("read", read(run), one), { concurrency: 1 });
    queue.work(({ data }) => work.enter(data), { concurrency: 5 });
    await queue.add("job", one);
    await runs.start(undefined, { id: "plain" });
    await runs.start(undefined, { id: "paying", priority: 1 });
    await cluster.advance(0);
    await queue.add("last", one);
    expect(await runs.get("plain")).toMatchObject({
      state: "waiting",
      waitsFor: [{ name: "read", attempts: 0, limit: { kind: "concurrency", key: "acme" } }],
    });
    await cluster.restart();
    for (const name of ["job", "paying", "plain", "last"]) {
      await cluster.advance(0);
      expect(work.names()).toEqual([name]);
      work.end(name);
    }
    await cluster.advance(0);
    expect(await leftRows(cluster)).toBe(0);
  });

  test("of one run keep both limits, and each attempt counts", async () => {
    await using cluster = testCluster();
    const times: number[] = [];
    const begin = cluster.now;
    const options = { concurrency: { key: "acme", max: 2 }, rate: { key: "ocr", max: 3, perMs: 1000 }, backoffMs: 0 };
    let active = 0;
    let most = 0;
    const read = async (page: number, attempt: number) => {
      times.push(cluster.now - begin);
      most = Math.max(most, ++active);
      await new Promise(setImmediate);
      active -= 1;
      if (page === 0 && attempt === 1) throw new Error("refused");
      return page;
    };
    const runs = cluster.workflow("runs", (run) =>
      Promise.all([0, 1, 2, 3, 4, 5].map((page) => run.step("read", ({ attempt }) => read(page, attempt), options))),
    );
    const { result } = await runs.start();
    await cluster.advance(5000);
    expect(await result()).toEqual([0, 1, 2, 3, 4, 5]);
    expect(times).toEqual([0, 0, 0, 1000, 1000, 1000, 2000]);
    expect(most).toBe(2);
  });

  test("that have lost a race are aborted before their run gives up their permit", async () => {
    await using cluster = testCluster();
    let wasUnderWay: Promise<boolean> | undefined;
    const slow = (id: string, signal: AbortSignal) => {
      signal.addEventListener("abort", () => void (wasUnderWay = runs.signal(id, "probe")));
      return new Promise(() => undefined);
    };
    const runs = cluster.workflow("runs", (run) =>
      Promise.race([run.step("slow", ({ signal }) => slow(run.id, signal), one), run.sleep(1000)]),
    );
    await runs.start();
    await cluster.advance(1000);
    expect(await wasUnderWay).toBe(true);
  });

  test("need another permit of their rate after a takeover, if their instance has not said that they began", async () => {
    await using cluster = testCluster();
    const times: number[] = [];
    const begin = cluster.now;
    const rate = { key: "ocr", max: 1, perMs: 1000 };
    const define = (perform: () => unknown) =>
      cluster.workflow(
        "runs",
        (run) => run.step("read", () => (times.push(cluster.now - begin), perform()), { rate }),
        quiet,
      );
    const first = define(() => first.close({ deadlineMs: 0 }).then(() => new Promise(() => undefined)));
    await first.start();
    await cluster.advance(0);
    define(() => undefined);
    await cluster.advance(2000);
    expect(times).toEqual([0, 1000]);
  });

  test.each(["cancelled", "failed", "paused"] as const)("of a %s run keep nobody waiting", async (state) => {
    await using cluster = testCluster();
    const work = gates();
    const holder = cluster.workflow("holder", (run) => run.step("read", () => work.enter(run.id), one));
    const runs = cluster.workflow(
      "runs",
      async (run) => {
        await Promise.all([
          run.step("read", () => work.enter(run.id), one),
          run.waitFor("fail").then(() => Promise.reject(new Error("no"))),
        ]);
      },
      quiet,
    );
    for (const [workflow, id] of [
      [holder, "first"],
      [runs, "stuck"],
      [holder, "next"],
    ] as const) {
      await workflow.start(undefined, { id });
      await cluster.advance(0);
    }
    if (state === "cancelled") await runs.cancel("stuck");
    else if (state === "failed") await runs.signal("stuck", "fail");
    else {
      await runs.close();
      cluster.workflow("runs", (run) => run.sleep(1), quiet);
    }
    await cluster.advance(0);
    work.end("first");
    await cluster.advance(0);
    expect(await runs.get("stuck")).toMatchObject({ state });
    expect(work.names()).toEqual(["next"]);
    work.end("next");
    await cluster.advance(0);
    expect(await leftRows(cluster)).toBe(0);
  });
});

const desk = defineMachine(import.meta, {
  name: "desk",
  version: 1,
  initial: () => ({}),
  commands: {
    start: (_, id: string, { workflow }) => workflow("runs").start(undefined, { id, tags: { by: "desk" }, ...one }),
    add: (_, id: string, { queue }) => queue("jobs").add(id, { id, ...one }),
  },
});

describe("runs", () => {
  test("have their permit through waits and continuations, and do not block their steps; also from a command", async () => {
    await using cluster = testCluster({ machines: [desk] });
    const begun: string[] = [];
    const runs = cluster.workflow("runs", async (run, isLast?: boolean) => {
      await run.step("begin", () => void begun.push(run.id), one);
      await run.waitFor("end");
      return isLast ? undefined : run.continueWith(true);
    });
    for (const id of ["a", "b", "c"]) await cluster.clientOf(desk).start(id);
    await runs.signal("a", "end");
    await cluster.advance(0);
    expect(begun).toEqual(["a", "a"]);
    expect(await runs.get("b")).toMatchObject({
      state: "waiting",
      limit: { kind: "concurrency", key: "acme" },
      tags: { by: "desk" },
    });
    await runs.cancel("b");
    await runs.signal("a", "end");
    await cluster.advance(0);
    expect(begun).toEqual(["a", "a", "c"]);
    for (const id of ["a", "b"]) await cluster.clientOf(desk).add(id);
    expect(await cluster.queue("jobs").job("b")).toMatchObject({ limit: { key: "acme" } });
  });

  test("count once for a rate, when their first step has begun", async () => {
    await using cluster = testCluster();
    const times: number[] = [];
    const begin = cluster.now;
    const work = gates();
    const runs = cluster.workflow("runs", async (run) => {
      await run.step("first", () => (times.push(cluster.now - begin), work.enter(run.id)));
      await run.sleep(1);
    });
    await cluster.advance(0);
    for (const id of "abcde") await runs.start(undefined, { id, rate: { key: "starts", max: 2, perMs: 1000 } });
    await cluster.advance(2000);
    expect(times).toEqual([0, 0, 1000, 1000, 2000]);
    for (const id of "abcde") work.end(id);
    await cluster.advance(1);
    expect(await runs.counts()).toMatchObject({ completed: 5 });
  });

  test("that were paused before they began keep their rate after the deploy", async () => {
    await using cluster = testCluster();
    const times: number[] = [];
    const old = cluster.workflow("runs", () => undefined, { input: z.number(), ...quiet });
    for (const id of "abc")
      await cluster.workflow("runs").start("text", { id, rate: { key: "starts", max: 1, perMs: 1000 } });
    await cluster.advance(4000);
    expect(await old.counts()).toMatchObject({ paused: 3 });
    await old.close();
    const begin = cluster.now;
    cluster.workflow("runs", (run) => run.step("first", () => void times.push(cluster.now - begin)));
    await cluster.advance(3000);
    expect(times).toEqual([0, 1000, 2000]);
  });

  test("a failed one gives its permit back, and waits for it again after a retry", async () => {
    await using cluster = testCluster();
    const work = gates();
    const runs = cluster.workflow("runs", (run) => run.step("step", () => work.enter(run.id), { attempts: 1 }), quiet);
    for (const id of "ab") await runs.start(undefined, { id, ...one });
    await cluster.advance(0);
    work.fail("a");
    await cluster.advance(0);
    await runs.retry("a");
    await cluster.advance(0);
    expect(work.names()).toEqual(["b"]);
    work.end("b");
    await cluster.advance(0);
    expect(work.names()).toEqual(["a"]);
  });
});
