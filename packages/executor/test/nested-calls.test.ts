/** A command that calls other machines and adds jobs takes effect as a whole, or not at all. */
import { CommandRefused } from "@synod/calls/internal";
import { defineMachine, type CommandContext, type MachineDefinition } from "@synod/machines";
import { InvalidInput, QuotaExceeded } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { testCluster, type TestClusterOptions } from "@synod/client/testing";

class Broken extends Error {}

type Log = unknown[];
type Script = (log: Log, context: CommandContext) => unknown;

/** Functions are no inputs, so a call sends the number of its script. */
const scripts: Script[] = [];
const numberOf = (script: Script): number => scripts.push(script) - 1;

const scripted = (name: string) =>
  defineMachine(import.meta, {
    name,
    version: 1,
    initial: (): Log => [],
    inputs: { count: z.number() },
    errors: { Broken },
    commands: {
      run: (log, number: number, context) => scripts[number]?.(log, context),
      note: (log, entry: unknown) => log[log.push(entry) - 1],
      count: (log, amount) => log.push(amount),
    },
    queries: { log: (log) => log },
  });
const a = scripted("a");
const b = scripted("b");
const c = scripted("c");

const call = ({ machine }: CommandContext, other: typeof a, script: Script): unknown =>
  machine(other).run(numberOf(script));

