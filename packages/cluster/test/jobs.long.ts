import { InvalidInput, JobLost, QueueFull, Session, SessionExpired, type Job, type Queue } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Stream from "effect/Stream";
import { afterAll, describe, expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { queueOf, scheduleOf } from "../src/effect.ts";
import { Cluster } from "../src/index.ts";

const cluster = await Cluster.start({ placement: "cluster" });
afterAll(() => cluster.close());

const none = { waiting: 0, delayed: 0, active: 0, dead: 0 };
const hourMs = 3_600_000;
const ignore = (): void => undefined;
const hasCounts = (queue: Pick<Queue<unknown>, "counts">, counts: Partial<typeof none>): Promise<void> =>
  expect.poll(() => queue.counts()).toEqual({ ...none, ...counts });

async function listed<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

describe("a queue", () => {
  test("gives its jobs in order to a worker that was waiting, with their data unchanged", async () => {
    const queue = cluster.queue<unknown>("order");
    const seen: unknown[] = [];
    const errors: unknown[] = [];
    await using _ = queue.work(({ data }) => seen.push(data), { onError: (error) => errors.push(error) });
    const jobs = [1, "zwölf", undefined, new Map([[new Date(5), Uint8Array.of(0, 200)]]), { big: 2n ** 70n }];
    await Promise.all(jobs.map((data) => queue.add(data)));
    await hasCounts(queue, {});
    expect([seen, errors]).toEqual([jobs, []]);
  });

  test("runs as many jobs at once as the concurrency allows, and a closing worker finishes them", async () => {
    const queue = cluster.queue<number>("concurrency");
    await Promise.all([1, 2, 3, 4, 5].map((data) => queue.add(data)));
    const gate = Promise.withResolvers<void>();
    const started: number[] = [];
    const worker = queue.work(({ data }) => (started.push(data), gate.promise), { concurrency: 3 });
    await expect.poll(() => started).toEqual([1, 2, 3]);
    await hasCounts(queue, { active: 3, waiting: 2 });
    const closed = worker.close();
    gate.resolve();
    await closed;
    expect(await queue.counts()).toEqual({ ...none, waiting: 2 });
    expect(started).toHaveLength(3);
  });

  test("does not start a job before its delay, and can remove it", async () => {
    const queue = cluster.queue<string>("delays");
    const started = new Map<string, number>();
    await using _ = queue.work(({ data }) => started.set(data, Date.now()));
    const before = Date.now();
    const { id } = await queue.add("late", { delayMs: hourMs });
    await queue.add("soon", { delayMs: 100 });
    await hasCounts(queue, { delayed: 1 });
    expect([...started.keys()]).toEqual(["soon"]);
    expect(started.get("soon")).toBeGreaterThanOrEqual(before + 100);
    expect([await queue.remove(id), await queue.remove(id)]).toEqual([true, false]);
  });

  test.each([
    ["an Effect", () => Effect.sync(ignore)],
    ["a generator", async function* () {}],
  ])("does not complete a job whose handler returns %s, which has not run", async (what, handler) => {
    const queue = cluster.queue<number>(what, { attempts: 1 });
    await using _ = queue.work(handler, { onError: ignore });
    await queue.add(1);
    await hasCounts(queue, { dead: 1 });
    expect(await listed(queue.deadLetters())).toMatchObject([{ error: expect.stringContaining(`returned ${what}`) }]);
  });

  test("completes a job whose handler has run an Effect, and returns its Exit", async () => {
    const queue = cluster.queue<number>("exit", { attempts: 1 });
    await using _ = queue.work(() => Effect.runPromiseExit(Effect.void));
    await queue.add(1);
    await hasCounts(queue, {});
  });

  test("waits for a schema that answers with a thenable", async () => {
    const validate = () => ({ then: (done: (result: unknown) => void) => done({ issues: [{ message: "no" }] }) });
    const queue = cluster.queue("thenable", { schema: { "~standard": { validate } } as never });
    await expect(queue.add(1)).rejects.toThrow(InvalidInput);
  });

  test("repeats a failed job, keeps it as a dead letter, and runs it again on request", async () => {
    const queue = cluster.queue<string>("failures", { attempts: 2, backoffMs: 1 });
    const attempts: number[] = [];
    const failed: unknown[] = [];
    const handler = ({ attempt }: Job<string>): void => {
      if (attempts.push(attempt) <= 2) throw new RangeError("no luck");
    };
    await using _ = queue.work(handler, { onError: (_error, job) => failed.push(job?.id) });
    await queue.add("data", { id: "a" });
    await hasCounts(queue, { dead: 1 });
    const letter = { id: "a", data: "data", attempts: 2, error: "RangeError: no luck" };
    expect(await listed(queue.deadLetters())).toEqual([letter]);
    expect([await queue.retry("a"), await queue.retry("a")]).toEqual([true, false]);
    await hasCounts(queue, {});
    expect({ attempts, failed }).toEqual({ attempts: [1, 2, 1], failed: ["a", "a"] });
  });

  test("lists more dead letters than fit into one answer, while they are removed", async () => {
    const queue = cluster.queue<number>("dead", { attempts: 1 });
    const numbers = Array.from({ length: 1200 }, (_, index) => index);
    await Promise.all(numbers.map((data) => queue.add(data)));
    await using _ = queue.work(() => Promise.reject(new Error("€".repeat(600))), {
      concurrency: 2000,
      onError: ignore,
    });
    await hasCounts(queue, { dead: numbers.length });
    const stopping = new AbortController();
    const stopped = queue.deadLetters({ signal: stopping.signal });
    await stopped.next();
    stopping.abort();
    await expect(stopped.next()).rejects.toThrow("cancelled");
    const seen: number[] = [];
    const removals: Promise<boolean>[] = [];
    for await (const { id, data } of queue.deadLetters()) {
      seen.push(data);
      removals.push(queue.remove(id));
    }
    await Promise.all(removals);
    expect([seen, await queue.counts()]).toEqual([numbers, none]);
  });

  test("lists each dead letter once, although the retried ones fail again meanwhile", async () => {
    const queue = cluster.queue<number>("retried", { attempts: 1 });
    const numbers = Array.from({ length: 1200 }, (_, index) => index);
    await Promise.all(numbers.map((data) => queue.add(data)));
    // This error cannot even be turned into a text.
    const error = Object.assign(new Error(), { message: Object.create(null) });
    await using _ = queue.work(() => Promise.reject(error), { concurrency: 2000, onError: ignore });
    await hasCounts(queue, { dead: numbers.length });
    const seen: number[] = [];
    for await (const { id, data } of queue.deadLetters()) {
      seen.push(data);
      if (seen.length > 1) continue;
      await queue.retry(id);
      await hasCounts(queue, { dead: numbers.length });
    }
    expect(seen).toEqual(numbers);
  });

  test("reports many failures at once, even with the longest ids and errors", async () => {
    const queue = cluster.queue<number>("long", { attempts: 1 });
    // Half a surrogate pair takes the most bytes.
    const idOf = (index: number): string => String(index).padEnd(200, "\ud800");
    await Promise.all(Array.from({ length: 500 }, (_, index) => queue.add(index, { id: idOf(index) })));
    await using _ = queue.work(() => Promise.reject("\ud800".repeat(500)), { concurrency: 500, onError: ignore });
    await hasCounts(queue, { dead: 500 });
  });

  test("refuses an id while its job is in the queue, and for keepIdMs after it is completed", async () => {
    const queue = cluster.queue<number>("ids");
    expect(await queue.add(1, { id: "kept" })).toEqual({ id: "kept", isDuplicate: false });
    expect(await queue.add(2, { id: "kept" })).toEqual({ id: "kept", isDuplicate: true });
    await queue.add(3, { id: "short", keepIdMs: 1 });
    const seen: number[] = [];
    await using _ = queue.work(({ data }) => seen.push(data));
    await expect.poll(() => queue.add(4, { id: "short" })).toMatchObject({ isDuplicate: false });
    expect(await queue.add(5, { id: "kept" })).toMatchObject({ isDuplicate: true });
    await expect.poll(() => seen).toEqual([1, 3, 4]);
  });

  test("counts the completion of a worker that was blocked for longer than its timeout", async () => {
    const queue = cluster.queue<string>("blocked", { attempts: 1 });
    const block = vi.fn((): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 550));
    const onError = vi.fn();
    await using _ = queue.work(block, { visibilityTimeoutMs: 500, onError });
    await queue.add("data");
    await hasCounts(queue, {});
    expect([block.mock.calls.length, onError.mock.calls]).toEqual([1, []]);
  });

  test("fires the signal of a job that outlasts the deadline of close, and gives the job back", async () => {
    const queue = cluster.queue<string>("closing", { backoffMs: 0 });
    const started = Promise.withResolvers<AbortSignal>();
    const worker = queue.work(({ signal }) => new Promise(() => started.resolve(signal)), { onError: ignore });
    await queue.add("data");
    const signal = await started.promise;
    await worker.close({ deadlineMs: 0 });
    expect(signal.reason).toBeInstanceOf(JobLost);
    expect(await queue.counts()).toEqual({ ...none, waiting: 1 });
  });

  test("checks data with its schema, and gives handlers the output", async () => {
    const queue = cluster.queue("schema", {
      schema: z
        .string()
        .min(2)
        .transform((text) => text.length),
    });
    expectTypeOf(queue).toEqualTypeOf<Queue<number, string>>();
    await expect(queue.add("x")).rejects.toBeInstanceOf(InvalidInput);
    await queue.add("four");
    const seen = Promise.withResolvers<number>();
    await using _ = queue.work(({ data }) => seen.resolve(data));
    expect(await seen.promise).toBe(4);
  });

  test("does not start a job that was lost while its schema checked it", async () => {
    await cluster.queue("slow schema").add("data");
    const checking = Promise.withResolvers<void>();
    const checked = Promise.withResolvers<{ value: string }>();
    const validate = () => (checking.resolve(), checked.promise);
    const queue = cluster.queue("slow schema", { schema: { "~standard": { validate } } as never });
    const handler = vi.fn<() => void>();
    const worker = queue.work(handler, { onError: ignore });
    await checking.promise;
    await worker.close({ deadlineMs: 0 });
    checked.resolve({ value: "data" });
    expect(await queue.counts()).toMatchObject({ active: 0 });
    expect(handler).not.toHaveBeenCalled();
  });

  test("names the limit or option that a call violates", async () => {
    const queue = cluster.queue<string>("limits", { maxJobs: 1, maxBytes: 100 });
    await expect(queue.add("x".repeat(100))).rejects.toThrow("100 bytes (maxBytes)");
    await queue.add("one");
    await expect(queue.add("two")).rejects.toBeInstanceOf(QueueFull);
    await expect(queue.add("x".repeat(2 ** 19))).rejects.toThrow("may have 524288 bytes");
    await expect(queue.add("x", Object({ delay: 5 }))).rejects.toThrow("did you mean delayMs?");
    await expect(queue.add("x", { attempts: 0 })).rejects.toThrow("attempts: expected a whole number from 1");
    await expect(queue.add("x", Object({ id: 5 }))).rejects.toThrow("id: expected a string");
    expect(() => queue.work(ignore, { concurrency: 0 })).toThrow("concurrency: expected");
    expect(() => cluster.queue("")).toThrow("queue: expected 1 to 200 characters");
  });
});

