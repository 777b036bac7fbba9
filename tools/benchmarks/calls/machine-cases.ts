/** The calls that run on machines: subscriptions, jobs, schedules and workflows. */
import { effectsOf, queueOf, scheduleOf, workflowEngineLayer } from "@synod/client/effect";
import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import * as ManagedRuntime from "effect/ManagedRuntime";
import * as Stream from "effect/Stream";
import { Activity, DurableClock, Workflow, type WorkflowEngine } from "effect/workflow";
import * as Schema from "effect/Schema";
import { EventEmitter, once } from "node:events";
import type { Case } from "./case.ts";
import type { Synod } from "./contenders.ts";
import { counters } from "./counters.ts";
import { drain, repeat, times, together, type Cost, type Meter } from "./meter.ts";

const { runPromise } = Effect;
const mail = { to: "ada@example.com", subject: "Your order has been shipped", order: 12_345 };
const steps = ["one", "two", "three"];
/** Such a schedule is due again at once. */
const always = { everyMs: 1 };

const fill = ({ cluster }: Synod, n: number, name: string) => together(n, () => cluster.queue(name).add(mail));

export const machineCases: readonly Case[] = [
  {
    title: "a change for one of n different subscriptions",
    sizes: [10, 1000],
    library(synod, n) {
      const { count } = synod.cluster.clientOf(counters);
      return subscribed(
        synod,
        times(n, (id) => count.subscribe(id)),
      );
    },
    effect(synod, n) {
      const { count } = effectsOf(synod.cluster, counters);
      return subscribed(
        synod,
        times(n, (id) => Stream.toAsyncIterable(count.subscribe(id))),
      );
    },
  },
  {
    title: "a job that is added, n callers",
    sizes: [1, 10, 100],
    library({ meter, cluster }, n, name) {
      const queue = cluster.queue(name);
      return meter.load(n, () => queue.add(mail));
    },
    effect({ meter, cluster }, n, name) {
      const queue = queueOf(cluster, name);
      return meter.load(n, () => runPromise(queue.add(mail)));
    },
    bullMq({ meter, queue: queueNamed }, n, name) {
      const queue = queueNamed(name);
      return meter.load(n, () => queue.add("mail", mail)).finally(() => queue.close());
    },
  },
  {
    title: "a job that is completed, concurrency n",
    sizes: [1, 10, 100],
    library({ meter, cluster }, concurrency, name) {
      const queue = cluster.queue(name);
      return completed(
        meter,
        concurrency,
        () => queue.add(mail),
        async (ended, all) => {
          await using _ = queue.work(async () => ended(), { concurrency });
          await all;
        },
      );
    },
    effect({ meter, cluster }, concurrency, name) {
      const queue = queueOf(cluster, name);
      return completed(
        meter,
        concurrency,
        () => runPromise(queue.add(mail)),
        (ended, all) =>
          runPromise(
            Effect.scoped(
              Effect.andThen(
                queue.work(() => Effect.sync(ended), { concurrency }),
                Effect.promise(() => all),
              ),
            ),
          ),
      );
    },
    async bullMq({ meter, queue: queueNamed, worker: workerOf }, concurrency, name) {
      const queue = queueNamed(name);
      const closing = [] as Promise<void>[];
      const cost = await completed(
        meter,
        concurrency,
        // The worker of the round before would take some of these jobs.
        () => Promise.all(closing).then(() => queue.add("mail", mail)),
        async (ended, all) => {
          const worker = workerOf(name, concurrency).on("completed", ended);
          await all;
          // Closing takes BullMQ a while, which must not count.
          closing.push(worker.close());
        },
      );
      return Promise.all([queue.close(), ...closing]).then(() => cost);
    },
  },
  {
    title: "a job in a list of n",
    sizes: [100, 10_000],
    async library(synod, n, name) {
      await fill(synod, n, name);
      return synod.meter.load(1, () => drain(synod.cluster.queue(name).list({ state: "waiting" })), n);
    },
    async effect(synod, n, name) {
      await fill(synod, n, name);
      const jobs = queueOf(synod.cluster, name).list({ state: "waiting" });
      return synod.meter.load(1, () => runPromise(Stream.runDrain(jobs)), n);
    },
    command: (synod, n, name) =>
      fill(synod, n, name).then(() => synod.command(n, ["jobs", "list", name, `--limit=${n}`])),
    async bullMq({ meter, queue: queueNamed }, n, name) {
      const queue = queueNamed(name);
      await queue.addBulk(times(n, () => ({ name: "mail", data: mail })));
      return meter.load(1, () => queue.getWaiting(), n).finally(() => queue.close());
    },
  },
  {
    title: "a run of one of n schedules",
    sizes: [1, 100],
    async library({ meter, cluster }, n, name) {
      const runs = new EventEmitter().setMaxListeners(n);
      const all = await together(n, (each) => cluster.schedule(name + each, always, () => runs.emit(`${each}`)));
      return meter.load(n, (each) => once(runs, `${each}`)).finally(() => Promise.all(all.map((each) => each.close())));
    },
    effect({ meter, cluster }, n, name) {
      const runs = new EventEmitter().setMaxListeners(n);
      const all = times(n, (each) =>
        scheduleOf(cluster, name + each, always, () => Effect.sync(() => runs.emit(`${each}`))),
      );
      const measured = Effect.promise(() => meter.load(n, (each) => once(runs, `${each}`)));
      return runPromise(Effect.scoped(Effect.andThen(Effect.all(all, { concurrency: n }), measured)));
    },
  },
  {
    title: "a run of a workflow of 3 steps, n callers",
    sizes: [1, 100],
    async library({ meter, cluster }, n, name) {
      await using workflow = cluster.workflow(name, async (run) => {
        for (const step of steps) await run.step(step, async () => undefined);
      });
      return await meter.load(n, async () => (await workflow.start()).result());
    },
    effect: (synod, n, name) =>
      executed(
        synod,
        name,
        n,
        1,
        Effect.forEach(steps, (step) => Activity.make({ name: step, execute: Effect.void })),
      ),
  },
  {
    title: "a sleep of 1 ms in a run with n",
    sizes: [2, 200],
    async library({ meter, cluster }, n, name) {
      await using workflow = cluster.workflow(name, async (run) => {
        for (let left = n; left > 0; left--) await run.sleep(1);
      });
      return await meter.load(1, async () => (await workflow.start()).result(), n);
    },
    effect(synod, n, name) {
      const sleeps = times(n, (each) => DurableClock.sleep({ name: `${each}`, duration: 1, inMemoryThreshold: 0 }));
      return executed(synod, name, 1, n, Effect.all(sleeps));
    },
  },
];

