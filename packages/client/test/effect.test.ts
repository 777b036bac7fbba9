import {
  Cancelled,
  Closed,
  CommandRefused,
  MachineHalted,
  NoQuorum,
  NotPermitted,
  Overloaded,
  SessionExpired,
  Timeout,
  UnreadableReply,
} from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import { StoreError } from "@synod/store";
import * as Cause from "effect/Cause";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Fiber from "effect/Fiber";
import { expect, test } from "vitest";
import { scheduleOf } from "../src/effect/index.ts";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

/** A client whose puts behave as the test says. */
class ScriptedClient extends KeyValueClient {
  readonly #put: (signal: AbortSignal | undefined) => Promise<void>;

  constructor(put: (signal: AbortSignal | undefined) => Promise<void>) {
    const { connection } = connectToOneNode();
    connection.close();
    super(connection);
    this.#put = put;
  }

  override put(_key: string, _value: string, options?: CallOptions): Promise<void> {
    return this.#put(options?.signal);
  }
}

test.each([
  new NoQuorum({ reachable: 1, needed: 2, afterMs: 3 }),
  new Timeout({ afterMs: 1 }),
  new Overloaded({ message: "full", mayTakeEffect: false }),
  new Cancelled({ reason: "why" }),
  new SessionExpired(),
  new CommandRefused({ message: "no", outcome: "refused" }),
  new UnreadableReply({ message: "no", cause: undefined }),
  new MachineHalted({ reason: "out of stack" }),
  new NotPermitted({ may: "read" }),
  new Closed(),
  new LimitError("keyBytes", 5000),
])("the failure $name is in the type of an effect", async (failure) => {
  const store = KeyValue.over(new ScriptedClient(() => Promise.reject(failure)));
  expect(await Effect.runPromise(Effect.flip(store.put("a", "1")))).toBe(failure);
});

test("an unexpected error is a defect", async () => {
  const store = KeyValue.over(new ScriptedClient(() => Promise.reject(new TypeError("a bug"))));
  const exit = await Effect.runPromiseExit(store.put("a", "1"));
  expect(Exit.isFailure(exit) && Cause.hasDies(exit.cause)).toBe(true);
});

test("interrupting an effect cancels its call", async () => {
  let signal: AbortSignal | undefined;
  const store = KeyValue.over(
    new ScriptedClient((given) => {
      signal = given;
      return new Promise(() => undefined);
    }),
  );
  await Effect.runPromise(
    Effect.gen(function* () {
      const fiber = yield* Effect.forkChild(store.put("a", "1"), { startImmediately: true });
      expect(signal?.aborted).toBe(false);
      yield* Fiber.interrupt(fiber);
    }),
  );
  expect(signal?.aborted).toBe(true);
});

test.each(["effect", "option"])("the start of a schedule with a signal is cancelled by its %s", (cancelledBy) => {
  const own = new AbortController();
  let signal: AbortSignal | undefined;
  const schedule = (_name: string, options: CallOptions): Promise<never> => {
    signal = options.signal;
    return new Promise(() => undefined);
  };
  const start = scheduleOf({ schedule }, "a", { everyMs: 1, signal: own.signal }, () => Effect.void);
  const fiber = Effect.runFork(Effect.scoped(start));
  if (cancelledBy === "option") own.abort();
  else Effect.runFork(Fiber.interrupt(fiber));
  expect(signal?.aborted).toBe(true);
});

test("all operations work as effects", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const store = KeyValue.over(client);
  const answers = await Effect.runPromise(
    Effect.all([
      store.put("a", "1"),
      store.get("a"),
      store.getBytes("a"),
      store.keys("a"),
      store.count(),
      store.append("a", "2"),
      store.cas("a", "12", "3"),
      store.delete("a"),
      store.get("a"),
      store.put("b", "1"),
      store.deletePrefix("b"),
    ]),
  );
  expect(answers).toEqual([
    undefined,
    "1",
    Uint8Array.of(0x31),
    { keys: ["a"], next: undefined },
    1,
    2,
    true,
    true,
    undefined,
    undefined,
    1,
  ]);
});

test("each read passes on how old its answer may be", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const store = KeyValue.over(client);
  const options = { staleMs: -1 };
  for (const read of [store.get("a", options), store.getBytes("a", options), store.keys("a", options)]) {
    await expect(Effect.runPromise<unknown, unknown>(read)).rejects.toThrow(
      "staleMs: expected a number from 0, got -1",
    );
  }
  await expect(Effect.runPromise(store.count("a", options))).rejects.toThrow("staleMs");
});

test("a full store is a typed error of lock and campaign", async () => {
  const full = new StoreError("noSpace");
  const client = Object.assign(new ScriptedClient(async () => undefined), { lock: () => Promise.reject(full) });
  const store = KeyValue.over(client);
  for (const taking of [store.lock("report"), store.election("leader").campaign()])
    expect(await Effect.runPromise(Effect.scoped(Effect.flip(taking)))).toBe(full);
});
