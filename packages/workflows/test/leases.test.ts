import { Timeout } from "@synod/calls/internal";
import { describe, expect, test, vi } from "vitest";
import type { Run } from "../src/worker/types.ts";
import { instances } from "../../client/test/instances.ts";

const quiet = { onError: (): void => undefined };
const forever = (): Promise<never> => new Promise(() => undefined);
/** As with I/O, the step ends after its run has reported that it has begun. */
const aWhile = async (): Promise<void> => {
  for (let turns = 0; turns < 3; turns++) await new Promise((resolve) => setImmediate(resolve));
};

describe("the commands of a run", () => {
  async function commandsOf(perform: (run: Run) => unknown): Promise<string[]> {
    const { start, advance, traffic } = instances();
    const flow = start().workflow("flow", perform);
    // The first run shows the instance with which step runs begin.
    await flow.start();
    await advance(10_000);
    traffic.commands.length = 0;
    const { id } = await flow.start();
    await advance(10_000);
    expect(await flow.get(id)).toMatchObject({ state: "completed" });
    return traffic.commands;
  }

  test("are four for three steps", async () => {
    const commands = await commandsOf(async (run) => {
      for (const name of ["charge", "ship", "mail"]) await run.step(name, aWhile);
    });
    expect(commands).toEqual(["startRun", "advance", "advance", "advance"]);
  });

  test("are two more for a sleep", async () => {
    const commands = await commandsOf(async (run) => {
      for (const name of ["charge", "ship", "mail"]) {
        await run.step(name, () => name);
        if (name === "charge") await run.sleep(5000);
      }
    });
    expect(commands).toEqual(["startRun", "advance", "work", "advance", "advance", "advance"]);
  });
});

describe("a first step that its start has stored", () => {
  test("tells later code that the run has passed a change, although its instance died at once", async () => {
    const { start, advance } = instances();
    const first = start();
    const charge = (order: string): unknown => order === "second" && (first.kill(), forever());
    const old = first.workflow("flow", (run, order: string) => run.step("charge", () => charge(order)), quiet);
    await old.start("first");
    await advance(1000);
    await old.start("second", { id: "a" });
    await advance(0);
    const flow = start().workflow("flow", async (run) => {
      const price = (await run.changed("price")) ? 120 : 100;
      return run.step("charge", () => price);
    });
    await advance(10_000);
    expect(await flow.result("a")).toBe(100);
  });

  test("does not pause a run that begins in another way, if its instance dies and other code goes on", async () => {
    const { start, advance } = instances();
    const first = start();
    const old = first.workflow(
      "flow",
      (run, name: string) => (name === "card" || first.kill(), run.step(name, () => name)),
      quiet,
    );
    await old.start("card");
    await advance(1000);
    await old.start("invoice", { id: "a" });
    await advance(0);
    const flow = start().workflow("flow", (run, name: string) => run.step(name, () => `new ${name}`));
    await advance(10_000);
    expect(await flow.get("a")).toMatchObject({ result: "new invoice", steps: [{ name: "invoice" }] });
  });

  test("is dropped if the run begins in another way", async () => {
    const { start, advance } = instances();
    const flow = start().workflow("flow", (run, name: string) => run.step(name, () => name));
    for (const name of ["card", "card", "invoice", "card"]) {
      await advance(0);
      const { id, result } = await flow.start(name);
      expect(await result()).toBe(name);
      expect(await flow.get(id)).toMatchObject({ steps: [{ name }], waitsFor: [] });
    }
  });
});

test.each([1, 2])("a run with many children reads only what is new when one ends, on %i instances", async (count) => {
  const { start, advance, traffic } = instances();
  const child = start().workflow("mail", (run) => run.waitFor("sent"), { concurrency: 1000 });
  const places = new Set<number>();
  const parents = Array.from({ length: count }, (_, place) =>
    start().workflow(
      "campaign",
      async (run, isBlocker: boolean) => {
        if (isBlocker) return run.step("block", () => blockers[place]?.promise);
        const all = await Promise.all(Array.from({ length: 500 }, (_, id) => run.start(child, id, { id: `${id}` })));
        return Promise.all(all.map((each) => each.result().then(() => places.add(place))));
      },
      { concurrency: 1 },
    ),
  );
  const blockers = parents.map(() => Promise.withResolvers<void>());
  await parents[0]?.start(false);
  await advance(0);
  const sizes: number[] = [];
  for (let id = 0; id < 8; id++) {
    // The instance that is not in turn has no room.
    const busy = id % 2;
    blockers[busy] = Promise.withResolvers();
    if (count > 1) await parents[busy]?.start(true);
    traffic.answerBytes = 0;
    await child.signal(`${id}`, "sent");
    await advance(0);
    sizes.push(traffic.answerBytes);
    blockers[busy].resolve();
    await advance(0);
  }
  expect(places.size).toBe(count);
  // Each instance loads the run once.
  expect(Math.max(...sizes.slice(2))).toBeLessThan(5000);
});