async function subscribed({ meter, cluster }: Synod, subscriptions: readonly AsyncIterable<unknown>[]): Promise<Cost> {
  const readers = subscriptions.map((each) => each[Symbol.asyncIterator]());
  const { raise } = cluster.clientOf(counters);
  await Promise.all(readers.map((reader) => reader.next()));
  const news = readers.map((reader) => reader.next());
  let changes = 0;
  const cost = await meter.load(1, async () => {
    const id = changes++ % readers.length;
    await Promise.all([raise(id), news[id]]);
    void news.splice(id, 1, ...readers.slice(id, id + 1).map((reader) => reader.next()));
  });
  await together(readers.length, (id) => Promise.all([raise(id), news[id]]).then(() => readers[id]?.return?.()));
  return cost;
}

/** @param work starts a worker that calls `ended` for each job, and returns when `all` are confirmed */
async function completed(
  meter: Meter,
  callers: number,
  add: () => Promise<unknown>,
  work: (ended: () => void, all: Promise<void>) => Promise<void>,
): Promise<Cost> {
  const round = async (): Promise<Cost> => {
    const jobs = await repeat(callers, add);
    const all = Promise.withResolvers<void>();
    let left = jobs;
    return meter.once(() => work(() => void (--left === 0 && all.resolve()), all.promise).then(() => jobs));
  };
  return round().then(round);
}

async function executed(
  { meter, cluster }: Synod,
  name: string,
  callers: number,
  itemsPerRun: number,
  body: Effect.Effect<unknown, never, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance>,
): Promise<Cost> {
  const workflow = Workflow.make(name, { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id });
  const runtime = ManagedRuntime.make(
    Layer.provideMerge(
      workflow.toLayer(() => Effect.asVoid(body)),
      workflowEngineLayer(cluster),
    ),
  );
  let runs = 0;
  const execute = () => runtime.runPromise(workflow.execute({ id: String(runs++) }));
  return meter.load(callers, execute, itemsPerRun).finally(() => runtime.dispose());
}
