/** The rules of docs/jobs.md, for the commands that workers and instances send. */
import { describe, expect, test } from "vitest";
import { oneExecutor } from "../../executor/test/one-executor.ts";
import { builtInQueues, builtInSchedules } from "../src/built-in.ts";
import { queueTables, type TakenJob } from "../src/machine/job-line.ts";
import type { JobPage } from "../src/machine/job-lists.ts";
import { newJob, type NewJob } from "../src/machine/new-job.ts";
import { queues } from "../src/machine/queues.ts";
import { encodeRule } from "../src/machine/rules.ts";
import { schedules } from "../src/machine/schedules.ts";
import type { Assignment, TaskNews, WorkerReport } from "../src/tasks/work.ts";

const hourMs = 3_600_000;
const queue = "mails";
const builtIn = [builtInQueues, builtInSchedules({ require: () => undefined, isUnserved: () => false })];

type Answer = Assignment<TakenJob> & { readonly lease: number };

function newQueue() {
  const all = (tables: object) => Object.keys(queueTables).flatMap((name) => [...tables[name].rows()]);
  const definition = { ...queues, queries: { ...queues.queries, all } };
  const executor = oneExecutor(definition, [{ ...builtInQueues, definition }]);
  const settings = { delayMs: 0, attempts: 1, backoffMs: 0, keepIdMs: 0, maxJobs: 100, maxBytes: 2 ** 22 };
  const nothing = { queue, timeoutMs: hourMs, term: 0, news: [], wasBlocked: false, wanted: 0 };
  let workers = 0;
  let nowMs = 0;
  /** Without a lease, it is the report of a new worker in a process of its own. */
  const work = ({ lease = ++workers, ...report }: Partial<WorkerReport>): Answer => ({
    ...(executor.command("work", { ...nothing, lease, instance: lease, ...report }) as Answer),
    lease,
  });
  return {
    ...executor,
    add: (id: string, job?: Partial<NewJob>) => executor.command("add", { queue, id, data: "x", ...settings, ...job }),
    work,
    /** Reports one outcome for all jobs of an answer. */
    end: ({ lease, tasks }: Answer, outcome: TaskNews[2], report?: Partial<WorkerReport>) =>
      work({ lease, news: tasks.map(({ id, hold }) => [id, hold, outcome, "error"]), ...report }),
    /** The executor works all the time, so that each check of a lease runs. */
    pass(ms: number): void {
      for (let left = 4; left > 0; left--) executor.setTime((nowMs += ms / 4));
    },
    counts: () => executor.query("counts", queue),
  };
}

