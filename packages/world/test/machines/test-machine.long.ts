import { defineMachine, type CommandContext } from "@synod/machines";
import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { testMachine } from "../../src/index.ts";
import { checkOrder } from "../../src/machines/calls.ts";
import { auctions, calls } from "./auctions.ts";

interface Log {
  last: number;
}

interface Parts {
  initial?: () => Log;
  migrate?: (state: Log) => Log;
  write?: (state: Log, input: { id: number }, context: CommandContext) => unknown;
  ring?: (state: Log, input: { id: number }) => unknown;
  read?: (state: Log) => unknown;
}

/** Tests a correct machine in which some parts are replaced. */
function testWith(parts: Parts, seeds: number | number[] = 2) {
  const { initial = () => ({ last: 0 }), migrate, ring = () => 0, read = () => 0 } = parts;
  const { write = (_state, input, { after }) => void after(86_400_000)["ring"]?.(input) } = parts;
  const options = { name: "log", initial, commands: { write, ring }, queries: { read } };
  const previous = migrate && defineMachine(import.meta, { ...options, version: 1 });
  const machine = defineMachine(import.meta, { ...options, version: 2, ...(previous && { previous, migrate }) });
  return testMachine(machine, { seeds, calls: (log, _random, id) => (id % 2 === 0 ? log.read() : log.write({ id })) });
}

test("a correct machine passes, with its timers and its upgrade", async () => {
  const kinds = new Set<string>();
  const answers: string[] = [];
  await testMachine(auctions, {
    seeds: 2,
    calls: (machine, random, step) =>
      step % 7 === 0 ? machine.open(`other ${step}`).answered((id) => answers.push(id)) : calls(machine, random, step),
    invariant(state, { kind }) {
      kinds.add(kind);
      return [...state.values()].every(({ closings }) => closings <= 1);
    },
  });
  expect([...kinds].sort()).toEqual(["command", "initial", "migrate", "timer"]);
  expect(answers).toContainEqual(expect.stringMatching(/^other \d+$/));
});

test("commands need not be deterministic, and the invariant sees what has taken effect", async () => {
  const machine = defineMachine(import.meta, {
    name: "ids",
    version: 1,
    initial: () => [randomUUID()] as string[],
    commands: { add: (ids) => ids.unshift(`${randomUUID()} ${Date.now()} ${Math.random()}`) && ids[0] },
  });
  let seen: string[] = [];
  const told: unknown[] = [];
  await testMachine(machine, {
    seeds: [2],
    calls: (ids) => ids.add().answered((id) => told.push(id)),
    invariant(ids, { kind, answer }) {
      if (kind === "command") expect(ids).toEqual([answer, ...seen]);
      seen = ids;
    },
  });
  expect(told).not.toEqual([]);
  expect(seen).toEqual(expect.arrayContaining(told));
});

test("a command can call the machines of the option machines, and no others", async () => {
  const sum = defineMachine(import.meta, { ...adding, version: 1 });
  const caller = defineMachine(import.meta, {
    name: "caller",
    version: 1,
    initial: () => ({ last: 0 }),
    commands: { call: (state, _input, { machine }) => (state.last = machine(sum).add()) },
  });
  let count = 0;
  const tested = (machines: (typeof sum)[]) =>
    testMachine(caller, { seeds: 1, machines, calls: (it) => it.call(), invariant: ({ last }) => last === count++ });
  await tested([sum]);
  count = 0;
  await expect(tested([])).rejects.toThrow("add it to the option machines of testMachine");
});

test.for<[string, Parts, string]>([
  ["a timer that throws", { ring: () => JSON.parse("") }, "the timer ring of the machine log failed"],
  ["a migration that throws", { migrate: () => JSON.parse("") }, "cannot begin: migrate failed"],
])("reports %s", async ([, parts, message]) => {
  await expect(testWith(parts)).rejects.toThrow(new RegExp(message));
});

const adding = { name: "sum", initial: () => ({ sum: 0 }), commands: { add: (state: { sum: number }) => ++state.sum } };

