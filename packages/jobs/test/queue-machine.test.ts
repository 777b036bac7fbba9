/** The rules of docs/jobs.md, for the commands that workers and instances send. */
import { queues as version1 } from "@synod/node-state/internal";
import { describe, expect, test } from "vitest";
import { oneExecutor } from "../../executor/test/one-executor.ts";
import { builtInQueues, builtInSchedules } from "../src/machine/built-in.ts";
import type { JobPage } from "../src/machine/job-lists.ts";
import { defaultJobSettings, newJob, type NewJob } from "../src/machine/new-job.ts";
import { queues, type Assignment, type WorkerReport } from "../src/machine/queues.ts";
import { schedules } from "../src/machine/schedules.ts";

const hourMs = 3_600_000;
const queue = "mails";
const builtIn = [builtInQueues([]), builtInSchedules];

function newQueue() {
  const executor = oneExecutor({ ...queues, queries: { ...queues.queries, all: (state: never) => state } }, builtIn);
  const settings = { delayMs: 0, attempts: 1, backoffMs: 0, keepIdMs: 0, maxJobs: 100, maxBytes: 2 ** 22 };
  const nothing = {
    lease: 0,
    timeoutMs: hourMs,
    completed: [],
    failed: [],
    released: [],
    lost: [],
    cleared: [],
    wanted: 0,
  };
  return {
    ...executor,
    add: (id: string, job?: Partial<NewJob>) => executor.command("add", { queue, id, data: "x", ...settings, ...job }),
    work: (report: Partial<WorkerReport>) => executor.command("work", { queue, ...nothing, ...report }) as Assignment,
    counts: () => executor.query("counts", queue),
  };
}

describe("a queue", () => {
  test("gives the jobs that a worker has not started to the next one, first and with all their attempts", () => {
    const { add, work } = newQueue();
    for (const id of ["a", "b", "c"]) add(id);
    work({ lease: work({ wanted: 2 }).lease, released: ["a", "b"] });
    expect(work({ wanted: 3 }).jobs).toMatchObject(["a", "b", "c"].map((id) => ({ id, data: "x", attempt: 1 })));
  });

  test("neither gets nor stores the usual settings of a job, and still applies them", () => {
    const { command, query, work, setTime } = newQueue();
    const job = newJob(queue, "x", { attempts: 5 }, () => "a");
    command("add", job);
    expect(Object.keys(job)).toEqual(["queue", "id", "data"]);
    expect(Object(query("all")).byName.get(queue).jobs.get("a")).not.toHaveProperty("attempts");
    const stages = [1, 2, 3, 4, 5].map((hours) => {
      setTime(hours * hourMs);
      work({ lease: work({ wanted: 1 }).lease, failed: [["a", "down"]] });
      return Object(query("job", { queue, id: "a" })).stage;
    });
    expect(stages).toEqual(["delayed", "delayed", "delayed", "delayed", "dead"]);
  });

  test("leaves an active job to its worker", () => {
    const { add, work, command, counts } = newQueue();
    for (const id of ["a", "b"]) add(id);
    work({ wanted: 1 });
    work({ lease: work({ wanted: 1 }).lease, completed: ["a"] });
    expect(command("remove", { queue, id: "a" })).toBe(false);
    expect(counts()).toMatchObject({ active: 2 });
  });

  test("doubles the pause with each attempt, up to an hour, and makes it longer by at most half", () => {
    const { add, work, setTime, counts } = newQueue();
    add("a", { attempts: 6, backoffMs: hourMs / 4 });
    let nowMs = 0;
    for (const pauseMs of [hourMs / 4, hourMs / 2, hourMs, hourMs, hourMs]) {
      work({ lease: work({ wanted: 1 }).lease, failed: [["a", "error"]] });
      setTime(nowMs + pauseMs - 1);
      expect(counts()).toMatchObject({ delayed: 1 });
      setTime((nowMs += 1.5 * pauseMs));
      expect(counts()).toMatchObject({ waiting: 1 });
    }
  });

  test("counts the bytes of the ids, data and errors that it still has", () => {
    const { add, work, command } = newQueue();
    const expectBytes = (count: number): void => {
      // The probe has two bytes itself.
      expect(() => add("p", { maxBytes: count + 1 })).toThrow("(maxBytes)");
      add("p", { maxBytes: count + 2 });
      command("remove", { queue, id: "p" });
    };
    for (const id of ["a", "b", "c"]) add(id, { data: "data", keepIdMs: hourMs });
    const failed = ["b", "c"].map((id) => [id, "error"] as const);
    work({ lease: work({ wanted: 3 }).lease, completed: ["a"], failed });
    expectBytes("a".length + "bdataerror".length + "cdataerror".length);
    command("retry", { queue, id: "b" });
    command("remove", { queue, id: "c" });
    expectBytes("a".length + "bdata".length);
  });

  test("leaves nothing that counts towards the limits of all queues when its jobs are gone", () => {
    const { add, work, command, timers, query } = newQueue();
    add("done", { key: "k" });
    add("delayed", { key: "k", delayMs: hourMs });
    work({ lease: work({ wanted: 1 }).lease, completed: ["done"] });
    command("remove", { queue, id: "delayed" });
    expect([query("all"), timers()]).toEqual([queues.initial(), 0]);
  });

  test("gives a worker only as many large jobs as fit into an answer", () => {
    const { add, work } = newQueue();
    for (const id of ["a", "b"]) add(id, { data: "x".repeat(512 * 1024) });
    const { jobs, hasWaiting } = work({ wanted: 2 });
    expect([jobs.length, hasWaiting]).toEqual([1, true]);
  });
});

