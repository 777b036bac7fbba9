/** The same programs run on Effect's in-memory engine and on Synod's, and must do the same. */
import { testCluster } from "@synod/client/testing";
import { Cause, Deferred, Effect, Exit, Layer, ManagedRuntime, Option, Schema } from "effect";
import { TestClock } from "effect/testing";
import { Activity, DurableClock, DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { workflowEngineLayer } from "../src/effect/engine.ts";

class Declined extends Schema.TaggedError<Declined>()("Declined", { cents: Schema.BigInt }) {}

const shape = { payload: { at: Schema.Date }, idempotencyKey: () => "one", success: Schema.Unknown, error: Declined };
const Order = Workflow.make("order", shape);
const Child = Workflow.make("child", shape);
const Approval = DurableDeferred.make("approval", { success: Schema.String, error: Declined });
const payload = { at: new Date(5) };
const id = await Effect.runPromise(Order.executionId(payload));
const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Order, executionId: id });
const hour = DurableClock.sleep({ name: "hour", duration: "1 hour" });
const dayMs = 86_400_000;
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
  const order = deployed(engine, body, annotated);
  await order.start();
  return order;
}

function deployed(engine: string, body: Body, annotated = Order) {
  log.length = 0;
  const cluster = testCluster();
  const child = Child.toLayer(() => Effect.as(Effect.andThen(charge, hour), "of the child"));
  const layer = Layer.mergeAll(annotated.toLayer(body), child).pipe(
    Layer.provideMerge(
      engine === "Synod" ? workflowEngineLayer(cluster, { onError: () => undefined }) : WorkflowEngine.layerMemory,
    ),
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
  return {
    cluster,
    runs: cluster.workflow("order"),
    start: () => run(annotated.execute(payload, { discard: true })),
    approve: (value: string) => run(DurableDeferred.succeed(Approval, { token, value })),
    run,
    restart,
    stop: () => runtime.dispose(),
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
    const { failed, cause } = Option.getOrThrow(await order.run(Order.poll(id)));
    expect([failed, Cause.squash(cause)._tag]).toEqual([true, "Declined"]);
    await order.run(Order.resume(id));
    expect(await order.exit()).toEqual(Exit.succeed("shipped"));
    expect(log).toEqual(["charge", "ship", "ship"]);
  });

  test("takes a deferred from a fiber that outlives the suspension", async () => {
    const gate = Deferred.makeUnsafe<void>();
    const approve = Effect.andThen(Deferred.await(gate), DurableDeferred.succeed(Approval, { token, value: "Ada" }));
    const order = await started(engine, () =>
      Effect.andThen(Effect.forkDetach(approve), DurableDeferred.await(Approval)),
    );
    await order.advance(0);
    await order.run(Deferred.succeed(gate, undefined));
    expect(await order.exit()).toEqual(Exit.succeed("Ada"));
  });

  test("runs the activities and children of such a fiber", async () => {
    const gate = Deferred.makeUnsafe<void>();
    const late = Effect.all([Deferred.await(gate), noted("late"), Child.execute(payload, { discard: true })]);
    const order = await started(engine, () => Effect.andThen(Effect.forkDetach(late), DurableDeferred.await(Approval)));
    await order.advance(0);
    await order.run(Deferred.succeed(gate, undefined));
    await order.suspended(Child);
    await order.approve("Ada");
    expect(await order.exit()).toEqual(Exit.succeed("Ada"));
    expect(log).toEqual(["late", "charge"]);
  });

  test.each([
    ["at once", Effect.void],
    ["after days", DurableClock.sleep({ name: "days", duration: "2 days" })],
  ])("keeps the first completion from before the start, for a body that awaits it %s", async (_, wait) => {
    const order = deployed(engine, () => Effect.andThen(wait, DurableDeferred.await(Approval)));
    for (const value of ["Ada", "second"]) await order.approve(value);
    expect(await order.run(Order.poll(id))).toEqual(Option.none());
    await order.restart();
    await order.start();
    await order.approve("third");
    await order.advance(0);
    if (wait !== Effect.void) await order.advance(2 * dayMs);
    expect(await order.exit()).toEqual(Exit.succeed("Ada"));
  });

  test("resumes after a defect that it does not capture", async () => {
    const flaky = () => Effect.suspend(() => (log.push("pass") === 1 ? Effect.die("broken") : Effect.void));
    const body = () => Effect.andThen(flaky(), Effect.as(noted("ship"), "shipped"));
    const order = await started(engine, body, Order.annotate(Workflow.CaptureDefects, false));
    await order.advance(0);
    await order.run(Order.resume(id));
    expect(await order.exit()).toEqual(Exit.succeed("shipped"));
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

test("a restart repeats only an activity that outlasts its deadline, and compensates nothing", async () => {
  const ship = noted(
    "ship",
    Effect.suspend(() => (log.length === 2 ? Effect.never : Effect.void)),
  );
  const order = await started("Synod", () => Effect.as(Effect.andThen(charge, ship), "shipped"));
  await vi.waitFor(() => expect(log).toContain("ship"), 10_000);
  await Promise.all([order.restart(), order.cluster.advance(31_000)]);
  expect(await order.exit()).toEqual(Exit.succeed("shipped"));
  expect(log).toEqual(["charge", "ship", "ship"]);
});

describe("a close", () => {
  async function closeDuring(order, gate) {
    await order.advance(0);
    const closing = order.stop();
    await order.cluster.advance(0);
    Deferred.doneUnsafe(gate, Effect.void);
    await closing;
  }

  test("waits for the activities under way, and leaves the others to the next instance", async () => {
    const gate = Deferred.makeUnsafe<void>();
    const pack = noted("pack", Effect.andThen(Deferred.await(gate), noted("nested")));
    const both = Effect.all([pack, noted("bill", Deferred.await(gate))], { concurrency: 2 });
    const order = await started("Synod", () => Effect.as(Effect.all([charge, both, noted("ship")]), "shipped"));
    await closeDuring(order, gate);
    expect(log).toEqual(["charge", "pack", "bill", "nested"]);
    await order.restart();
    expect(await order.exit()).toEqual(Exit.succeed("shipped"));
    expect(log).toEqual(["charge", "pack", "bill", "nested", "ship"]);
  });

  test("lets compensations end", async () => {
    const gate = Deferred.makeUnsafe<void>();
    const hold = Workflow.withCompensation(noted("hold"), () => Effect.orDie(noted("release", Deferred.await(gate))));
    const order = await started("Synod", () => Effect.all([charge, hold, Effect.fail(declined)]));
    await closeDuring(order, gate);
    await order.restart();
    expect(Exit.findErrorOption(await order.exit())).toEqual(Option.some(declined));
    expect(log).toEqual(["charge", "hold", "release", "refund"]);
  });

  test("does not resume an execution that fails meanwhile", async () => {
    const gate = Deferred.makeUnsafe<void>();
    const ship = noted("ship", Effect.andThen(Deferred.await(gate), declined));
    const order = await started("Synod", () => ship, Order.annotate(Workflow.SuspendOnFailure, true));
    await closeDuring(order, gate);
    await order.restart();
    await order.suspended();
    expect(log).toEqual(["ship"]);
  });

  test("does not wait for a short sleep", async () => {
    const minute = DurableClock.sleep({ name: "minute", duration: "1 minute" });
    const order = await started("Synod", () => Effect.as(Effect.andThen(charge, minute), "slept"));
    await order.advance(0);
    await order.restart();
    await order.advance(0);
    await order.advance(60_000);
    expect(await order.exit()).toEqual(Exit.succeed("slept"));
    expect(log).toEqual(["charge"]);
  });
});

describe("a cancel", () => {
  test.each([
    ["a clock", hour, ["charge", "refund"]],
    ["an activity", noted("ship", Effect.never), ["charge", "ship", "refund"]],
    ["a child", Child.execute(payload), ["charge", "charge", "refund", "refund"]],
  ])("compensates an execution that waits for %s", async (_, wait, expected) => {
    const order = await started("Synod", () => Effect.andThen(charge, wait));
    await vi.waitFor(() => expect(log).toEqual(expected.filter((each) => each !== "refund")), 10_000);
    await order.advance(0);
    await order.runs.cancel(id);
    expect(Exit.hasInterrupts(await order.exit())).toBe(true);
    await vi.waitFor(() => expect(log).toEqual(expected), 10_000);
    expect(await order.runs.get(id)).toMatchObject({ state: "cancelled" });
  });

  test("compensates an activity that has ended, however late its result is stored", async () => {
    const cancel = Effect.sync(() => void order.runs.cancel(id));
    const hold = Workflow.withCompensation(noted("hold", cancel), () => Effect.orDie(noted("release")));
    const order = deployed("Synod", () => Effect.andThen(hold, hour));
    expect(Exit.hasInterrupts(await order.exit())).toBe(true);
    expect(log).toEqual(["hold", "release"]);
  });

  test("lets a compensation go on that waits for a clock", async () => {
    const late = Workflow.withCompensation(noted("charge"), () => Effect.andThen(hour, Effect.orDie(noted("refund"))));
    const order = await started("Synod", () => Effect.andThen(late, declined));
    await order.suspended();
    await order.runs.cancel(id);
    await order.suspended();
    await order.advance(3_600_000);
    expect(log).toEqual(["charge", "refund"]);
  });

  test.each([false, true])("spares a detached child; with force: %s", async (force) => {
    const order = await started("Synod", () =>
      Effect.andThen(Child.execute(payload, { discard: true, detached: true }), DurableDeferred.await(Approval)),
    );
    await order.suspended(Child);
    await order.runs.cancel(id, { force });
    await order.advance(3_600_000);
    expect(await order.run(Child.execute(payload))).toBe("of the child");
  });
});

test("a detached child is not started again when it is forgotten", async () => {
  const order = await started("Synod", () =>
    Effect.andThen(Child.execute(payload, { discard: true, detached: true }), DurableDeferred.await(Approval)),
  );
  await order.suspended(Child);
  await order.advance(2 * dayMs);
  await order.approve("Ada");
  expect(await order.exit()).toEqual(Exit.succeed("Ada"));
  expect(await order.cluster.workflow("child").counts()).toMatchObject({ running: 0, waiting: 0, completed: 0 });
});

test("an early deferred is dropped after keepMs, unless its execution has started", async () => {
  const order = deployed("Synod", () => Effect.andThen(hour, DurableDeferred.await(Approval)));
  await order.approve("expired");
  await order.advance(dayMs + 2000);
  expect(await order.cluster.workflow("synod/early-deferreds").counts()).toMatchObject({ waiting: 0, completed: 0 });
  await order.approve("Ada");
  await order.advance(dayMs - 60_000);
  await order.start();
  await order.suspended();
  await order.advance(3_600_000);
  expect(await order.exit()).toEqual(Exit.succeed("Ada"));
});

test("a run that has failed after its compensations cannot be retried", async () => {
  const body = () => Effect.andThen(charge, Effect.die("broken"));
  const order = await started("Synod", body, Order.annotate(Workflow.CaptureDefects, false));
  expect(Exit.hasDies(await order.exit())).toBe(true);
  await expect(order.runs.retry(id)).rejects.toThrow("cannot be retried");
  expect(log).toEqual(["charge", "refund"]);
});

test("a result that is too large fails the run, which can be retried", async () => {
  const execute = Effect.sync(() => (log.push("read") === 2 ? "x".repeat(300_000) : "short"));
  const order = await started("Synod", () =>
    Effect.andThen(charge, Activity.make({ name: "read", success: Schema.String, execute })),
  );
  expect(Cause.squash((await order.exit()).cause).message).toContain("store it elsewhere");
  await order.runs.retry(id);
  expect(await order.exit()).toEqual(Exit.succeed("short"));
  expect(log).toEqual(["charge", "read", "read"]);
});

test("a payload that the schema refuses pauses its run", async () => {
  const order = deployed("Synod", () => Effect.succeed("done"));
  await order.start();
  await order.runs.start({ of: "newer code" }, { id: "newer" });
  await order.advance(0);
  expect(await order.runs.get("newer")).toMatchObject({ state: "paused", error: expect.stringContaining("schema") });
});