describe("a schedule", () => {
  test("starts each run on one of its instances, and continues after a handler has failed", async () => {
    const times: number[] = [];
    const errors: unknown[] = [];
    const options = { everyMs: 50, onError: (error: unknown) => errors.push(error) };
    const join = () =>
      cluster.schedule("often", options, ({ scheduledAt }) => {
        if (times.push(scheduledAt.getTime()) === 1) throw new Error("the first fails");
      });
    const instances = await Promise.all([join(), join(), join()]);
    await expect.poll(() => times.length).toBeGreaterThanOrEqual(3);
    await instances[0].remove();
    await Promise.all(instances.map((each) => each.close()));
    expect(times).toEqual([...new Set(times)].filter((time) => time % 50 === 0));
    expect(errors).toHaveLength(1);
  });

  test("follows the rule that was given last, on all instances", async () => {
    const ran = Promise.withResolvers<Date>();
    await using _ = await cluster.schedule("changed", { cron: "0 0 29 2 *" }, (run) => ran.resolve(run.scheduledAt));
    await (await cluster.schedule("changed", { cron: "* * * * * *" }, (run) => ran.resolve(run.scheduledAt))).close();
    expect((await ran.promise).getMilliseconds()).toBe(0);
  });

  test.each([
    [{}, "either cron or everyMs"],
    [{ cron: "* * * * *", everyMs: 5 }, "either cron or everyMs"],
    [{ cron: "61 * * * *" }, "cron: expected an expression"],
    [{ cron: "2030-01-01T00:00:00" }, "cron: expected an expression"],
    [{ cron: "0 0 30 2 *" }, "no date matches"],
    [{ cron: "@daily", timeZone: "Mars/Olympus" }, "timeZone: expected a name"],
    [{ cron: "@daily", timezone: "UTC" }, "did you mean timeZone?"],
    [{ everyMs: 0.5 }, "everyMs: expected a whole number"],
  ])("refuses %j", async (options, message) => {
    await expect(cluster.schedule("refused", Object(options), ignore)).rejects.toThrow(message);
  });
});

