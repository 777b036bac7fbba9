import { testCluster } from "@synod/client/testing";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { Run } from "../src/worker/types.ts";

const quiet = { onError: () => undefined };

describe("a schema", () => {
  test.each(["with", "without"])("gives one output for a value that is sent %s it", async (way) => {
    await using cluster = testCluster();
    let made = 0;
    const schema = z.object({}).transform(() => ++made);
    const flow = cluster.workflow(
      "flow",
      async (run, input) => {
        const values = [input, await run.waitFor("more")];
        const early = await run.step("early", () => values);
        await run.sleep(1000);
        return [early, values];
      },
      { input: schema, signals: { more: schema } },
    );
    const sender = way === "with" ? flow : cluster.workflow<typeof flow>("flow");
    const { id } = await sender.start({});
    await sender.signal(id, "more", {});
    await cluster.advance(1000);
    const values = [1, 2];
    expect([await flow.get(id), made]).toMatchObject([{ input: {}, result: [values, values] }, 2]);
  });

  test("that wants a date ahead does not stop a run when the date has come, also after a restart", async () => {
    await using cluster = testCluster();
    const deploy = () => {
      const ahead = z.date().refine((at) => at.getTime() > cluster.now);
      const perform = async (run: Run) => (await run.sleep(5000), run.waitFor("at"));
      return cluster.workflow("flow", perform, { input: ahead, signals: { at: ahead } });
    };
    const first = deploy();
    const at = new Date(cluster.now + 1000);
    await first.close();
    const { id } = await first.start(at);
    await first.signal(id, "at", at);
    await cluster.advance(2000);
    deploy();
    await cluster.advance(5000);
    expect((await first.get(id))?.result).toEqual(at);
  });

  test.each(["input", "signal"])("that refuses an accepted %s pauses the run, and drops nothing", async (refused) => {
    await using cluster = testCluster();
    const deploy = (ways: string[]) =>
      cluster.workflow("flow", async (run, way) => [way, await run.waitFor("way")], {
        input: z.enum(ways),
        signals: { way: z.enum(ways) },
        ...quiet,
      });
    const sent = refused === "input" ? ["voucher", "card"] : ["card", "voucher"];
    const newer = deploy(["card", "voucher"]);
    await newer.close();
    const { id } = await newer.start(sent[0]);
    await newer.signal(id, "way", sent[1]);
    const older = deploy(["card"]);
    await cluster.advance(0);
    await older.retry(id);
    await cluster.advance(0);
    expect(await older.get(id)).toMatchObject({ state: "paused", signals: ["way"] });
    await older.close();
    expect(await deploy(["card", "voucher"]).result(id)).toEqual(sent);
  });

  test.each(["input", "signal"])("of older code pauses a run that has got a new %s already", async (newer) => {
    await using cluster = testCluster();
    const perform = async (run: Run, way: string) => [way, await run.waitFor("way"), await run.sleep(1000)];
    const deploy = (ways: string[]) => {
      const way = z.enum(ways).transform((name) => name.toUpperCase());
      return cluster.workflow("flow", perform, { input: way, signals: { way }, ...quiet });
    };
    const sent = newer === "input" ? ["voucher", "card"] : ["card", "voucher"];
    const old = deploy(["card"]);
    await cluster.advance(0);
    await old.close();
    const flow = deploy(["card", "voucher"]);
    const { id, result } = await flow.start(sent[0]);
    await flow.signal(id, "way", sent[1]);
    await cluster.advance(0);
    await flow.close();
    const rolledBack = deploy(["card"]);
    await cluster.advance(1000);
    expect((await flow.get(id))?.state).toBe("paused");
    await rolledBack.close();
    deploy(["card", "voucher"]);
    expect((await result()).join("")).toBe(sent.join("").toUpperCase());
  });

  test("whose output cannot be stored is refused at the start", async () => {
    await using cluster = testCluster();
    const flow = cluster.workflow("flow", () => 1, { input: z.string().transform((text) => new URL(text)) });
    await expect(flow.start("a:b")).rejects.toThrow(TypeError);
  });
});

describe("a run that has taken a change", () => {
  const bill = async (run: Run, cents: number) => {
    const charged = await run.step("charge", () => cents);
    await run.waitFor("sent");
    return [charged, cents];
  };
  const versions = {
    old: (run: Run) => bill(run, 100),
    fixedOld: (run: Run) => bill(run, 99 + 1),
    guarded: async (run: Run) => bill(run, (await run.changed("tax")) ? 120 : 100),
    onlyTheCall: async (run: Run) => (await run.changed("tax"), bill(run, 120)),
    cleaned: (run: Run) => bill(run, 120),
  };

  test.each([
    ["old guarded old", "paused"],
    ["guarded old", "paused"],
    ["old guarded old fixedOld", "paused"],
    ["old guarded cleaned old", "paused"],
    ["old guarded old guarded", "completed"],
    ["old guarded cleaned", "completed"],
    ["old guarded cleaned guarded", "completed"],
    ["guarded onlyTheCall", "completed"],
  ])("after the deploys %s is %s", async (deploys, state) => {
    await using cluster = testCluster();
    let flow;
    for (const version of deploys.split(" ")) {
      await flow?.close();
      flow = cluster.workflow("flow", versions[version], quiet);
      if (version === "guarded") await flow.start(undefined, { id: "a" });
      await cluster.advance(0);
    }
    await flow.signal("a", "sent");
    await cluster.advance(0);
    expect((await flow.get("a")).state).toBe(state);
    await flow.close();
    expect(await cluster.workflow("flow", versions.guarded).result("a")).toEqual([120, 120]);
  });

  test("goes on at once on a new instance, although old ones would take it first", async () => {
    await using cluster = testCluster();
    const canary = cluster.workflow("flow", versions.guarded);
    const ids = Array.from({ length: 20 }, (_, index) => String(index));
    for (const id of ids) await canary.start(undefined, { id });
    await cluster.advance(0);
    await canary.close();
    for (const version of [versions.old, versions.old, versions.fixedOld]) cluster.workflow("flow", version, quiet);
    for (const id of ids) await canary.signal(id, "sent");
    await cluster.advance(60_000);
    expect(await canary.counts()).toMatchObject({ paused: 20 });
    cluster.workflow("flow", versions.guarded, { concurrency: 3 });
    await cluster.advance(0);
    expect(await canary.counts()).toMatchObject({ completed: 20 });
  });
});