describe("a living instance keeps its steps", () => {
  test("while the executor stands still for longer than a lease", async () => {
    const { start, advance, standStill } = instances();
    const done = Promise.withResolvers<string>();
    const charge = vi.fn(() => done.promise);
    const onError = vi.fn();
    const [flow] = [1, 2].map(() => start().workflow("flow", (run) => run.step("charge", charge), { onError }));
    const { result } = await flow.start();
    await advance(1000);
    await standStill(20_000);
    await advance(10_000);
    done.resolve("paid");
    expect([await result(), charge.mock.calls.length, onError.mock.calls]).toEqual(["paid", 1, []]);
  });

  test.each([
    ["first", false],
    ["later", true],
  ])("if each of its %s parallel steps blocks it for longer than a lease", async (_, isLater) => {
    const { start, advance, block } = instances();
    const ran: string[] = [];
    const onError = vi.fn();
    const perform = async (run: Run): Promise<void> => {
      if (isLater) await run.step("begin", () => undefined);
      const render = (page: string) => run.step(page, () => (ran.push(run.id + page), block(5000)), { attempts: 1 });
      await Promise.all([..."1234567"].map(render));
    };
    const flow = start().workflow("flow", perform, { onError });
    await Promise.all(["a", "b"].map((id) => flow.start(undefined, { id })));
    await advance(10_000);
    expect(await flow.counts()).toMatchObject({ completed: 2 });
    expect([ran.length, new Set(ran).size, onError.mock.calls]).toEqual([14, 14, []]);
  });

  test("beside a job that blocks it", async () => {
    const { start, advance, block } = instances();
    const instance = start();
    const done = Promise.withResolvers<string>();
    const send = vi.fn(() => done.promise);
    const { result } = await instance.workflow("flow", (run) => run.step("send", send)).start();
    await advance(0);
    const videos = instance.queue("videos");
    videos.work(() => block(60_000));
    await videos.add("huge");
    await advance(5000);
    done.resolve("sent");
    expect([await result(), send.mock.calls.length]).toEqual(["sent", 1]);
    expect(await videos.counts()).toEqual({ waiting: 0, delayed: 0, active: 0, dead: 0 });
  });
});

test("the run of a killed instance goes on within 5 s", async () => {
  const { start, advance } = instances();
  const first = start();
  await first.workflow("flow", (run) => run.step("charge", forever)).start(undefined, { id: "a" });
  await advance(1500);
  first.kill();
  const flow = start().workflow("flow", (run) => run.step("charge", () => "paid"));
  await advance(5000);
  expect(await flow.get("a")).toMatchObject({ result: "paid" });
});

test.each([0, 1])("a run whose start has lost its answer runs once, beside %i others", async (others) => {
  const { start, advance } = instances();
  const instance = start();
  const done = Promise.withResolvers<void>();
  const ran: string[] = [];
  const flow = instance.workflow("flow", (run) => run.step("charge", () => (ran.push(run.id), done.promise)));
  await advance(0);
  if (others > 0) await flow.start(undefined, { id: "other" });
  instance.loseAnswerTo("startRun");
  await expect(flow.start(undefined, { id: "a" })).rejects.toThrow(Timeout);
  expect(await flow.start(undefined, { id: "a" })).toMatchObject({ isDuplicate: true });
  await advance(5000);
  done.resolve();
  await advance(0);
  expect([ran, (await flow.counts()).completed]).toEqual([[...(others > 0 ? ["other"] : []), "a"], 1 + others]);
});

test.each(["job", "run"])("a %s that kills its process is not charged to other queues and runs", async (killer) => {
  const { start, advance } = instances();
  const client = start();
  for (const name of ["killers", "mails"]) {
    if (name === "mails" || killer === "job") await client.queue(name).add(name, { attempts: 2 });
    if (name === "mails" || killer === "run") await client.workflow(name).start(undefined, { id: "a" });
  }
  const countsOf = async (name: string) => {
    const jobs = await client.queue(name).counts();
    const runs = await client.workflow(name).counts();
    return { open: jobs.waiting + jobs.delayed + jobs.active + runs.running, failed: jobs.dead + runs.failed };
  };
  for (let lives = 0; lives < 60 && (await countsOf("killers")).open + (await countsOf("mails")).open > 0; lives++) {
    const instance = start();
    const mailed = Promise.withResolvers<void>();
    const handlers = { killers: () => aWhile().then(instance.kill).then(forever), mails: () => mailed.promise };
    for (const [name, handle] of Object.entries(handlers)) {
      instance.queue(name).work(handle, { visibilityTimeoutMs: 1000, ...quiet });
      instance.workflow(name, (run) => run.step("work", handle), quiet);
    }
    await advance(1000);
    mailed.resolve();
    await advance(0);
    instance.kill();
    await advance(4000);
  }
  expect([await countsOf("killers"), await countsOf("mails")]).toEqual([
    { open: 0, failed: 1 },
    { open: 0, failed: 0 },
  ]);
});