test("queues and schedules work with Effect", async () => {
  const queue = queueOf<number>(cluster, "effects", { attempts: 1, maxJobs: 1 });
  const program = Effect.gen(function* () {
    yield* queue.work(({ data }) => Effect.fail(new Error(`job ${data}`)), { onError: ignore });
    yield* scheduleOf(cluster, "effects", { everyMs: 10 }, () => queue.add(7, { id: "once" }));
    yield* Effect.promise(() => hasCounts(cluster.queue("effects"), { dead: 1 }));
    return [yield* Stream.runCollect(queue.deadLetters()), (yield* Effect.flip(queue.add(8))).name];
  });
  const letter = { id: "once", data: 7, attempts: 1, error: "Error: job 7" };
  expect(await Effect.runPromise(Effect.scoped(program))).toEqual([[letter], "QueueFull"]);
});

test("a scope waits for the finalizers of a handler that has lost its job", async () => {
  await using own = await Cluster.start({ nodes: 1, placement: "cluster" });
  const queue = queueOf<number>(own, "finalizers");
  const started = Promise.withResolvers<void>();
  const ended = [] as string[];
  const closed = started.promise.then(() => own.close());
  // The finalizer ends a round trip after the program has begun to close its scope.
  const finalizer = Effect.promise(() => closed.then(() => cluster.queue("effects").counts()));
  const handle = () =>
    Effect.sync(started.resolve).pipe(
      Effect.andThen(Effect.never),
      Effect.onInterrupt(() => Effect.map(finalizer, () => ended.push("handler"))),
    );
  const program = Effect.gen(function* () {
    yield* Effect.addFinalizer(() => Effect.sync(() => ended.push("resource")));
    yield* queue.add(1);
    yield* queue.work(handle, { onError: ignore });
    yield* Effect.promise(() => closed);
  });
  await Effect.runPromise(Effect.scoped(program));
  expect(ended).toEqual(["handler", "resource"]);
});

