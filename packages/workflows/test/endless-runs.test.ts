import { testCluster } from "@synod/client/testing";
import { RunCancelled } from "@synod/machines/internal";
import type { Workflow } from "@synod/workflows";
import { describe, expect, test } from "vitest";

const quiet = { onError: (): void => undefined };

describe("continueWith", () => {
  test("keeps signals, events and those who wait, and gives steps and children new keys", async () => {
    await using cluster = testCluster();
    const keys: string[] = [];
    const echo = cluster.workflow("echo", (_run, text: string) => text);
    const chat = cluster.workflow("chat", async (run, said: string) => {
      const message = await run.waitFor<string>("message");
      await run.step("answer", ({ key, emit }) => (keys.push(key), emit(message)));
      const all = said + (await (await run.start(echo, message)).result());
      return message === "." ? all : run.continueWith(all);
    });
    const parent = cluster.workflow("parent", async (run) => (await run.start(chat, "", { id: "ada" })).result());
    const { result } = await parent.start();
    await cluster.advance(0);
    await Promise.all([..."ab."].map((message) => chat.signal("ada", "message", message)));
    expect(await result()).toBe("ab.");
    expect(keys).toEqual(["chat/ada/answer/1", "chat/ada/answer/1.1", "chat/ada/answer/2.1"]);
    expect(await Array.fromAsync(chat.events("ada"))).toMatchObject(
      keys.map((key, at) => ({ key, value: "ab."[at], isRepeat: false })),
    );
    expect(await chat.get("ada")).toMatchObject({ input: "ab", continuations: 2, steps: { length: 3 } });
  });

  test("cleans up after a cancel that finds its history empty", async () => {
    await using cluster = testCluster();
    let cleanUps = 0;
    const perform = async (run, isFirst: boolean) => {
      if (isFirst) {
        void loop.close();
        return run.continueWith(false);
      }
      await run.waitFor("message").finally(() => run.step("clean up", () => cleanUps++));
    };
    const loop = cluster.workflow("loop", perform);
    await loop.start(true, { id: "ada" });
    await cluster.advance(0);
    expect(await loop.get("ada")).toMatchObject({ continuations: 1, steps: [] });
    await loop.cancel("ada");
    cluster.workflow("loop", perform);
    await cluster.advance(0);
    expect(cleanUps).toBe(1);
  });

  test("does not give the result of an earlier child to a later step with its name", async () => {
    await using cluster = testCluster();
    const timer = cluster.workflow("timer", (run, ms: number) => run.sleep(ms).then(() => ms));
    const loop = cluster.workflow("loop", async (run, ms: number) => {
      const child = await run.start(timer, ms);
      return ms === 1000 ? run.continueWith(2000) : child.result();
    });
    const { result } = await loop.start(1000);
    await cluster.advance(2000);
    expect(await result()).toBe(2000);
  });

  test("with isLong takes a run beyond the limits of one history", async () => {
    await using cluster = testCluster();
    const large = "x".repeat(200_000);
    const counts: number[] = [];
    const loop = cluster.workflow("loop", async (run, round: number) => {
      let count = 0;
      for (; !run.isLong; count += 10)
        await Promise.all(Array.from({ length: 10 }, () => run.step("step", () => (round > 0 ? large : ""))));
      await run.step("count", () => void counts.push(count));
      return round === 3 ? "done" : run.continueWith(round + 1);
    });
    expect(await (await loop.start(0)).result()).toBe("done");
    expect(counts).toEqual([1000, 30, 30, 30]);
  });

  test("that is not returned fails the run, and a cancel wins over it", async () => {
    await using cluster = testCluster();
    const forgetful = cluster.workflow("forgetful", (run) => void run.continueWith(), quiet);
    await expect((await forgetful.start()).result()).rejects.toThrow("return what it gives");
    const stubborn = cluster.workflow("stubborn", (run) =>
      run
        .sleep(1000)
        .catch(() => undefined)
        .then(() => run.continueWith()),
    );
    const { id, result } = await stubborn.start();
    await cluster.advance(2500);
    await stubborn.cancel(id);
    await expect(result()).rejects.toThrow(RunCancelled);
  });
});

describe("a cancel", () => {
  test.each([1500, 10_500])(
    "reaches the end of a chain of children, whose links are forgotten, after %d ms",
    async (ms) => {
      await using cluster = testCluster();
      const billing: Workflow<undefined> = cluster.workflow(
        "billing",
        async (run) => {
          await run.sleep(1000);
          await run.start(billing);
        },
        { keepMs: 1000 },
      );
      const account = cluster.workflow("account", async (run) => {
        await run.start(billing);
        await run.waitFor("closed");
      });
      const { id } = await account.start();
      await cluster.advance(ms);
      await account.cancel(id);
      await cluster.advance(0);
      expect(await billing.counts()).toMatchObject({ cancelled: 1, waiting: 0, running: 0 });
    },
  );

  test("reaches a wide tree whose inner runs have ended, and the tree leaves no rows", async () => {
    await using cluster = testCluster();
    const node: Workflow<readonly number[]> = cluster.workflow(
      "node",
      async (run, [width, ...rest]: readonly number[]) => {
        if (width === undefined) return void (await run.waitFor("end"));
        for (let count = 0; count < width; count++) await run.start(node, rest);
      },
      { keepMs: 1000 },
    );
    const root = cluster.workflow("root", async (run) => {
      for (const widths of [[300], [2, 1, 2], [2, 2]]) await run.start(node, widths);
      await run.waitFor("never");
    });
    const { id } = await root.start();
    await cluster.advance(0);
    const leaves = await Array.fromAsync(node.list({ state: "waiting", isNewestFirst: true }));
    for (const leaf of leaves.slice(0, 5)) await node.signal(leaf.id, "end");
    await cluster.advance(1000);
    await root.cancel(id);
    await cluster.advance(0);
    expect(await node.counts()).toMatchObject({ cancelled: 300 + 4 + 4 - 5, waiting: 0, running: 0 });
    const { tables = [] } = (await cluster.inspect().machines()).find(({ name }) => name === "synod/workflows") ?? {};
    expect(tables.filter(({ name }) => name === "children" || name === "stubs")).toMatchObject([
      { rows: 0 },
      { rows: 0 },
    ]);
  });

  test("by force reaches an only child, although its parent has ended by then", async () => {
    await using cluster = testCluster();
    const leaf = cluster.workflow("leaf", (run) => run.waitFor("never"));
    const root = cluster.workflow("root", async (run) => (await run.start(leaf)).result());
    const { id } = await root.start();
    await cluster.advance(0);
    await root.cancel(id, { force: true });
    await cluster.advance(0);
    expect(await leaf.counts()).toMatchObject({ cancelled: 1, waiting: 0 });
  });

  test("goes through a child that has failed, and through one that was removed", async () => {
    await using cluster = testCluster();
    const leaf = cluster.workflow("leaf", (run) => run.waitFor("never"));
    const middle = cluster.workflow(
      "middle",
      (run) => run.start(leaf).then(() => Promise.reject(new Error("no"))),
      quiet,
    );
    const root = cluster.workflow("root", async (run) => {
      for (const id of ["failed", "removed"]) await run.start(middle, undefined, { id });
      await run.waitFor("never");
    });
    const { id } = await root.start();
    await cluster.advance(0);
    expect(await middle.remove("removed")).toBe(true);
    await root.cancel(id);
    await cluster.advance(0);
    expect(await leaf.counts()).toMatchObject({ cancelled: 2, waiting: 0 });
  });
});
