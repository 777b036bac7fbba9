/** The same programs run on Effect's in-memory engine and on Synod's, and must do the same. */
import { Cause, Deferred, Effect, Exit, Layer, ManagedRuntime, Option, Schema } from "effect";
import { TestClock } from "effect/testing";
import { Activity, DurableClock, DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { workflowEngineLayer } from "../src/effect/index.ts";
import { testCluster } from "../src/testing/index.ts";

class Declined extends Schema.TaggedError<Declined>()("Declined", { cents: Schema.BigInt }) {}

const shape = { payload: { at: Schema.Date }, idempotencyKey: () => "one", success: Schema.Unknown, error: Declined };
const [Order, Child] = [Workflow.make("order", shape), Workflow.make("child", shape)];
const Approval = DurableDeferred.make("approval", { success: Schema.String, error: Declined });
const payload = { at: new Date(5) };
const id = await Effect.runPromise(Order.executionId(payload));
const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Order, executionId: id });
const hour = DurableClock.sleep({ name: "hour", duration: "1 hour" });
const declined = new Declined({ cents: 7n });

const log: string[] = [];
const noted = (name: string, then: Effect.Effect<void, Declined> = Effect.void) =>
  Activity.make({
    name,
    error: Declined,
    execute: Effect.andThen(
      Effect.sync(() => log.push(name)),
      then,
    ),
  });
const charge = Workflow.withCompensation(noted("charge"), () => Effect.orDie(noted("refund")));

type Body = Parameters<typeof Order.toLayer<never>>[0];

async function started(engine: string, body: Body, annotated = Order) {
  log.length = 0;
  const cluster = testCluster();
  const child = Child.toLayer(() => Effect.as(Effect.andThen(charge, hour), "of the child"));
  const layer = Layer.mergeAll(annotated.toLayer(body), child).pipe(
    Layer.provideMerge(engine === "Synod" ? workflowEngineLayer(cluster) : WorkflowEngine.layerMemory),
    Layer.provideMerge(TestClock.layer()),
  );
  let runtime = ManagedRuntime.make(layer);
  onTestFinished(() => runtime.dispose().then(() => cluster.close()));
  const run = (effect) => runtime.runPromise(effect);
  /** Only Synod's engine outlives a restart of the service and of the cluster. */
  const restart = async () => {
    if (engine !== "Synod") return;
    await runtime.dispose();
    await cluster.restart();
    runtime = ManagedRuntime.make(layer);
    await run(Effect.void);
  };
  await run(annotated.execute(payload, { discard: true }));
  return {
    run,
    restart,
    advance: (ms: number) => Promise.all([cluster.advance(ms), run(TestClock.adjust(ms))]),
    exit: () => run(Effect.exit(annotated.execute(payload))),
    async suspended(workflow = Order) {
      const state = Effect.flatMap(workflow.executionId(payload), (each) => workflow.poll(each));
      await vi.waitFor(async () => expect(Option.getOrUndefined(await run(state))?._tag).toBe("Suspended"), 10_000);
      await restart();
    },
  };
}