const idsOf = ({ jobs }: Assignment | JobPage): string[] => jobs.map(({ id }) => id);
const upTo = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index));

describe("a job", () => {
  test("has another hold each time that it is taken", () => {
    const { add, work, command } = newQueue();
    add("a");
    const first = work({ wanted: 1 });
    const second = work({ lease: first.lease, released: ["a"], wanted: 1 });
    const holds = [first, second].map(({ jobs }) => command("holds", { queue, id: "a", hold: jobs[0]?.hold }));
    expect(holds).toEqual([false, true]);
  });

  test("waits for the earlier ones with its key, also through their backoff, and keeps its own delay", () => {
    const { add, work, command, setTime } = newQueue();
    add("a", { key: "k", attempts: 2, backoffMs: 10 });
    for (const id of ["b", "c"]) add(id, { key: "k" });
    add("d", { key: "k", delayMs: 1000 });
    command("remove", { queue, id: "b" });
    expect(idsOf(work({ lease: work({ wanted: 9 }).lease, failed: [["a", "error"]], wanted: 9 }))).toEqual([]);
    setTime(100);
    const afterDeath = work({ lease: work({ wanted: 9 }).lease, failed: [["a", "error"]], wanted: 9 });
    expect(idsOf(afterDeath)).toEqual(["c"]);
    command("retry", { queue, id: "a" });
    expect(idsOf(work({ lease: afterDeath.lease, completed: ["c"], wanted: 9 }))).toEqual([]);
    setTime(1000);
    expect(idsOf(work({ wanted: 9 }))).toEqual(["d"]);
  });
});

test("a delayed job of version 1 is listed, and its timer is cancelled when it is removed", () => {
  const cancelled: number[] = [];
  const context = { after: () => ({ wake: () => 42 }), cancel: (timer: number) => cancelled.push(timer) } as never;
  const old = version1.initial();
  version1.commands.add(old, { ...defaultJobSettings, queue, id: "a", data: "x", delayMs: 5 }, context);
  const state = queues.migrate?.(old as never, 1) ?? queues.initial();
  expect(idsOf(queues.queries.page(state, { queue, stage: "delayed" }))).toEqual(["a"]);
  queues.commands.remove(state, { queue, id: "a" }, context);
  expect([cancelled, state]).toEqual([[42], queues.initial()]);
});

