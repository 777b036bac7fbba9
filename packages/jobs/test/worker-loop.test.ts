import { run, rethrow, type Link, JobLost, SessionExpired } from "@synod/calls/internal";
import { readCallName } from "@synod/machines/internal";
import { readValue as readPlainData } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { WorkerLoop } from "../src/worker/worker-loop.ts";

/** A worker whose queue always has waiting jobs. The test answers its reports, and ends its jobs. */
function scriptedWorker(generation: () => number, onError = (error: unknown): void => expect.fail(String(error))) {
  const sent: {
    readonly report: unknown;
    readonly resolve: (outcome: never) => void;
    readonly reject: (failure: unknown) => void;
  }[] = [];
  const ends = new Map<string, () => void>();
  const checks = new Map<string, () => boolean>();
  const clock = { nowMs: 0 };
  let tick = (): void => undefined;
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
      submitQuery: (_encode, _decode, resolve) => resolve({ answer: true } as never),
    },
    time: { now: () => clock.nowMs, every: (_ms, run) => ((tick = run), () => undefined) },
    isClosed: () => false,
    soon: (run) => run(),
    generation,
  };
  const loop = new WorkerLoop(link, {
    ...{ queue: "mails", concurrency: 2, visibilityTimeoutMs: 30_000, onError },
    start: ({ id }, _lost, ended, mayStart) => void (ends.set(id, ended), checks.set(id, mayStart)),
  });
  return {
    loop,
    clock,
    pass(ms: number, stepMs: number): void {
      for (let left = ms; left > 0; left -= stepMs) {
        clock.nowMs += stepMs;
        tick();
      }
    },
    answerWith: (answer: object) =>
      sent.shift()?.resolve({ answer: { jobs: [], hasWaiting: true, ...answer } } as never),
    mayStart: (id: string) => checks.get(id)?.(),
    fail: (failure: unknown) => sent.shift()?.reject(failure),
    end: (id: string) => ends.get(id)?.(),
    /** Returns the report that it answers. */
    answer(lease: number, ...ids: readonly string[]): unknown {
      const { report, resolve } = sent.shift() ?? {};
      const jobs = ids.map((id) => ({ id, data: "", attempt: 1 }));
      resolve?.({ answer: { isLost: false, lease, jobs, hasWaiting: true } } as never);
      return report;
    },
  };
}

test("after a restore, a busy worker takes jobs only under a new lease, and keeps to its concurrency", () => {
  let generation = 0;
  const { answer, end } = scriptedWorker(() => generation);
  expect(answer(7, "a", "b")).toMatchObject({ lease: 0, wanted: 2 });
  end("a");
  expect(answer(7, "c")).toMatchObject({ lease: 7, completed: ["a"], wanted: 1 });
  // In the restored state, the lease still covers the job a.
  generation = 1;
  end("b");
  expect(answer(8, "d")).toMatchObject({ lease: 0, wanted: 1 });
  expect(answer(7)).toMatchObject({ lease: 7, completed: ["b"], wanted: 0 });
  end("c");
  expect(answer(7)).toMatchObject({ lease: 7, completed: ["c"], wanted: 0 });
  expect(answer(8, "e")).toMatchObject({ lease: 8, wanted: 1 });
  expect(answer(0)).toBeUndefined();
});

test("after a restore, close waits for the jobs of both leases", () => {
  let generation = 0;
  const { answer, end, loop } = scriptedWorker(() => generation);
  answer(7, "a", "b");
  generation = 1;
  end("a");
  answer(8, "c");
  answer(7);
  const closed = vi.fn();
  run(loop.close(30_000), closed, rethrow);
  end("b");
  answer(0);
  expect(closed).not.toHaveBeenCalled();
  end("c");
  expect(answer(0)).toMatchObject({ lease: 8, completed: ["c"], wanted: 0 });
  expect(closed).toHaveBeenCalled();
});

test.each([
  { generationAfter: 1, lostJobs: 0 },
  { generationAfter: 0, lostJobs: 2 },
])("a report fails with its session, in generation $generationAfter", ({ generationAfter, lostJobs }) => {
  let generation = 0;
  const errors: unknown[] = [];
  const { answer, end, fail } = scriptedWorker(
    () => generation,
    (error) => void errors.push(error),
  );
  answer(7, "a", "b");
  end("a");
  generation = generationAfter;
  fail(new SessionExpired());
  expect(errors.filter((error) => error instanceof JobLost)).toHaveLength(lostJobs);
});

test("a job does not start if an earlier handler has blocked the worker beyond the visibility timeout", () => {
  const errors: unknown[] = [];
  const { answer, clock, end, mayStart } = scriptedWorker(
    () => 0,
    (error) => void errors.push(error),
  );
  answer(7, "a", "b");
  clock.nowMs = 29_999;
  expect(mayStart("a")).toBe(true);
  clock.nowMs = 30_000;
  expect([mayStart("b"), mayStart("b")]).toEqual([false, false]);
  expect(errors).toMatchObject([{ _tag: "JobLost", id: "b" }]);
  for (const id of ["a", "b"]) end(id);
  expect([answer(7), answer(0)]).toMatchObject([{ failed: [], released: ["b"] }, { completed: ["a"] }]);
});

const ignore = (): void => undefined;

test("a worker that closes without a deadline gives its running jobs back at once", () => {
  const { answer, loop } = scriptedWorker(() => 0, ignore);
  answer(7, "a", "b");
  run(loop.close(0), ignore, rethrow);
  const reports = [answer(7), answer(0)].map((report) => Object(report));
  expect(reports.flatMap(({ released = [] }) => released)).toEqual(["a", "b"]);
});

test.each([
  { cause: "an outage", stepMs: 250, cleared: ["a", "b"] },
  { cause: "a blocked process", stepMs: 40_000, cleared: [] },
])("a worker whose lease has expired through $cause clears the jobs $cleared", ({ stepMs, cleared }) => {
  const { answer, answerWith, end, pass } = scriptedWorker(() => 0, ignore);
  answer(7, "a", "b");
  pass(40_000, stepMs);
  answerWith({ isLost: true, lease: 0 });
  end("a");
  expect(answer(0)).toMatchObject({ lease: 0, cleared });
});

test("a worker that must leave room for a suspect asks again only after a while", () => {
  const { answer, answerWith, pass } = scriptedWorker(() => 0);
  answerWith({ lease: 7, jobs: [{ id: "a" }], isLimited: true });
  expect(answer(7)).toBeUndefined();
  pass(500, 250);
  expect(answer(7)).toMatchObject({ wanted: 1 });
});