describe("a queue", () => {
  test("gives the jobs that a worker has not started to the next one, first and with all their attempts", () => {
    const { add, work, end } = newQueue();
    for (const id of ["a", "b", "c"]) add(id);
    end(work({ wanted: 2 }), "released");
    expect(work({ wanted: 3 }).tasks).toMatchObject(["a", "b", "c"].map((id) => ({ id, data: "x", attempt: 1 })));
  });

  test("neither gets nor stores the usual settings of a job, and still applies them", () => {
    const { command, query, work, end, setTime } = newQueue();
    const job = newJob(queue, "x", {}, () => "a");
    command("add", job);
    expect(Object.keys(job)).toEqual(["queue", "id", "data"]);
    expect(query("all")).toMatchObject([{ id: "a" }, { name: queue }]);
    expect(Object(query("all"))[0]).not.toHaveProperty("attempts");
    const stages = [1, 2, 3, 4, 5].map((hours) => {
      setTime(hours * hourMs);
      end(work({ wanted: 1 }), "failed");
      return Object(query("job", { queue, id: "a" })).stage;
    });
    expect(stages).toEqual(["retrying", "retrying", "retrying", "retrying", "dead"]);
  });

  test("leaves an active job to its worker", () => {
    const { add, work, command, counts } = newQueue();
    for (const id of ["a", "b"]) add(id);
    work({ wanted: 1 });
    work({ news: work({ wanted: 1 }).tasks.map(({ hold }) => ["a", hold, "completed"]) });
    expect(command("remove", { queue, id: "a" })).toBe(false);
    expect(counts()).toMatchObject({ active: 2 });
  });

  test("doubles the pause with each attempt, up to an hour, and makes it longer by at most half", () => {
    const { add, work, end, setTime, counts } = newQueue();
    add("a", { attempts: 6, backoffMs: hourMs / 4 });
    let nowMs = 0;
    for (const pauseMs of [hourMs / 4, hourMs / 2, hourMs, hourMs, hourMs]) {
      end(work({ wanted: 1 }), "failed");
      setTime(nowMs + pauseMs - 1);
      expect(counts()).toMatchObject({ delayed: 1 });
      setTime((nowMs += 1.5 * pauseMs));
      expect(counts()).toMatchObject({ waiting: 1 });
    }
  });

  test("counts the bytes of the ids, data and errors that it still has", () => {
    const { add, work, end, command } = newQueue();
    const expectBytes = (count: number): void => {
      // The probe has two bytes itself.
      expect(() => add("p", { maxBytes: count + 1 })).toThrow("(maxBytes)");
      add("p", { maxBytes: count + 2 });
      command("remove", { queue, id: "p" });
    };
    for (const id of ["a", "b", "c"]) add(id, { data: "data", keepIdMs: hourMs });
    end(work({ wanted: 1 }), "completed");
    end(work({ wanted: 2 }), "failed");
    expectBytes("a".length + "bdataerror".length + "cdataerror".length);
    command("retry", { queue, id: "b" });
    command("remove", { queue, id: "c" });
    expectBytes("a".length + "bdata".length);
  });

  test("leaves no row and no timer when its jobs are gone", () => {
    const { add, work, end, command, timers, query, pass } = newQueue();
    add("done", { key: "k", keepIdMs: hourMs });
    add("dead", { key: "k" });
    add("delayed", { key: "k", delayMs: 9 * hourMs });
    for (let losses = 0; losses < 2; losses++) {
      work({ wanted: 1 });
      pass(hourMs);
    }
    end(end(work({ wanted: 1 }), "completed", { wanted: 1 }), "failed");
    for (const id of ["dead", "delayed"]) expect(command("remove", { queue, id })).toBe(true);
    pass(hourMs);
    expect([query("all"), timers()]).toEqual([[], 0]);
  });

  test("charges one attempt for a suspect that is lost alone, and then fails", () => {
    const { add, work, end, pass } = newQueue();
    add("a", { attempts: 3 });
    const lose = (): Answer => {
      const answer = work({ wanted: 1 });
      pass(hourMs);
      return answer;
    };
    lose();
    lose();
    expect(end(lose(), "failed", { wanted: 1 }).tasks).toMatchObject([{ id: "a", attempt: 2 }]);
  });

  test("does not write the data of a large job again when it wakes, or when its lease expires", () => {
    const { add, clocks, turn, work, end, command, query } = newQueue();
    const data = "x".repeat(100_000);
    const bytesAt = (nowMs: number): number => {
      clocks.wallMs = clocks.steadyMs = nowMs;
      return turn().batch.length;
    };
    add("a", { data, delayMs: 1000 });
    expect(bytesAt(1000)).toBeLessThan(2000);
    const lost = work({ wanted: 1, timeoutMs: 4 });
    for (let nowMs = 1001; nowMs <= 1004; nowMs++) expect(bytesAt(nowMs)).toBeLessThan(2000);
    expect(query("job", { queue, id: "a" })).toMatchObject({ stage: "waiting", data });
    command("storeOutput", { queue, id: "a", hold: lost.tasks[0]?.hold, output: "checked" });
    const taken = work({ wanted: 1 });
    expect(taken.tasks).toMatchObject([{ data, output: "checked" }]);
    end(taken, "completed");
    expect(query("all")).not.toContainEqual(expect.objectContaining({ id: "a" }));
  });

  test("gives a worker only as many large jobs as fit into an answer", () => {
    const { add, work } = newQueue();
    for (const id of ["a", "b"]) add(id, { data: "x".repeat(512 * 1024) });
    const { tasks, hasWaiting } = work({ wanted: 2 });
    expect([tasks.length, hasWaiting]).toEqual([1, true]);
  });
});

const idsOf = (page: Answer | JobPage): string[] => ("jobs" in page ? page.jobs : page.tasks).map(({ id }) => id);
const upTo = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index));

describe("a job", () => {
  test("has another hold each time that it is taken", () => {
    const { add, work, end } = newQueue();
    add("a");
    const first = work({ wanted: 1 });
    const second = end(first, "released", { wanted: 1 });
    expect([first, second].map((each) => end(each, "kept").gone.length)).toEqual([1, 0]);
  });

  test("waits for the earlier ones with its key, also through their backoff, and keeps its own delay", () => {
    const { add, work, end, command, setTime } = newQueue();
    add("a", { key: "k", attempts: 2, backoffMs: 10 });
    for (const id of ["b", "c"]) add(id, { key: "k" });
    add("d", { key: "k", delayMs: 1000 });
    command("remove", { queue, id: "b" });
    expect(idsOf(end(work({ wanted: 9 }), "failed", { wanted: 9 }))).toEqual([]);
    setTime(100);
    const afterDeath = end(work({ wanted: 9 }), "failed", { wanted: 9 });
    expect(idsOf(afterDeath)).toEqual(["c"]);
    command("retry", { queue, id: "a" });
    expect(idsOf(end(afterDeath, "completed", { wanted: 9 }))).toEqual([]);
    setTime(1000);
    expect(idsOf(work({ wanted: 9 }))).toEqual(["d"]);
  });
});

