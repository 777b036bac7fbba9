/** The rules of docs/machines.md for changing and removing a machine. */
import { defineMachine, type MachineDefinition } from "@synod/machines";
import { expect, test } from "vitest";
import { z } from "zod";
import { testCluster } from "@synod/client/testing";

interface Log {
  entries: string[];
}

const first = defineMachine(import.meta, {
  name: "log",
  version: 1,
  initial: (): Log => ({ entries: [] }),
  commands: {
    note: ({ entries }, entry: string) => entries.push(entry),
    later: (_state, entry: string, { after }) => after(10).note(entry),
  },
  queries: { all: (state) => state },
});

/** The first version with other options. */
function changed(options: object): typeof first {
  const { url: _url, ...same } = first;
  return defineMachine(import.meta, { ...same, ...options } as never) as never;
}

const noting = (entry: string) => (old: Log) => ({ entries: [...old.entries, entry] });

/** Its state has one entry, and a timer waits. */
async function newCluster() {
  const cluster = testCluster({ machines: [first] });
  const client = cluster.clientOf(first);
  await Promise.all([client.note("old"), client.later("timer")]);
  return { cluster, client, deploy: (...machines: MachineDefinition[]) => cluster.restart({ machines }) };
}

test("an edited command leaves the past as it is", async () => {
  const { client, deploy } = await newCluster();
  await deploy(changed({ commands: { note: ({ entries }: Log, entry: string) => entries.push(entry.toUpperCase()) } }));
  await client.note("new");
  expect(await client.all()).toEqual({ entries: ["old", "NEW"] });
});

test.each([
  ["without previous", {}],
  ["with previous", { previous: first }],
])("a migration %s runs once, and keeps the timers", async (_, options) => {
  const { cluster, client, deploy } = await newCluster();
  await deploy(changed({ version: 2, migrate: noting("migrated"), ...options }));
  await cluster.restart();
  await cluster.advance(10);
  expect(await client.all()).toEqual({ entries: ["old", "migrated", "timer"] });
});

test("a new cluster begins with the newest version, and migrates nothing", async () => {
  const second = changed({ version: 2, previous: first, migrate: noting("migrated") });
  await using cluster = testCluster({ machines: [second] });
  expect(await cluster.clientOf(second).all()).toEqual({ entries: [] });
});

test("an upgrade over two versions runs the migration of each previous one", async () => {
  const { client, deploy } = await newCluster();
  const previous = changed({ version: 2, migrate: noting("to 2") });
  await deploy(changed({ version: 3, previous, migrate: noting("to 3") }));
  expect(await client.all()).toEqual({ entries: ["old", "to 2", "to 3"] });
});

test("one migrate can handle several versions", async () => {
  const { client, deploy } = await newCluster();
  await deploy(changed({ version: 3, migrate: (old: Log, from: number) => noting(`from ${from}`)(old) }));
  expect(await client.all()).toEqual({ entries: ["old", "from 1"] });
});

test("a version whose state keeps its form needs no migrate", async () => {
  const { client, deploy } = await newCluster();
  await deploy(changed({ version: 2 }));
  expect(await client.all()).toEqual({ entries: ["old"] });
});

const spoiling = ({ entries }: Log): never => {
  entries.length = 0;
  throw new RangeError("a bug");
};

test.each<[string, object, string]>([
  [
    "has a new field and no migrate",
    { initial: () => ({ entries: [], count: 0 }) },
    "lacks the field count; add migrate",
  ],
  ["has another kind of state and no migrate", { initial: () => new Map() }, "add migrate"],
  ["skips a version", { version: 3, migrate: noting("from 2") }, "the state has version 1; write migrate(old, from)"],
  ["throws in migrate", { migrate: spoiling }, "migrate failed: a bug"],
  ["returns nothing from migrate", { migrate: () => undefined }, "the state must be an object"],
  ["migrates to what is no plain data", { migrate: () => ({ home: new URL("file:///") }) }, "cannot be stored"],
  ["drops the command of a timer", { commands: {} }, "a timer waits for the command note"],
  ["refuses the input of a timer", { inputs: { note: z.number() } }, "a timer waits for the command note"],
])("an upgrade that %s is refused, and the old code finds its data", async (_, options, reason) => {
  const { cluster, client, deploy } = await newCluster();
  await expect(deploy(changed({ version: 2, ...options }))).rejects.toThrow(reason);
  await deploy(first);
  await cluster.advance(10);
  expect(await client.all()).toEqual({ entries: ["old", "timer"] });
});

test("after a failed migration, previous serves the old callers, but none of the new version", async () => {
  const { cluster, client, deploy } = await newCluster();
  const second = changed({ version: 2, previous: first, migrate: spoiling });
  await expect(deploy(second)).rejects.toThrow("a bug");
  expect(await client.note("still")).toBe(2);
  await expect(cluster.clientOf(second).note("new")).rejects.toThrow("a bug");
});

test("no call runs with older code than its caller's or the state's", async () => {
  const { cluster, client, deploy } = await newCluster();
  const second = changed({ version: 2 });
  await expect(cluster.clientOf(second).note("new")).rejects.toThrow("version 2 of the machine log cannot run");
  await deploy(second);
  await expect(deploy(first)).rejects.toThrow("version 2 of the machine log cannot run");
  await expect(client.note("stale")).rejects.toThrow("version 2 of the machine log cannot run");
  await deploy(second);
  expect(await client.all()).toEqual({ entries: ["old"] });
});

test("a machine is removed with its timers once the nodes lack it, and can begin anew", async () => {
  const { cluster, client, deploy } = await newCluster();
  await expect(cluster.removeMachine("log")).rejects.toThrow("take it out of their option machines first");
  await expect(cluster.removeMachine("synod/queues")).rejects.toThrow("the nodes still have");
  await deploy();
  expect([await cluster.removeMachine("log"), await cluster.removeMachine("log")]).toEqual([true, false]);
  await deploy(first);
  await cluster.advance(10);
  expect(await client.all()).toEqual({ entries: [] });
});
