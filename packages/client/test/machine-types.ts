/** Tests of types. `npm run types:all` compiles this file, and nothing runs it. */
import { effectsOf } from "@synod/client/effect";
import { testCluster } from "@synod/client/testing";
import { defineMachine, type CallAborted, type CommandContext, type QuotaExceeded } from "@synod/machines";
import type * as Effect from "effect/Effect";
import { expectTypeOf } from "vitest";
import { z } from "zod";

const cluster = testCluster();
const base = { name: "typed", version: 1, initial: () => ({ count: 0, timer: 0 }) };
type State = ReturnType<typeof base.initial>;

function remind({ after }: CommandContext<{ close: string }>): void {
  after(1).close("vase");
  // @ts-expect-error The input is a string.
  after(1).close(5);
}

function byName({ after }: CommandContext<"close">): void {
  after(1).close("vase");
}

export const lots = defineMachine(import.meta, {
  ...base,
  inputs: { bid: z.string().transform(Number) },
  commands: {
    open(state, { id }: { id: string }, { after }) {
      state.timer = after(1).close(id);
      after(1).bid("5");
      after(1).tick();
      // @ts-expect-error The schema needs an input.
      after(1).bid();
      // @ts-expect-error It is the schema's input, not its output.
      after(1).bid(5);
      // @ts-expect-error There is no such command.
      after(1).shut(id);
      return state.count;
    },
    bid(state, cents, context) {
      remind(context);
      byName(context);
      return { highest: (state.count = cents), at: context.now };
    },
    close: (_state, id: string) => id.length,
    tick: (state) => void (state.count += 1),
    optional: (_state, id?: string) => id,
    ignored: (_state, _input, { now }) => now,
    annotated(_state, id: string, { after }: CommandContext<{ close: string; tick: undefined }>) {
      // @ts-expect-error It is needed.
      after(1).close();
      return [after(1).close(id), after(1).tick()];
    },
    outside: (_state: State, _id: string, context: CommandContext<{ close: string }>) => remind(context),
    named: (_state: State, _id: string, context: CommandContext<"close">) => byName(context),
    any: (_state: State, _id: string, context: CommandContext) => context.now,
  },
  queries: { age: (state, since: number, { now }) => now - since + state.count },
});

const client = cluster.clientOf(lots);
expectTypeOf(client.open).parameter(0).toEqualTypeOf<{ id: string }>();
expectTypeOf(client.open).returns.toEqualTypeOf<Promise<number>>();
expectTypeOf(client.bid).parameter(0).toEqualTypeOf<string>();
expectTypeOf(client.bid).returns.toEqualTypeOf<Promise<{ highest: number; at: number }>>();
expectTypeOf(client.tick).parameter(0).toEqualTypeOf<undefined>();
expectTypeOf(client.ignored).toBeCallableWith();
expectTypeOf(client.optional).toBeCallableWith();
expectTypeOf(client.optional).parameter(0).toEqualTypeOf<string | undefined>();
expectTypeOf(client.age).returns.toEqualTypeOf<Promise<number>>();

// @ts-expect-error The annotation does not fit the command close.
defineMachine(import.meta, {
  ...base,
  commands: {
    open: (_state, id: string, { after }: CommandContext<{ close: string }>) => after(1).close(id),
    close: (_state, id: number) => id,
  },
});

defineMachine(import.meta, {
  ...base,
  // @ts-expect-error The annotation names no command.
  commands: { open: (_state, id: string, { after }: CommandContext<{ shut: string }>) => after(1).shut(id) },
});

export const orders = defineMachine(import.meta, {
  ...base,
  commands: {
    place(_state, id: string, { machine, queue }) {
      // @ts-expect-error The other machine takes a string.
      machine(lots).close(5);
      // @ts-expect-error Only commands can be called.
      machine(lots).age(5);
      // @ts-expect-error The data have another type.
      queue<{ to: string }>("mails").add({ to: 5 });
      // @ts-expect-error There is no such option.
      queue("mails").add(id, { delay: 5 });
      return { length: machine(lots).close(id), job: queue<string>("mails").add(id, { delayMs: 5 }).id };
    },
  },
});
expectTypeOf(cluster.clientOf(orders).place).returns.toEqualTypeOf<Promise<{ length: number; job: string }>>();

const second = { name: "typed", version: 2, initial: () => ({ total: 0 }) };
defineMachine(import.meta, {
  ...second,
  migrate: (old: { count: number }, from) => ({ total: old.count + from }),
  commands: { add: (state, amount: number) => (state.total += amount) },
});
defineMachine(import.meta, { ...second, previous: lots, migrate: (old) => ({ total: old.count }), commands: {} });
// @ts-expect-error It must return the new form.
defineMachine(import.meta, { ...second, migrate: (old: { count: number }) => old, commands: {} });
// @ts-expect-error A state of another form needs migrate.
defineMachine(import.meta, { ...second, previous: lots, commands: {} });

// A version can take over the commands of the one before.
const extended = defineMachine(import.meta, {
  ...base,
  version: 2,
  previous: lots,
  inputs: lots.inputs,
  commands: { ...lots.commands, reset: (state) => (state.count = 0) },
});
expectTypeOf(cluster.clientOf(extended).close).parameter(0).toEqualTypeOf<string>();

const effect = effectsOf(cluster, lots).close("vase");
expectTypeOf<CallAborted | QuotaExceeded>().toExtend<Effect.Error<typeof effect>>();

// The type that a list expects does not replace the inferred ones.
testCluster({
  machines: [
    defineMachine(import.meta, { ...base, commands: { add: (state, amount: number) => state.count + amount } }),
  ],
});
