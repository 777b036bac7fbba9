import { testCluster } from "@synod/client/testing";
import { FinalError } from "@synod/machines";
import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, expectTypeOf, test } from "vitest";
import { z } from "zod";
import type { Run } from "../src/worker/types.ts";

const quiet = { onError: () => undefined };
const refuse = () => Promise.reject(new FinalError("no such address"));

describe("a wait that has lost", () => {
  const helper = async (run: Run) => ({ value: await run.waitFor("done") }).value;
  const outerHelper = async (run: Run) => (await run.changed("x"), await helper(run));
  const nap = async (run: Run) => void (await run.sleep(500));

  test.each<[string, (run: Run) => Promise<unknown>]>([
    ["to a sleep", (run) => Promise.race([run.waitFor("done"), run.sleep(500)])],
    ["behind then", (run) => Promise.race([run.waitFor("done").then((value) => value), run.sleep(500)])],
    ["to a helper", (run) => Promise.race([run.waitFor("done"), nap(run)])],
    ["in a helper", (run) => Promise.race([helper(run), nap(run)])],
    ["in a helper of a helper", (run) => Promise.race([outerHelper(run), nap(run)])],
    ["as what a helper returns", (run) => Promise.race([(async () => run.waitFor("done"))(), nap(run)])],
    ["in Promise.any", (run) => Promise.any([run.waitFor("done"), run.sleep(500)])],
    [
      "in a nested Promise.all",
      (run) => Promise.race([Promise.all([run.waitFor("done")]).then(([one]) => one), nap(run)]),
    ],
    ["with a timeout of its own", (run) => Promise.race([run.waitFor("done", { timeoutMs: 700 }), nap(run)])],
  ])("%s leaves the signal to the next round", async (_, race) => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      for (let round = 0; ; round++) {
        const value = await race(run);
        if (value !== undefined) return [round, value];
        await run.sleep(1000);
      }
    });
    const { id } = await flow.start();
    await cluster.advance(600);
    await flow.signal(id, "done", "yes");
    await cluster.advance(0);
    expect((await flow.get(id))?.signals).toEqual(["done"]);
    await cluster.advance(1000);
    expect(await flow.get(id)).toMatchObject({ result: [1, "yes"], signals: [] });
  });

  test("with a failed sibling in Promise.all leaves the signal, too", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      await Promise.all([run.waitFor("done"), run.step("mail", refuse)]).catch(() => run.sleep(1000));
      return run.waitFor("done");
    });
    const { id } = await flow.start();
    await cluster.advance(0);
    await flow.signal(id, "done", "yes");
    await cluster.advance(1000);
    expect((await flow.get(id))?.result).toBe("yes");
  });

  test.each([
    [600, "yes", []],
    [800, undefined, ["done"]],
  ])("and is awaited again gets a signal that came at %i ms only before its timeout", async (atMs, result, signals) => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      const wait = run.waitFor("done", { timeoutMs: 700 });
      await Promise.race([wait, run.sleep(500)]);
      await run.sleep(1000);
      return wait;
    });
    const { id } = await flow.start();
    await cluster.advance(atMs);
    await flow.signal(id, "done", "yes");
    await cluster.advance(1000);
    expect(await flow.get(id)).toMatchObject({ state: "completed", result, signals });
  });

  test("still takes its signal if something else awaits it", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      let isStopped = false;
      const stop = run.waitFor("stop");
      void stop.then(() => (isStopped = true));
      await Promise.race([stop, run.sleep(10)]);
      await run.sleep(1000);
      return isStopped;
    });
    const { id } = await flow.start();
    await cluster.advance(500);
    await flow.signal(id, "stop");
    await cluster.advance(1000);
    expect((await flow.get(id))?.result).toBe(true);
  });
});

describe("of two things that have happened, the earlier wins", () => {
  test.each([
    ["approve", "reject"],
    ["reject", "approve"],
  ] as const)("%s before %s", async (first, second) => {
    await using cluster = testCluster();
    const flow = cluster.workflow(
      "flow",
      async (run) => {
        await run.sleep(5000);
        const raced = await Promise.race([run.waitFor("approve"), run.waitFor("reject")]);
        const named = await run.waitFor(["approve", "reject"]);
        if (named.name === "approve") expectTypeOf(named.value).toEqualTypeOf<"approve">();
        await run.sleep(1);
        return [raced, named, await run.waitFor(["approve", "reject"], { timeoutMs: 10 })];
      },
      { signals: { approve: z.literal("approve"), reject: z.literal("reject") } },
    );
    const { id } = await flow.start();
    for (const name of [first, second]) await flow.signal(id, name, name);
    await cluster.advance(6000);
    expect((await flow.get(id))?.result).toEqual([first, { name: second, value: second }, undefined]);
  });

  test.each([
    [500, ["a", "b"]],
    [1500, []],
  ])("signals at %i ms and a deadline at 1000, while no instance runs", async (atMs, result) => {
    await using cluster = testCluster();
    const collect = async (run: Run) => {
      const deadline = run.sleep(1000);
      const items = [];
      for (let item; (item = await Promise.race([deadline, run.waitFor("item")]));) items.push(item);
      return items;
    };
    const flow = cluster.workflow("flow", collect);
    const { id } = await flow.start();
    await cluster.advance(0);
    await flow.close();
    await cluster.advance(atMs);
    for (const item of ["a", "b"]) await flow.signal(id, "item", item);
    await cluster.advance(2000);
    cluster.workflow("flow", collect);
    expect(await flow.result(id)).toEqual(result);
  });
});

describe("a helper that fails before it is awaited", () => {
  const viaStep = async (run: Run) => void (await run.step("mail", refuse));
  const byItself = async (run: Run) => (await run.step("mail", () => 1), await (0 as unknown), refuse());

  test.each([viaStep, byItself])("reaches the catch", async (notify) => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", async (run) => {
      const mailing = notify(run);
      await run.sleep(1000);
      try {
        return await mailing;
      } catch (error) {
        return String(error);
      }
    });
    const { id } = await flow.start();
    await cluster.advance(1000);
    expect((await flow.get(id))?.result).toBe("FinalError: no such address");
  });

  test.each([viaStep, byItself])("fails the run if it is never awaited", async (notify) => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", (run) => (void notify(run), run.sleep(1000)), quiet);
    const { id } = await flow.start();
    await cluster.advance(1000);
    expect(await flow.get(id)).toMatchObject({ state: "failed", error: "FinalError: no such address" });
  });
});

test("a step has the async context of its call, and a function has that of no caller", async () => {
  await using cluster = testCluster();
  const tenant = new AsyncLocalStorage<string>();
  const race = Object.getOwnPropertyDescriptor(Promise, "race");
  const seen = () => tenant.getStore() ?? "none";
  const flow = tenant.run("definer", () =>
    cluster.workflow("flow", async (run, name: string) => [
      seen(),
      await tenant.run(name, () => run.step("inside", seen)),
      await run.step("outside", seen),
    ]),
  );
  const results = ["a", "b"].map((name) => tenant.run(`caller ${name}`, async () => (await flow.start(name)).result()));
  expect(await Promise.all(results)).toEqual([
    ["none", "a", "none"],
    ["none", "b", "none"],
  ]);
  expect(Object.getOwnPropertyDescriptor(Promise, "race")).toEqual(race);
});
