import { run, rethrow, type Link, JobLost, SessionExpired } from "@synod/calls/internal";
import { readCallName } from "@synod/machines/internal";
import { readValue as readPlainData } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { queues } from "../src/machine/queues.ts";
import { WorkerLoop } from "../src/worker/worker-loop.ts";

/** A worker whose queue has waiting jobs until the test says otherwise. The test answers its reports, and ends its jobs. */
function scriptedWorker(generation: () => number, onError = (error: unknown): void => expect.fail(String(error))) {
  const sent: {
    readonly report: unknown;
    readonly resolve: (outcome: never) => void;
    readonly reject: (failure: unknown) => void;
  }[] = [];
  const ends = new Map<string, () => void>();
  const checks = new Map<string, () => boolean>();
  const clock = { nowMs: 0 };
  const line = { hasWaiting: true };
  let leases = 0;
  const ticks = new Set<() => void>();
  const link: Link = {
    session: {
      submitCommand(encode, _decode, resolve, reject) {
        const command = new ByteWriter();
        encode(command);
        const reader = new ByteReader(command.view());
        reader.u8("kind");
        readCallName(reader);
        sent.push({ report: readPlainData(reader), resolve, reject });
      },
      submitQuery: (_encode, _decode, resolve) => void (line.hasWaiting && resolve({ answer: true } as never)),
    },
    time: { now: () => clock.nowMs, every: (_ms, run) => (ticks.add(run), () => void ticks.delete(run)) },
    isClosed: () => false,
    soon: (run) => run(),
    generation,
    instance: 1,
    randomId: () => ++leases,
  };
  const loop = new WorkerLoop(link, {
    ...{ machine: queues, queue: "mails", concurrency: 2, visibilityTimeoutMs: 30_000, onError },
    start: ({ id }, _lost, ended, mayStart) => void (ends.set(id, ended), checks.set(id, mayStart)),
  });
  return {
    loop,
    clock,
    line,
    pass(ms: number, stepMs: number): void {
      for (let left = ms; left > 0; left -= stepMs) {
        clock.nowMs += stepMs;
        for (const tick of [...ticks]) tick();
      }
    },
    mayStart: (id: string) => checks.get(id)?.(),
    fail: (failure: unknown) => sent.shift()?.reject(failure),
    end: (id: string) => ends.get(id)?.(),
    /** Returns the report that it answers, with its news as text. */
    answer(ids: readonly string[] = [], fields?: object): unknown {
      const { report, resolve } = sent.shift() ?? {};
      if (report === undefined) return undefined;
      const { lease, news } = Object(report);
      const tasks = ids.map((id) => ({ id, hold: id.charCodeAt(0), data: "", attempt: 1 }));
      resolve?.({ answer: { term: 100 + lease, gone: [], tasks, hasWaiting: true, ...fields } } as never);
      return { ...Object(report), news: news.map(([id, , outcome]) => `${id} ${outcome}`) };
    },
  };
}

test("after a restore, a busy worker moves its jobs to a new lease, and keeps to its concurrency", () => {
  let generation = 0;
  const { answer, end } = scriptedWorker(() => generation);
  expect(answer(["a", "b"])).toMatchObject({ lease: 1, wanted: 2 });
  end("a");
  expect(answer(["c"])).toMatchObject({ lease: 1, news: ["a completed"], wanted: 1 });
  // In the restored state, the lease still covers the job a.
  generation = 1;
  end("b");
  expect(answer(["d"])).toMatchObject({ lease: 2, news: ["b completed", "c kept"], wanted: 1 });
  end("c");
  expect(answer(["e"])).toMatchObject({ lease: 2, news: ["c completed"], wanted: 1 });
  expect(answer()).toBeUndefined();
});

test("after a restore, close waits for the jobs of both leases", () => {
  let generation = 0;
  const { answer, end, loop } = scriptedWorker(() => generation);
  answer(["a", "b"]);
  generation = 1;
  end("a");
  answer(["c"]);
  const closed = vi.fn();
  run(loop.close(30_000), closed, rethrow);
  end("b");
  answer();
  expect(closed).not.toHaveBeenCalled();
  end("c");
  expect(answer()).toMatchObject({ lease: 2, news: ["c completed"], wanted: 0 });
  expect(closed).toHaveBeenCalled();
});