function newCluster(options?: TestClusterOptions) {
  const cluster = testCluster({ machines: [a, b], ...options });
  return {
    run: (script: Script) => cluster.clientOf(a).run(numberOf(script)),
    /** What a new executor has, after all timers. */
    async stored() {
      await cluster.restart();
      await cluster.advance(1000);
      const [ofA, ofB] = await Promise.all([a, b].map((each) => cluster.clientOf(each).log()));
      return { a: ofA, b: ofB, jobs: (await cluster.queue("mails").counts()).waiting };
    },
    cluster,
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

const changeAll: Script = (log, context) => {
  log.push("own");
  context.queue("mails").add("hello");
  call(context, b, (inner, { after }) => [inner.push("inner"), after(10)["note"]?.("timer")]);
};
const nothing = { a: [], b: [], jobs: 0 };

test("a command changes its state, another machine, its timers and a queue together", async () => {
  await using shop = newCluster();
  await shop.run(changeAll);
  expect(await shop.stored()).toEqual({ a: ["own"], b: ["inner", "timer"], jobs: 1 });
});

test.each<[string, Script, new (...parameters: never) => Error]>([
  ["throws", () => expect.unreachable(), Error],
  [
    "gets an error of another machine",
    (_, context) =>
      call(context, b, () => {
        throw new Broken();
      }),
    Broken,
  ],
  ["sends an invalid input", (_, { machine }) => machine(b).count("one" as never), InvalidInput],
  ["adds a job with a wrong option", (_, { queue }) => queue("mails").add("", { attempts: 0 }), RangeError],
  ["stores what is no plain data", (log) => log.push(new URL("file:///")), TypeError],
  [
    "lets another machine store that",
    (_, context) => call(context, b, (log) => log.push(new URL("file:///"))),
    TypeError,
  ],
  ["returns that", () => new URL("file:///"), TypeError],
  ["exceeds the quota", (_, { machine }) => void machine(b).note("x".repeat(200_000)), QuotaExceeded],
  ["calls a machine that the nodes lack", (_, { machine }) => machine(c).note(1), CommandRefused],
])("nothing remains of a command that then %s", async (_, fail, error) => {
  await using shop = newCluster({ quotaBytes: 100_000 });
  await expect(shop.run((log, context) => (changeAll(log, context), fail(log, context)))).rejects.toThrow(error);
  expect(await shop.stored()).toEqual(nothing);
});

test("a caught error undoes only the call that threw it, with all that this one has called", async () => {
  await using shop = newCluster();
  await shop.run((log, context) => {
    log.push("before");
    context.machine(b).note("kept");
    const failing: Script = (inner, innerContext) => {
      inner.push("undone");
      call(innerContext, a, changeAll);
      throw new Broken();
    };
    expect(() => call(context, b, failing)).toThrow(Broken);
    log.push([...log]);
    context.machine(b).note("later");
  });
  expect(await shop.stored()).toEqual({ a: ["before", ["before"]], b: ["kept", "later"], jobs: 0 });
});

test.each<[string, MachineDefinition]>([
  ["a machine", c],
  ["a version", { ...b, version: 2 }],
])("a command cannot catch that the nodes lack %s, as if that had refused", async (_, lacking) => {
  await using shop = newCluster();
  const run = shop.run((log, context) => {
    changeAll(log, context);
    expect(() => call(context, lacking as typeof a, () => undefined)).toThrow();
  });
  await expect(run).rejects.toThrow("add it to the option machines of all nodes");
  expect(await shop.stored()).toEqual(nothing);
});

test("a machine that is called back sees its own changes, and its first command sees those of the second", async () => {
  await using shop = newCluster();
  const seen = await shop.run((log, context) => {
    const entry = { count: 1 };
    log.push(entry);
    const back: Script = (again) => {
      (again[0] as typeof entry).count += 10;
      return again.push("back");
    };
    const length = call(context, b, (inner, innerContext) => (inner.push("b"), call(innerContext, a, back)));
    entry.count += 100;
    log.push("last");
    return { length, log };
  });
  const log = [{ count: 111 }, "back", "last"];
  expect(seen).toEqual({ length: 2, log });
  expect(await shop.stored()).toEqual({ a: log, b: ["b"], jobs: 0 });
});

test("machines share no objects through inputs and answers", async () => {
  await using shop = newCluster();
  await shop.run((log, { machine }) => {
    const sent = { count: 1 };
    const answer = Object(machine(b).note(sent));
    log.push(sent, answer);
    sent.count = 2;
    answer.count = 3;
  });
  expect(await shop.stored()).toEqual({ a: [{ count: 2 }, { count: 3 }], b: [{ count: 1 }], jobs: 0 });
});

test("a worker gets the jobs of a command with their data, ids and delays", async () => {
  await using shop = newCluster({ now: 0 });
  const handled: unknown[] = [];
  shop.cluster.queue("mails").work(({ data }) => handled.push([data, shop.cluster.now]));
  const added = await shop.run((log, { queue }) => {
    const entry = { to: "ada" };
    log.push(entry);
    const jobs = [queue("mails").add(log, { id: "a", delayMs: 500 }), queue("mails").add("again", { id: "a" })];
    entry.to = "grace";
    for (const data of [1, 2]) queue("mails").add(data);
    return jobs;
  });
  await shop.cluster.advance(1000);
  expect(added).toEqual([false, true].map((isDuplicate) => ({ id: "a", isDuplicate })));
  expect(handled).toEqual([
    [1, 0],
    [2, 0],
    [[{ to: "ada" }], 500],
  ]);
});

test("a context is of no use after its command", async () => {
  await using shop = newCluster();
  const kept: CommandContext[] = [];
  await shop.run((_, context) => kept.push(context));
  expect(() => kept[0]?.queue("mails").add("late")).toThrow("the command has returned");
  expect(await shop.stored()).toEqual(nothing);
});

test("an object stays one object if a machine that is called back moves and shares it", async () => {
  await using shop = newCluster();
  await shop.run((log) => log.push({ count: 0 }));
  await shop.run((log, context) => {
    const entries = [Object(log[0]), { count: 10 }];
    log.push(entries[1]);
    call(context, a, (again) => {
      const [old, added] = again.splice(0);
      again.push({ old, added }, added, old);
    });
    for (const entry of entries) entry.count += 1;
  });
  const [both, added, old] = (await shop.stored()).a ?? [];
  expect([old, added]).toEqual([{ count: 1 }, { count: 11 }]);
  expect([Object(both).old === old, Object(both).added === added]).toEqual([true, true]);
});
