/** Queues and schedules of three nodes on the network, while nodes and workers fail. */
import { JobLost, type Queue } from "@synod/client";
import { newClusterName } from "@synod/cluster/internal";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { patient, soon } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

const world = await newThreeNodes({ cluster: newClusterName() });
const running = [...(await startAll(world))];
const instances = await Promise.all([world.connect(), world.connect(), world.connect()]);
const [cluster] = instances;
afterAll(async () => {
  await Promise.all(instances.map((each) => each.close()));
  await world[Symbol.asyncDispose]();
});

const stop = async (node: number): Promise<void> => running[node - 1]?.close();
const start = async (node: number): Promise<void> => void (running[node - 1] = await world.start(node));
const leader = (): Promise<number> => vi.waitUntil(async () => (await cluster.status()).leader, soon);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const none = { waiting: 0, delayed: 0, active: 0, dead: 0 };
const isEmpty = (queue: Pick<Queue<unknown>, "counts">): Promise<void> =>
  expect.poll(() => queue.counts(patient), soon).toEqual(none);
const ignore = (): void => undefined;

test("the jobs of a thousand callers each run once, and no scheduled run starts twice, while leaders fail", async () => {
  const done: number[] = [];
  const times: number[] = [];
  const schedule = { everyMs: 100, ...patient };
  const working = { concurrency: 20, visibilityTimeoutMs: 600_000 };
  const workers = instances.map((each) => each.queue<number>("many").work(({ data }) => done.push(data), working));
  const schedules = await Promise.all(
    instances.map((each) => each.schedule("often", schedule, ({ scheduledAt }) => times.push(scheduledAt.getTime()))),
  );
  const queue = cluster.queue<number>("many");
  let added = 0;
  for (let failures = 0; failures < 2; failures++) {
    const failing = await leader();
    const before = done.length;
    const callers = upTo(1000).map(async () => {
      for (let left = 3; left > 0; left--) await queue.add(++added, patient);
    });
    await vi.waitUntil(() => done.length > before, { ...soon, interval: 1 });
    await stop(failing);
    await Promise.all(callers);
    const runs = times.length;
    await vi.waitUntil(() => times.length > runs + 1, soon);
    await start(failing);
  }
  await isEmpty(queue);
  await Promise.all([...workers, ...schedules].map((each) => each.close()));
  expect(done.toSorted((one, other) => one - other)).toEqual(upTo(6000));
  expect(new Set(times).size).toBe(times.length);
});

test("a worker keeps its jobs beyond the timeout, and another one gets them after it is killed", async () => {
  const queue = cluster.queue<number>("killed", { backoffMs: 0 });
  await Promise.all(upTo(3).map((data) => queue.add(data, patient)));
  const program = join(import.meta.dirname, "stuck-worker.ts");
  const stuck = spawn(process.execPath, ["--conditions=@synod/source", program, queue.name, ...world.endpoints]);
  onTestFinished(() => void stuck.kill("SIGKILL"));
  await expect.poll(() => queue.counts(patient), soon).toMatchObject({ active: 3 });
  const done: string[] = [];
  await using _ = queue.work(({ data, attempt }) => done.push(`job ${data} in attempt ${attempt}`));
  await queue.add(4, { delayMs: 4000, ...patient });
  await expect.poll(() => done, soon).toEqual(["job 4 in attempt 1"]);
  stuck.kill("SIGKILL");
  await isEmpty(queue);
  expect(done.slice(1)).toEqual(upTo(3).map((data) => `job ${data} in attempt 1`));
});

test("without a majority a worker is told that its job is lost, and runs it again afterwards", async () => {
  const queue = cluster.queue<string>("majority", { backoffMs: 0 });
  const signals: AbortSignal[] = [];
  await using _ = queue.work(
    ({ signal }) => signals.push(signal) > 1 || new Promise((resolve) => signal.addEventListener("abort", resolve)),
    { visibilityTimeoutMs: 2000, onError: ignore },
  );
  await queue.add("data", patient);
  await vi.waitUntil(() => signals.length > 0, soon);
  await Promise.all([stop(1), stop(2)]);
  await expect.poll(() => signals[0]?.reason, soon).toBeInstanceOf(JobLost);
  await Promise.all([start(1), start(2)]);
  await isEmpty(queue);
  expect(signals).toHaveLength(2);
});

test("the largest jobs, a delay, an id and a missed run survive a restart of all nodes", async () => {
  const queue = cluster.queue<Uint8Array>("restart");
  // These bytes take the most room in a command.
  const largest = new Uint8Array(512 * 1024 - 5).fill(255);
  await expect(queue.add(new Uint8Array(largest.length + 1))).rejects.toThrow("may have 524288 bytes");
  await Promise.all(upTo(12).map((number) => queue.add(largest, { id: `${number}`, delayMs: 500, ...patient })));
  const rule = { everyMs: 200, ...patient };
  const ran = Promise.withResolvers<unknown>();
  const first = await cluster.schedule("missed", rule, ran.resolve);
  await ran.promise;
  await first.close();
  await Promise.all(upTo(3).map(stop));
  await Promise.all(upTo(3).map(start));
  expect(await queue.add(largest, { id: "1", ...patient })).toMatchObject({ isDuplicate: true });
  const intact: boolean[] = [];
  await using _ = queue.work(({ data }) => intact.push(Buffer.compare(data, largest) === 0), { concurrency: 12 });
  await isEmpty(queue);
  expect(intact).toEqual(upTo(12).map(() => true));
  const times: number[] = [];
  const returnedAt: number = Date.now();
  await using __ = await cluster.schedule("missed", rule, ({ scheduledAt }) => times.push(scheduledAt.getTime()));
  await vi.waitUntil(() => times.length >= 2, soon);
  expect(times.filter((time) => time < returnedAt)).toHaveLength(1);
});

test("a worker and a schedule end with their cluster", async () => {
  const other = await world.connect();
  const job = Promise.withResolvers<AbortSignal>();
  const run = Promise.withResolvers<AbortSignal>();
  const queue = other.queue<string>("closed");
  const worker = queue.work(({ signal }) => new Promise(() => job.resolve(signal)), { onError: ignore });
  const rule = { everyMs: 10, ...patient };
  const schedule = await other.schedule("closed", rule, ({ signal }) => new Promise(() => run.resolve(signal)));
  await queue.add("data", patient);
  const signals = await Promise.all([job.promise, run.promise]);
  await other.close();
  await vi.waitUntil(() => signals.every(({ aborted }) => aborted), soon);
  await Promise.all([worker.close(), schedule.close()]);
});