test.each([0, 1])("a report that fails with its session is sent again, in generation %i", (generationAfter) => {
  let generation = 0;
  const errors: unknown[] = [];
  const { answer, end, fail, pass } = scriptedWorker(
    () => generation,
    (error) => void errors.push(error),
  );
  answer(["a", "b"]);
  end("a");
  generation = generationAfter;
  fail(new SessionExpired());
  pass(1000, 250);
  // The first lease may cover a job that the lost answer had.
  expect(answer()).toMatchObject({ lease: 2, news: ["a completed", "b kept"] });
  expect(errors.filter((error) => error instanceof JobLost)).toEqual([]);
});

test("a job does not start if an earlier handler has blocked the worker beyond the visibility timeout", () => {
  const errors: unknown[] = [];
  const { answer, clock, end, mayStart } = scriptedWorker(
    () => 0,
    (error) => void errors.push(error),
  );
  answer(["a", "b"]);
  clock.nowMs = 29_999;
  expect(mayStart("a")).toBe(true);
  clock.nowMs = 30_000;
  expect([mayStart("b"), mayStart("b")]).toEqual([false, false]);
  expect(errors).toMatchObject([{ _tag: "JobLost", id: "b" }]);
  for (const id of ["a", "b"]) end(id);
  expect([answer(), answer()]).toMatchObject([{ news: ["b released"] }, { news: ["a completed"] }]);
});

const ignore = (): void => undefined;

test("a worker that closes without a deadline gives its running jobs back at once", () => {
  const { answer, loop } = scriptedWorker(() => 0, ignore);
  answer(["a", "b"]);
  run(loop.close(0), ignore, rethrow);
  expect([answer(), answer()].flatMap((report) => Object(report).news ?? [])).toEqual(["a released", "b released"]);
});

test.each([
  { cause: "an outage", stepMs: 250, wasBlocked: false, news: ["a released", "b released"] },
  { cause: "a blocked process", stepMs: 40_000, wasBlocked: true, news: ["a kept", "b kept"] },
])("a worker whose lease has expired through $cause reports $news", ({ stepMs, wasBlocked, news }) => {
  const { answer, pass } = scriptedWorker(() => 0, ignore);
  answer(["a", "b"]);
  pass(40_000, stepMs);
  expect([answer([], { term: 7 }), answer()]).toMatchObject([{ wasBlocked }, { news }]);
});

test.each([[[]], [["a"]]])("a claim with a late answer starts only when it is kept, beside the jobs %j", (running) => {
  const { answer, clock, line, loop, mayStart } = scriptedWorker(() => 0);
  line.hasWaiting = false;
  answer([], { hasWaiting: false });
  const claim = loop.claim();
  clock.nowMs = 40_000;
  loop.ask();
  answer(running, { hasWaiting: false });
  claim.answered({ task: { id: "z", hold: 1, data: "", attempt: 1 }, term: 7 });
  for (let count = running.length; count < 2; count++) {
    expect(mayStart("z")).toBeUndefined();
    answer([], { hasWaiting: false });
  }
  expect(mayStart("z")).toBe(true);
});

test("a worker that must leave room for a suspect asks again only after a while", () => {
  const { answer, pass } = scriptedWorker(() => 0);
  answer(["a"], { isLimited: true });
  expect(answer()).toBeUndefined();
  pass(500, 250);
  expect(answer()).toMatchObject({ wanted: 1 });
});

test("a worker does not take many short blocks of its process for an outage", () => {
  const errors: unknown[] = [];
  const { answer, pass } = scriptedWorker(
    () => 0,
    (error) => void errors.push(error),
  );
  answer(["a", "b"]);
  pass(40_000, 4000);
  expect(errors).toEqual([]);
  pass(24_000, 250);
  expect(errors).toMatchObject([{ id: "a" }, { id: "b" }]);
});
