/** The objects and timers of version 4 of the queues, and of version 1 of the schedules, become rows. */
import type { MachineDefinition } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { storeEarlier } from "../../executor/test/earlier-machine.ts";
import { oneExecutor } from "../../executor/test/one-executor.ts";
import { builtInQueues, builtInSchedules } from "../src/built-in.ts";
import { queues } from "../src/machine/queues.ts";
import { schedules } from "../src/machine/schedules.ts";

const builtIn = [builtInQueues, builtInSchedules({ require: () => undefined, isUnserved: () => false })];
const queue = "mails";

function queueOf(jobs: object[], first = 0) {
  const all = jobs.map((job) => ({ id: "", data: "x", attempt: 0, stage: "waiting", place: 0, ...job }));
  const counts = { active: all.filter(({ stage }) => stage === "active").length };
  return { jobs: new Map(all.map((job) => [job.id, job])), counts, waiting: { first } };
}

function upgraded(machine: MachineDefinition, version: number, state: object, timers: number[] = []) {
  const executor = oneExecutor(machine, builtIn, { quotaBytes: 1000 });
  const byId = new Map(timers.map((at, index) => [index + 1, { at, command: "wake", input: {} }]));
  storeEarlier(executor.node, machine.name, version, state, { last: byId.size, byId });
  const worker = { queue, lease: 1, instance: 1, timeoutMs: 1e6, term: 0, wasBlocked: false };
  const work = (news: unknown[] = [], wanted = 9) =>
    Object(executor.command("work", { ...worker, news, wanted })).tasks;
  return { ...executor, work };
}

test("jobs keep their order, turns, attempts and times", () => {
  const turn = (position: number, dueMs = 0) => ({ key: "k", position, dueMs });
  const mails = queueOf(
    [
      { id: "last", place: 7, output: "checked" },
      { id: "released", place: -2 },
      { id: "active", stage: "active", place: 2 ** 50, attempt: 2, turn: turn(40) },
      { id: "blocked", stage: "blocked", turn: turn(41, 300) },
      { id: "delayed", stage: "delayed", timer: 1 },
      { id: "kept", stage: "completed", data: "", timer: 2 },
      { id: "dead", stage: "dead", attempt: 5, error: "refused", turn: turn(39) },
    ],
    -2,
  );
  const byName = new Map([
    [queue, mails],
    ["synod/workflows/order", queueOf([{ id: "run" }])],
  ]);
  const { command, query, work, setTime, notices } = upgraded(queues, 4, { byName }, [100, 200]);
  expect(query("summaries", "")).toMatchObject({ summaries: [{ name: queue, waiting: 4, delayed: 1, dead: 1 }] });
  expect(query("job", { queue, id: "dead" })).toMatchObject({ error: "refused", attempt: 5, key: "k" });
  expect(command("retry", { queue, id: "dead" })).toBe(true);
  const taken = work();
  expect(taken).toMatchObject([{ id: "active", attempt: 2 }, { id: "released" }, { id: "last", output: "checked" }]);
  expect(work([["active", taken[0].hold, "completed"]])).toEqual([]);
  const seen = [99, 100, 199, 200, 299, 300].map((nowMs) => {
    setTime(nowMs);
    return [work()[0]?.id ?? "", query("job", { queue, id: "kept" }) ? "kept" : ""].join();
  });
  expect(seen).toEqual([",kept", "delayed,kept", ",kept", ",", ",", "blocked,"]);
  expect([query("job", { queue, id: "dead" }), notices]).toMatchObject([{ stage: "blocked" }, []]);
});

test("many jobs take several turns and executors, beyond the limit of rows, and a notice says so", () => {
  const jobs = Array.from({ length: 6500 }, (_, place) => ({ id: `job ${place}`, place }));
  const { node, turn, read, restart, query, clocks, notices } = upgraded(queues, 4, {
    byName: new Map([[queue, queueOf(jobs)]]),
  });
  for (const isChosen of [true, false]) {
    expect(node.turn({ requests: [], reads: [read("counts", queue)] }, isChosen).reads).toBe(0);
    restart();
  }
  turn();
  clocks.steadyMs = 5000;
  turn();
  expect(query("counts", queue)).toMatchObject({ waiting: 6500 });
  expect(notices).toEqual([expect.stringContaining("6000 records"), expect.stringContaining("has converted")]);
  expect(node.data.sizeBytes).toBeLessThan(1000);
});

test("a schedule keeps its run, and an unplanned one gets one", () => {
  const rule = JSON.stringify({ everyMs: 100 });
  const all = new Map([
    ["due", { rule, stage: "due", at: 0 }],
    ["planned", { rule, stage: "planned", at: 50 }],
    ["unplanned", { rule, stage: "unplanned", at: 10 }],
    ["wrong", { rule: "never", stage: "unplanned", at: 10 }],
  ]);
  const { query, setTime, notices } = upgraded(schedules, 1, all, [50]);
  const due = [49, 50, 99, 100].map((nowMs) => {
    setTime(nowMs);
    return [...all.keys()].filter((name) => Object(query("status", name)).stage === "due").join();
  });
  expect(due).toEqual(["due", "due,planned", "due,planned", "due,planned,unplanned"]);
  expect(notices).toEqual([expect.stringContaining("the schedule wrong has no next run")]);
});

test("all calls of an earlier version are refused", () => {
  const { node, command, query } = oneExecutor({ ...queues, version: 4 }, builtIn);
  node.restart([]);
  for (const name of Object.keys(queues.commands)) expect(() => command(name, { queue })).toThrow("upgrade it");
  for (const name of Object.keys(queues.queries)) expect(() => query(name, queue)).toThrow("upgrade it");
});
