import { testCluster } from "@synod/client/testing";
import { RunNotFound } from "@synod/machines/internal";
import type { StepAttempt } from "@synod/workflows";
import { once } from "node:events";
import { describe, expect, test } from "vitest";

const quiet = { onError: (): void => undefined };

describe("events", () => {
  test("reach a reader while the step runs, and from any offset afterwards", async () => {
    await using cluster = testCluster();
    const read = Promise.withResolvers<void>();
    const chat = cluster.workflow("chat", (run) =>
      run.step("answer", async ({ emit }) => {
        await emit("a");
        await read.promise;
        for (const token of ["b", new Date(0), undefined]) void emit(token);
      }),
    );
    await chat.start(undefined, { id: "ada" });
    const events = chat.events("ada");
    const first = { value: "a", offset: 0, step: "answer", key: "chat/ada/answer/1", isRepeat: false };
    expect((await events.next()).value).toEqual(first);
    await cluster.restart();
    read.resolve();
    expect((await Array.fromAsync(events)).map(({ value }) => value)).toEqual(["b", new Date(0), undefined]);
    expect((await Array.fromAsync(chat.events("ada", { from: 2 }))).map(({ offset }) => offset)).toEqual([2, 3]);
    expect(await Array.fromAsync(chat.events("ada", { from: 4 }))).toEqual([]);
    await expect(chat.events("ada", { from: 5 }).next()).rejects.toThrow("has only 4 events");
    await expect(chat.events("bob").next()).rejects.toThrow(RunNotFound);
  });

  test("mark a repeated attempt: after a failure, a takeover and a retry of the run", async () => {
    await using cluster = testCluster();
    let calls = 0;
    const define = () =>
      cluster.workflow(
        "chat",
        (run) =>
          run.step(
            "answer",
            async ({ emit, signal }) => {
              const call = ++calls;
              for (const token of "ab") await emit(token + call);
              if (call === 2) await once(signal, "abort");
              if (call < 4) throw new Error("refused");
            },
            { attempts: 2, backoffMs: 0 },
          ),
        quiet,
      );
    const first = define();
    await first.start(undefined, { id: "ada" });
    await cluster.advance(0);
    await first.close({ deadlineMs: 0 });
    const chat = define();
    await expect(chat.result("ada")).rejects.toThrow("refused");
    await chat.retry("ada");
    const events = await Array.fromAsync(chat.events("ada"));
    expect(events.map(({ value, isRepeat }) => `${isRepeat ? "|" : ""}${value}`).join(" ")).toBe(
      "a1 b1 |a2 b2 |a3 b3 |a4 b4",
    );
  });

  test("mark a repeated attempt that emits nothing, and end with the reader's signal", async () => {
    await using cluster = testCluster();
    const chat = cluster.workflow("chat", async (run) => {
      const answer = ({ emit, attempt }: StepAttempt) =>
        attempt > 1 || emit("a").then(() => Promise.reject(new Error("refused")));
      await run.step("answer", answer, { backoffMs: 0 });
      await run.waitFor("never");
    });
    const { id } = await chat.start();
    const left = new AbortController();
    const reading = Array.fromAsync(chat.events(id, { signal: left.signal }));
    await cluster.advance(0);
    left.abort();
    expect(await reading).toMatchObject([
      { value: "a", isRepeat: false },
      { value: undefined, isRepeat: true },
    ]);
  });

  test("of a step that returns at a cancel are kept with its result", async () => {
    await using cluster = testCluster();
    const gate = Promise.withResolvers<void>();
    const chat = cluster.workflow("chat", async (run) => {
      await run.step("answer", ({ emit }) => gate.promise.then(() => void emit("last")));
      await run.waitFor("never");
    });
    const { id } = await chat.start();
    await cluster.advance(0);
    const cancelling = chat.cancel(id);
    gate.resolve();
    await cancelling;
    expect(await Array.fromAsync(chat.events(id), ({ value }) => value)).toEqual(["last"]);
    expect(await chat.get(id)).toMatchObject({ state: "cancelled", steps: [{ name: "answer" }, { kind: "cancel" }] });
  });

  test("go with their run, as its tags do", async () => {
    await using cluster = testCluster();
    const chat = cluster.workflow(
      "chat",
      (run) => Promise.all(Array.from({ length: 600 }, () => run.step("answer", ({ emit }) => emit(1)))),
      { keepMs: 1000 },
    );
    await (await chat.start(undefined, { tags: { tenant: "acme" } })).result();
    await cluster.advance(1000);
    const machines = await cluster.inspect().machines();
    const tables = machines.find(({ name }) => name === "synod/workflows")?.tables ?? [];
    expect(
      tables
        .filter(({ rows }) => rows > 0)
        .map(({ name }) => name)
        .sort(),
    ).toEqual(["codes", "workflows"]);
  });
});

describe("until", () => {
  const answers = {
    returns: (signal: AbortSignal) => once(signal, "abort").then(() => "half"),
    throws: (signal: AbortSignal) => once(signal, "abort").then(() => Promise.reject(signal.reason)),
    hangs: () => new Promise(() => undefined),
    fails: () => Promise.reject(new Error("refused")),
  };

  test.each([
    ["returns", "half", 0],
    ["throws", undefined, 0],
    ["hangs", undefined, 5000],
    ["fails", undefined, 0],
  ] as const)("ends a step that %s, and takes the signal", async (kind, result, waitMs) => {
    await using cluster = testCluster();
    let attempts = 0;
    const chat = cluster.workflow("chat", async (run) => {
      const answer = await run.step("answer", ({ signal }) => (attempts++, answers[kind](signal)), { until: "stop" });
      await run.sleep(0);
      return [answer, await run.step("next", () => "whole", { until: "stop" })];
    });
    const { id } = await chat.start();
    await cluster.advance(0);
    await chat.signal(id, "stop");
    await cluster.advance(waitMs);
    const run = await chat.get(id);
    expect(run).toMatchObject({ result: [result, "whole"], signals: [] });
    expect(run?.steps.map(({ signal }) => signal)).toEqual(["stop", undefined, undefined]);
    expect(attempts).toBe(1);
  });

  test("that has come before stops all its steps, and one that comes too late stays", async () => {
    await using cluster = testCluster();
    const chat = cluster.workflow("chat", async (run) => {
      const answer = () => run.step("answer", () => "whole", { until: "stop" });
      await run.waitFor("message");
      return [...(await Promise.all([answer(), answer()])), await answer(), await run.waitFor("stop")];
    });
    const { id, result } = await chat.start();
    for (const name of ["stop", "message"]) await chat.signal(id, name);
    await cluster.advance(0);
    await chat.signal(id, "stop", "late");
    expect(await result()).toEqual([undefined, undefined, "whole", "late"]);
  });

  test("ends a step that waits for a limit", async () => {
    await using cluster = testCluster();
    const rate = { key: "model", max: 1, perMs: 60_000 };
    const chat = cluster.workflow("chat", (run) => run.step("answer", () => "whole", { until: "stop", rate }));
    expect(await (await chat.start()).result()).toBe("whole");
    const { id, result } = await chat.start();
    await cluster.advance(0);
    await chat.signal(id, "stop");
    expect(await result()).toBeUndefined();
  });
});