describe("a lease", () => {
  test("loses only a quarter of its time while the executor stands still", () => {
    const { add, work, setTime, counts } = newQueue();
    add("a");
    work({ wanted: 1, timeoutMs: 4000 });
    for (const afterMs of [0, 1000, 2000, 2999]) setTime(hourMs + afterMs);
    expect(counts()).toMatchObject({ active: 1 });
    setTime(hourMs + 3000);
    expect(counts()).toMatchObject({ waiting: 1 });
  });

  test.each([
    ["completed", { waiting: 0, active: 0, dead: 0 }],
    ["failed", { waiting: 0, active: 0, dead: 1 }],
    ["kept", { waiting: 0, active: 1, dead: 0 }],
  ] as const)("that has expired lets its job be %s, unless another worker has taken that", (outcome, expected) => {
    for (const isTaken of [false, true]) {
      const { add, work, end, pass, counts } = newQueue();
      add("a");
      const late = work({ wanted: 1 });
      pass(hourMs);
      expect(counts()).toMatchObject({ waiting: 1 });
      work({ wanted: Number(isTaken) });
      expect(end(late, outcome).gone).toHaveLength(Number(isTaken));
      expect(counts()).toMatchObject(isTaken ? { active: 1, dead: 0 } : expected);
    }
  });
});

describe("lost jobs", () => {
  const timeoutMs = 12;

  /** `lose` takes jobs for a worker that dies. */
  function withLosses(ids: readonly string[], job?: Partial<NewJob>) {
    const machine = newQueue();
    for (const id of ids) machine.add(id, job);
    const lose = (wanted = 100): Answer => {
      const taken = machine.work({ wanted, timeoutMs });
      machine.pass(timeoutMs);
      return taken;
    };
    return { ...machine, lose };
  }

  test("stay for a second with their worker if another of its instance asks, because that was only blocked", () => {
    const { lose, work, end, pass } = withLosses(["a", "b"]);
    const first = lose(1);
    const sibling = { instance: first.lease, wanted: 1 };
    expect(work(sibling)).toMatchObject({ tasks: [], isLimited: true });
    expect(end(first, "kept").gone).toEqual([]);
    const forgotten = { instance: lose(1).lease, wanted: 1 };
    expect(work(forgotten).tasks).toEqual([]);
    pass(1000);
    expect(idsOf(work(forgotten))).toEqual(["b"]);
  });

  test("of an abandoned lease go on, although the instance is kept alive", () => {
    const { work, command, pass, counts } = withLosses(["a"]);
    const { lease } = work({ wanted: 1, timeoutMs });
    work({ instance: lease, abandoned: [lease] });
    for (let round = 0; round < 4; round++) {
      command("keepAlive", lease);
      pass(timeoutMs / 4);
    }
    expect(counts()).toMatchObject({ waiting: 1, active: 0 });
  });

  test("all go on at once after a first loss, with all their attempts", () => {
    const { lose, work } = withLosses(upTo(50));
    lose();
    expect(work({ wanted: 100 }).tasks).toMatchObject(upTo(50).map((id) => ({ id, attempt: 1 })));
  });

  test.each([["0"], ["19"], ["3", "4", "11"]])(
    "become dead letters only if they kill their worker: %s",
    (...killers) => {
      const { work, end, pass, query } = withLosses(upTo(20));
      for (let round = 0; round < 40; round++) {
        const taken = work({ wanted: 20, timeoutMs });
        if (idsOf(taken).some((id) => killers.includes(id))) pass(timeoutMs);
        else end(taken, "completed");
      }
      expect(query("counts", queue)).toEqual({ waiting: 0, delayed: 0, active: 0, dead: killers.length });
      expect(idsOf(query("page", { queue, stage: "dead" }) as JobPage)).toEqual(killers);
    },
  );

  test("cost nothing if their worker was only cut off, however often", () => {
    const { lose, end } = withLosses(["a"]);
    for (let round = 0; round < 5; round++) {
      const taken = lose();
      expect(taken.tasks).toMatchObject([{ id: "a", attempt: 1 }]);
      end(taken, "released");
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
      expect(idsOf(work({ lease, wanted: 9 }))).toEqual(isBusy ? ["suspect", "next"] : ["next"]);
    }
  });
});

describe("a schedule", () => {
  const name = "report";
  const every = (everyMs: number) => ({ name, rule: encodeRule({ everyMs }) });

  /** Its first run is planned for the time 100. */
  function newSchedule() {
    const executor = oneExecutor(schedules, builtIn);
    executor.command("define", every(100));
    return executor;
  }

  test.each([
    ["the same rule before it is due", 50, 100],
    ["another rule after it was missed", 500, 70],
  ])("keeps its run if an instance joins with %s", (_, nowMs, everyMs) => {
    const { command, setTime } = newSchedule();
    setTime(nowMs);
    command("define", every(everyMs));
    setTime(500);
    expect(command("start", { name, at: 100 })).toBe(true);
  });

  test("follows the last rule", () => {
    const { command, query, setTime } = newSchedule();
    for (const everyMs of [200, 300]) command("define", every(everyMs));
    setTime(299);
    expect(query("status", name)).toEqual({ rule: every(300).rule, stage: "planned", at: 300 });
  });

  test("does not start a run again for an instance that asks when the next one is due", () => {
    const { command, setTime } = newSchedule();
    setTime(100);
    command("start", { name, at: 100 });
    setTime(200);
    expect([100, 200].map((at) => command("start", { name, at }))).toEqual([false, true]);
  });
});