test("a job goes on if the session of its worker has expired when it extends its lease", async () => {
  await using own = await Cluster.start({ nodes: 1, placement: "cluster" });
  const queue = own.queue<number>("long", { attempts: 1 });
  await queue.add(1);
  const started = Promise.withResolvers<AbortSignal>();
  const reported = Promise.withResolvers<unknown>();
  const handle = ({ signal }: Job<number>) => (started.resolve(signal), reported.promise);
  await using _ = queue.work(handle, { concurrency: 2, visibilityTimeoutMs: 6000, onError: reported.resolve });
  const signal = await started.promise;
  const commands = vi.spyOn(Session.prototype, "submitCommand");
  onTestFinished(() => commands.mockRestore());
  commands.mockImplementationOnce((_encode, _decode, _resolve, reject) => reject(new SessionExpired()));
  expect(await reported.promise).toBeInstanceOf(SessionExpired);
  await hasCounts(queue, {});
  expect(signal.reason).not.toBeInstanceOf(JobLost);
});

test("a worker that holds no job lets a lease expire that covers one, as after a restore", async () => {
  await using own = await Cluster.start({ placement: "cluster" });
  const queue = own.queue<number>("restored", { backoffMs: 0 });
  await queue.add(1);
  // The worker does not learn of the job that the cluster gives it first.
  const { submitCommand } = Session.prototype;
  const commands = vi.spyOn(Session.prototype, "submitCommand");
  onTestFinished(() => commands.mockRestore());
  commands.mockImplementationOnce(function (this: Session, encode, decode, resolve, ...rest) {
    const withoutJobs = (outcome: unknown): void => {
      Object(outcome).answer.tasks = [];
      resolve(outcome);
    };
    submitCommand.call(this, encode, decode, withoutJobs, ...rest);
  });
  const started = Promise.withResolvers<number>();
  await using _ = queue.work(({ attempt }) => started.resolve(attempt), { visibilityTimeoutMs: 1500 });
  expect(await started.promise).toBe(1);
});