describe.each(["Effect", "Synod"])("the engine of %s", (engine) => {
  test("runs each activity once, across a deferred and a sleep", async () => {
    const order = await started(engine, ({ at }) =>
      Effect.gen(function* () {
        yield* Effect.all([charge, noted("reserve")], { concurrency: 2 });
        yield* Activity.idempotencyKey("awaits a digest");
        const by = yield* DurableDeferred.await(Approval);
        yield* noted("pack");
        yield* hour;
        yield* noted("ship");
        return [by, at.getTime()];
      }),
    );
    await order.suspended();
    for (const value of ["Ada", "too late"]) await order.run(DurableDeferred.succeed(Approval, { token, value }));
    await vi.waitFor(() => expect(log).toContain("pack"), 10_000);
    await order.suspended();
    await order.advance(3_599_000);
    expect(log).not.toContain("ship");
    await order.advance(1000);
    expect(await order.exit()).toEqual(Exit.succeed(["Ada", 5]));
    expect(await order.run(Order.poll(id))).toMatchObject({ value: { _tag: "Complete", exit: { value: ["Ada", 5] } } });
    expect(log).toEqual(["charge", "reserve", "pack", "ship"]);
  });

  test("retries an activity, and compensates its typed error", async () => {
    const order = await started(engine, () =>
      Effect.andThen(charge, Activity.retry(noted("ship", declined), { times: 1 })),
    );
    const error = Option.getOrThrow(Exit.findErrorOption(await order.exit()));
    expect([error instanceof Declined, error.cents]).toEqual([true, 7n]);
    expect(log).toEqual(["charge", "ship", "ship", "refund"]);
  });

  test.each(["activity", "deferred"])("keeps the defect of its %s", async (kind) => {
    const defect = Effect.die(new Error("broken"));
    const failing = Effect.andThen(
      Effect.exit(DurableDeferred.into(defect, Approval)),
      DurableDeferred.await(Approval),
    );
    const order = await started(engine, () => (kind === "activity" ? noted("ship", defect) : failing));
    expect(Cause.squash((await order.exit()).cause)).toMatchObject({ message: "broken" });
  });

  test("compensates an interrupted execution and its child", async () => {
    const order = await started(engine, () => Effect.andThen(charge, Child.execute(payload)));
    await order.suspended(Child);
    await order.suspended();
    await order.run(Order.interrupt(id));
    expect(Exit.hasInterrupts(await order.exit())).toBe(true);
    await vi.waitFor(() => expect(log).toEqual(["charge", "charge", "refund", "refund"]), 10_000);
  });

  test("gives a parent the result of its child", async () => {
    const order = await started(engine, () => Child.execute(payload));
    await order.suspended(Child);
    await order.advance(3_600_000);
    expect(await order.exit()).toEqual(Exit.succeed("of the child"));
  });

  test("lets a deferred win against an activity that is under way, and keeps the winner", async () => {
    const effects = [Effect.as(noted("slow", Effect.never), "slow"), DurableDeferred.await(Approval)];
    const race = DurableDeferred.raceAll({ name: "race", success: Schema.String, error: Declined, effects });
    const order = await started(engine, () => Effect.tap(race, Effect.andThen(noted("won"), hour)));
    await vi.waitFor(() => expect(log).toContain("slow"), 10_000);
    await order.run(DurableDeferred.succeed(Approval, { token, value: "Ada" }));
    await vi.waitFor(() => expect(log).toContain("won"), 10_000);
    await order.suspended();
    await order.advance(3_600_000);
    expect(await order.exit()).toEqual(Exit.succeed("Ada"));
  });

  test("resumes after a failure with SuspendOnFailure", async () => {
    const flaky = noted(
      "ship",
      Effect.suspend(() => (log.length === 2 ? declined : Effect.void)),
    );
    const body = () => Effect.as(Effect.andThen(charge, flaky), "shipped");
    const order = await started(engine, body, Order.annotate(Workflow.SuspendOnFailure, true));
    await order.suspended();
    await order.run(Order.resume(id));
    expect(await order.exit()).toEqual(Exit.succeed("shipped"));
    expect(log).toEqual(["charge", "ship", "ship"]);
  });

  test("ignores an unknown execution", async () => {
    const order = await started(engine, () => Effect.succeed(1));
    await order.run(Order.interrupt("unknown"));
    expect(await order.run(Order.poll("unknown"))).toEqual(Option.none());
  });
});

test("a failure is compensated although an interrupt is pending", async () => {
  const gate = Deferred.makeUnsafe<void, Declined>();
  const order = await started("Synod", () => Effect.andThen(charge, noted("ship", Deferred.await(gate))));
  await vi.waitFor(() => expect(log).toContain("ship"), 10_000);
  await order.run(Order.interrupt(id));
  await order.advance(0);
  await order.run(Deferred.fail(gate, declined));
  expect(Exit.findErrorOption(await order.exit())).toEqual(Option.some(declined));
  expect(log).toEqual(["charge", "ship", "refund"]);
});

test("a compensation can wait", async () => {
  const late = Workflow.withCompensation(noted("charge"), () => Effect.andThen(hour, Effect.orDie(noted("refund"))));
  const order = await started("Synod", () => Effect.andThen(late, declined));
  await order.suspended();
  await order.advance(3_600_000);
  expect(Exit.findErrorOption(await order.exit())).toEqual(Option.some(declined));
  expect(log).toEqual(["charge", "refund"]);
});

test("a restart during an activity repeats only that one, and compensates nothing", async () => {
  const ship = noted(
    "ship",
    Effect.suspend(() => (log.length === 2 ? Effect.never : Effect.void)),
  );
  const order = await started("Synod", () => Effect.as(Effect.andThen(charge, ship), "shipped"));
  await vi.waitFor(() => expect(log).toContain("ship"), 10_000);
  await order.restart();
  expect(await order.exit()).toEqual(Exit.succeed("shipped"));
  expect(log).toEqual(["charge", "ship", "ship"]);
});