test("clocks that differ by more than a minute are no error of the machine", async () => {
  const sum = defineMachine(import.meta, { ...adding, version: 1, queries: { get: (state) => state.sum } });
  await expect(
    testMachine(sum, { seeds: [4], calls: (machine, random) => (random.chance(0.5) ? machine.add() : machine.get()) }),
  ).resolves.toHaveLength(1);
});

test("a test fails if its faults have kept the machine from being upgraded", async () => {
  const previous = defineMachine(import.meta, { ...adding, version: 1 });
  const sum = defineMachine(import.meta, { ...adding, version: 2, previous, migrate: (state) => state });
  const tested = testMachine(sum, { seeds: 1, faults: ["network", "process"], calls: (machine) => machine.add() });
  await expect(tested).rejects.toThrow("the machine sum was not tested");
});

test("the seed of an error repeats it", async () => {
  const parts = { ring: () => JSON.parse(`${Date.now()} ${Math.random()}`) };
  const { message, seed } = await testWith(parts, [17]).catch((failure) => failure);
  expect(message).toContain("Repeat this run with { seeds: [17] }");
  await expect(testWith(parts, [seed])).rejects.toThrow(message);
});

test("names the command after which the invariant fails", async () => {
  await expect(testMachine(auctions, { calls, seeds: [2], invariant: (state) => state.size < 2 })).rejects.toThrow(
    /the invariant fails after the command open\("lot \d+"\)/,
  );
});

test("each call that the test returns is made", async () => {
  const options = { name: "once", version: 1, initial: () => ({}), queries: { read: () => 0 } };
  const machine = defineMachine(import.meta, { ...options, commands: { setUp: () => 0 } });
  let count = 0;
  const runs = await testMachine(machine, {
    faults: ["none"],
    beforeRun: () => (count = 0),
    calls: (once) => (count++ === 0 ? once.setUp() : once.read()),
  });
  expect(runs.map(({ reached }) => reached["machine-command"])).toEqual(runs.map(() => 1));
});

test("finds an upgrade that drops the command of the only waiting timer", async () => {
  const options = { name: "trial", initial: () => ({ uses: 0 }) };
  const previous = defineMachine(import.meta, {
    ...options,
    version: 1,
    commands: {
      use: (state, _input, { after }) => state.uses++ === 0 && after(30 * 86_400_000).expire(),
      expire: () => 0,
    },
  });
  const machine = defineMachine(import.meta, { ...options, version: 2, previous, commands: { use: () => 0 } });
  await expect(testMachine(machine, { calls: (trial) => trial.use() })).rejects.toThrow(
    "a timer waits for the command expire",
  );
});

test("an assertion about an answer names the seed", async () => {
  const testing = testMachine(auctions, {
    seeds: [2],
    calls: (machine, _random, step) => machine.open(`${step}`).answered(() => expect.fail("wrong id")),
  });
  await expect(testing).rejects.toThrow("wrong id. Repeat this run with { seeds: [2] }");
});

test("refuses wrong options by name", async () => {
  // @ts-expect-error there is no such option
  await expect(testMachine(auctions, { calls, seed: 1 })).rejects.toThrow("there is no option seed");
  await expect(testMachine(auctions, { calls, seeds: 0 })).rejects.toThrow("seeds: expected");
  // @ts-expect-error the input has a type
  await expect(testMachine(auctions, { calls: (machine) => void machine.open(1) })).rejects.toThrow("calls: expected");
});

test("an answer from a state before an earlier answer is not linearizable", () => {
  const call = (process: number, state: number) => [
    { process, type: "invoke", f: "read", key: "", value: "read()", time: process } as const,
    { process, type: "ok", f: "read", key: "", value: { states: [state] }, time: process } as const,
  ];
  const reports: string[] = [];
  checkOrder([...call(1, 5), ...call(2, 5), ...call(3, 4)], (_checker, message) => void reports.push(message));
  expect(reports).toEqual([expect.stringContaining("read() is older than batch 5")]);
});