describe("lost jobs", () => {
  /** `lose` takes jobs for a worker that dies. */
  function withLosses(ids: readonly string[], job?: Partial<NewJob>) {
    const machine = newQueue();
    for (const id of ids) machine.add(id, job);
    let nowMs = 0;
    const pass = (ms: number): unknown => machine.setTime((nowMs += ms));
    const lose = (wanted = 100): string[] => {
      const taken = idsOf(machine.work({ wanted, timeoutMs: 10 }));
      pass(10);
      return taken;
    };
    return { ...machine, pass, lose };
  }

  test("all go on at once after a first loss, with all their attempts", () => {
    const { lose, work } = withLosses(upTo(50));
    lose();
    expect(work({ wanted: 100 }).jobs).toMatchObject(upTo(50).map((id) => ({ id, attempt: 1 })));
  });

  test.each([["0"], ["19"], ["3", "4", "11"]])(
    "become dead letters only if they kill their worker: %s",
    (...killers) => {
      const { work, pass, query } = withLosses(upTo(20));
      for (let round = 0; round < 40; round++) {
        const taken = work({ wanted: 20, timeoutMs: 10 });
        if (idsOf(taken).some((id) => killers.includes(id))) pass(10);
        else work({ lease: taken.lease, completed: idsOf(taken) });
      }
      expect(query("counts", queue)).toEqual({ waiting: 0, delayed: 0, active: 0, dead: killers.length });
      expect(idsOf(query("page", { queue, stage: "dead" }) as JobPage)).toEqual(killers);
    },
  );

  test("cost nothing if their worker clears them, however often", () => {
    const { lose, work } = withLosses(["a"]);
    for (let round = 0; round < 5; round++) {
      expect(lose()).toEqual(["a"]);
      work({ cleared: ["a"] });
    }
  });

  test("wait only for a while for a busy worker, and keep an idle one to themselves only for a while", () => {
    for (const isBusy of [true, false]) {
      const { add, work, lose, pass } = withLosses(isBusy ? ["long"] : []);
      const { lease } = work({ wanted: 1 });
      for (const id of ["suspect", "next"]) add(id);
      for (const _ of upTo(2)) lose(1);
      const limited = work({ lease, wanted: 9 });
      expect([idsOf(limited), limited.isLimited]).toEqual([isBusy ? [] : ["suspect"], true]);
      pass(5000);
      expect(idsOf(work({ lease: limited.lease, wanted: 9 }))).toEqual(isBusy ? ["suspect", "next"] : ["next"]);
    }
  });
});

describe("a schedule", () => {
  const name = "report";

  /** Its first run is planned for the time 100. */
  function newSchedule() {
    const executor = oneExecutor(schedules, builtIn);
    executor.command("define", { name, rule: "old" });
    executor.command("plan", { name, rule: "old", at: 0, nextAt: 100 });
    return executor;
  }

  test.each([
    ["the same rule before it is due", 50, "old"],
    ["another rule after it was missed", 500, "new"],
  ])("keeps its run if an instance joins with %s", (_, nowMs, rule) => {
    const { command, setTime } = newSchedule();
    setTime(nowMs);
    command("define", { name, rule });
    setTime(500);
    expect(command("start", { name, at: 100 })).toBe(true);
  });

  test("follows the last rule, although an instance still plans with the one before", () => {
    const { command, query } = newSchedule();
    for (const rule of ["new", "newest"]) command("define", { name, rule });
    command("plan", { name, rule: "new", at: 0, nextAt: 200 });
    command("plan", { name, rule: "newest", at: 0, nextAt: 300 });
    expect(query("status", name)).toEqual({ rule: "newest", stage: "planned", at: 300 });
  });

  test("does not start a run again for an instance that asks when the next one is due", () => {
    const { command, setTime } = newSchedule();
    setTime(100);
    command("start", { name, at: 100 });
    command("plan", { name, rule: "old", at: 100, nextAt: 200 });
    setTime(200);
    expect([100, 200].map((at) => command("start", { name, at }))).toEqual([false, true]);
  });
});
