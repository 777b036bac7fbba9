/** The code with which 5ad77a58 wrote `released/format-5-with-runs`. What it asks of `run` must not change. */
import { FinalError, type Run } from "@synod/client";
import { defineMachine } from "@synod/machines";
import { workflowEngineLayer } from "@synod/workflows/internal/effect";
import { Effect, Layer, Schema } from "effect";
import { Activity, DurableDeferred, Workflow } from "effect/workflow";
import { z } from "zod";
import type { Cluster } from "../src/index.ts";

/** The steps and activities that this process has performed, by the ids of their runs. */
export const performed = new Map<string, string[]>();
/** It changes a value again if it is applied twice. */
export const cents = z.number().transform((euros) => 100 * euros);
export const decadeMs = 10 * 365 * 86_400_000;

export class Declined extends FinalError {}

export const files = defineMachine(import.meta, {
  name: "files",
  version: 1,
  initial: () => new Map<string, Uint8Array>(),
  commands: {
    save(state, { name, text, ms }: { name: string; text: string; ms: number }, { after }) {
      state.set(name, Buffer.from(text));
      return after(ms).expire(name);
    },
    expire: (state, name: string) => state.delete(name),
    keep: (_state, timer: number, { cancel }) => cancel(timer),
  },
  queries: { texts: (state) => Array.from(state.values(), (bytes) => new TextDecoder().decode(bytes)) },
});

function note(id: string, name: string): void {
  performed.set(id, [...(performed.get(id) ?? []), name]);
}

function step<Result>(run: Run, name: string, perform?: () => Result): Promise<Result | undefined> {
  return run.step(name, () => {
    note(run.id, name);
    return perform?.();
  });
}

async function sleep(run: Run, ms: number): Promise<unknown> {
  await step(run, "before");
  await run.sleep(ms);
  return step(run, "after", () => "awake");
}

/** @param isUpgraded false while the folder was written: the provider declined, one step hung, and a condition was still there */
export function defineWorkflows(cluster: Cluster, isUpgraded: boolean) {
  const options = { keepMs: decadeMs, errors: { Declined }, onError: () => undefined };
  const brief = { ...options, keepMs: isUpgraded ? decadeMs : 2000 };
  const define = <Input, Result>(name: string, perform: (run: Run, input: Input) => Result, given = options) =>
    cluster.workflow(name, perform, given);
  const provide = (): string => {
    if (!isUpgraded) throw new Declined("no funds");
    return "paid";
  };

  const sleeper = define("sleeper", sleep);
  const edited = define("edited", sleep);

  const flaky = define("flaky", (run, backoffMs: number) =>
    run.step("try", ({ attempt }) => (isUpgraded ? attempt : Promise.reject(new Error("busy"))), { backoffMs }),
  );

  const approval = define("approval", async (run, timeoutMs: number | undefined) => {
    await step(run, "hold");
    try {
      return (await run.waitFor("approved", timeoutMs === undefined ? {} : { timeoutMs })) ?? "timed out";
    } finally {
      await step(run, "release");
    }
  });

  const basket = define("basket", async (run) => {
    await run.waitFor("go");
    return [await run.waitFor("item"), await run.waitFor("item"), await run.waitFor("item")];
  });

  const race = define("race", async (run) => {
    const first = await Promise.race([run.waitFor("approved"), run.waitFor("rejected")]);
    await run.waitFor("go");
    const second = await run.waitFor("rejected");
    await run.waitFor("end");
    return [first, second];
  });

  const raceLoop = define("race-loop", async (run) => {
    const items = [];
    for (;;) {
      const item = await Promise.race([run.waitFor("item"), run.waitFor("done")]);
      if (item === true) return items;
      items.push(item);
    }
  });

  const reminder = define("reminder", async (run) => {
    const answer = run.waitFor("answer");
    await Promise.race([answer, run.sleep(1)]);
    await step(run, "remind");
    await run.waitFor("go");
    return answer;
  });

  const priced = cluster.workflow(
    "priced",
    async (run, price) => [price, await run.waitFor("tip"), await run.waitFor("fee"), await run.waitFor("tip")],
    { ...options, input: cents, signals: { tip: cents, fee: cents } },
  );

  const hanging = define("hanging", async (run) => {
    await step(run, "before");
    return run.step("send", async ({ key, attempt }) => {
      if (isUpgraded) return { key, attempt };
      await cluster.client().put("key of the step", key);
      return new Promise(() => undefined);
    });
  });

  const parent = define("parent", async (run) => {
    const first = await run.start(approval, undefined);
    const named = await run.start(approval, undefined, { id: `child of ${run.id}` });
    const firstId = await step(run, "note", () => first.id);
    const results = await Promise.all([first.result(), named.result()]);
    const late = await run.start(sleeper, 0);
    return { results: [...results, await late.result()], isSameId: firstId === first.id };
  });

  const adopter = define("adopter", async (run, id: string) => (await run.start(approval, undefined, { id })).result());

  const kept = define("kept", async (run) => {
    const isChanged = await run.changed("invoice");
    if (isChanged) await step(run, "invoice");
    await run.waitFor("go");
    return isChanged;
  });

  const deleted = define("deleted", async (run) => {
    if (isUpgraded || (await run.changed("invoice"))) await step(run, "invoice");
    await run.waitFor("go");
    return step(run, "ship", () => "shipped");
  });

  const payment = define(
    "payment",
    async (run, kind: "free" | "plain" | "with clean-up") => {
      await step(run, "hold");
      try {
        return kind === "free" ? kind : await step(run, "charge", provide);
      } catch (error) {
        if (kind === "with clean-up") await step(run, "release");
        throw error;
      }
    },
    brief,
  );

  const order = define(
    "order",
    async (run) => {
      await step(run, "before");
      return (await run.start(payment, "plain", { id: `child of ${run.id}` })).result();
    },
    brief,
  );

  const batch = define("batch", async (run) => {
    const children = [
      await run.start(payment, "plain"),
      await run.start(payment, "plain", { id: `child of ${run.id}` }),
    ];
    await step(run, "note");
    return Promise.all(children.map((child) => child.result()));
  });

  const report = define("report", (_run, { scheduledAt }: { scheduledAt: Date }) => scheduledAt);

  return {
    sleeper,
    edited,
    flaky,
    approval,
    basket,
    race,
    raceLoop,
    reminder,
    priced,
    hanging,
    parent,
    adopter,
    kept,
    deleted,
    payment,
    order,
    batch,
    report,
  };
}

const shape = { payload: { name: Schema.String }, idempotencyKey: () => "one", success: Schema.String };
export const Trip = Workflow.make("trip", shape);
export const Booking = Workflow.make("booking", shape);
export const Confirmation = DurableDeferred.make("confirmation", { success: Schema.String });

const activity = (name: string) => Activity.make({ name, execute: Effect.sync(() => note("effect", name)) });

export function tripsLayer(cluster: Cluster) {
  const trip = Trip.toLayer((payload) =>
    Effect.gen(function* () {
      yield* activity("charge");
      const booking = yield* Booking.execute(payload);
      yield* activity("mail");
      return `${payload.name} has ${booking}`;
    }),
  );
  const booking = Booking.toLayer(() => Effect.andThen(activity("book"), DurableDeferred.await(Confirmation)));
  return Layer.mergeAll(trip, booking).pipe(Layer.provideMerge(workflowEngineLayer(cluster, { keepMs: decadeMs })));
}