describe("a step under way", () => {
  function mailer() {
    const answered = Promise.withResolvers<void>();
    const sent: string[] = [];
    const signals: AbortSignal[] = [];
    const send = (run: Run, name: string) =>
      run.step(name, ({ signal }) => (sent.push(name), signals.push(signal), answered.promise));
    return { sent, signals, send, answer: answered.resolve };
  }

  test("is awaited by close, which begins no other", async () => {
    await using cluster = testCluster();
    const { sent, signals, send, answer } = mailer();
    const perform = async (run: Run) => (await send(run, "first"), send(run, "second"));
    const old = cluster.workflow("flow", perform);
    const { result } = await old.start();
    await cluster.advance(0);
    const closed = old.close();
    await cluster.advance(20_000);
    answer();
    await closed;
    expect([sent, signals[0]?.aborted]).toEqual([["first"], false]);
    cluster.workflow("flow", perform);
    await result();
    expect(sent).toEqual(["first", "second"]);
  });

  test("is aborted at the deadline of close", async () => {
    await using cluster = testCluster();
    const { signals, send } = mailer();
    const old = cluster.workflow("flow", (run) => send(run, "mail"));
    await old.start();
    await cluster.advance(0);
    await Promise.all([old.close({ deadlineMs: 1000 }), cluster.advance(1100)]);
    expect(signals[0]?.aborted).toBe(true);
  });

  test("is not repeated after a pause", async () => {
    await using cluster = testCluster();
    const { sent, send, answer } = mailer();
    const deploy = (way: z.ZodType) =>
      cluster.workflow("flow", (run) => Promise.all([send(run, "mail"), run.waitFor("way")]), {
        signals: { way },
        ...quiet,
      });
    const old = deploy(z.number());
    const { id, result } = await old.start();
    await cluster.advance(0);
    await cluster.workflow("flow").signal(id, "way", "post");
    await cluster.advance(0);
    expect((await old.get(id))?.state).toBe("paused");
    answer();
    await old.close();
    deploy(z.string());
    expect([await result(), sent]).toEqual([[undefined, "post"], ["mail"]]);
  });

  test.each(["before", "after"])("is not repeated by a retry %s its end, if a sibling has failed", async (when) => {
    await using cluster = testCluster();
    const { sent, send, answer } = mailer();
    let isDown = true;
    const ship = () => (isDown ? Promise.reject(new Error("down")) : "shipped");
    const perform = (run: Run) => Promise.all([send(run, "mail"), run.step("ship", ship, { attempts: 1 })]);
    const flow = cluster.workflow("flow", perform, quiet);
    const { id, result } = await flow.start();
    await expect(result()).rejects.toThrow("down");
    isDown = false;
    if (when === "after") answer();
    await cluster.advance(0);
    await flow.retry(id);
    await cluster.advance(0);
    answer();
    expect([await result(), sent]).toEqual([[undefined, "shipped"], ["mail"]]);
  });

  test("of a failed run does not keep its place for ever", async () => {
    await using cluster = testCluster();
    const { signals, send } = mailer();
    const perform = (run: Run, fails: boolean) =>
      fails && Promise.all([send(run, "mail"), run.sleep(1).then(() => JSON.parse(""))]);
    const flow = cluster.workflow("flow", perform, { concurrency: 1, ...quiet });
    await flow.start(true);
    const { id } = await flow.start(false);
    await cluster.advance(601_000);
    expect([signals[0]?.aborted, (await flow.get(id))?.state]).toEqual([true, "completed"]);
  });
});

test.each([1000, 10 * 3_600_000])("a keepMs of %i also applies to the runs that have ended", async (keepMs) => {
  await using cluster = testCluster();
  const old = cluster.workflow("flow", () => 1, { keepMs: 3_600_000 });
  await (await old.start(undefined, { id: "a" })).result();
  await old.close();
  cluster.workflow("flow", () => 1, { keepMs });
  await cluster.advance(keepMs - 1);
  expect((await old.get("a"))?.state).toBe("completed");
  await cluster.advance(1);
  expect(await old.get("a")).toBeUndefined();
});
