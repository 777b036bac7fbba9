import { jsonMachine } from "@synod/machines/internal";
import { describe, expect, test } from "vitest";
import { jsonWorkload, shrink, simulate, simulationOf } from "../../src/index.ts";
import type { Fault, Run, RunOptions } from "../../src/index.ts";
import { Ending, watchMessages } from "../../src/internal.ts";
import { newMultiProtocol } from "../../src/protocols/multi/multi.ts";

/**
 * Executes imitated runs. `breaks` returns the checker that finds a violation with these faults and clients. The last fault
 * lasts until the end.
 */
function executorOf(breaks: (faults: ReadonlySet<number>, clients: number) => string | undefined) {
  const schedule: readonly Fault[] = Array.from({ length: 40 }, (_, index) => ({
    index,
    name: "loss",
    at: index * 1000,
    microseconds: 10,
    nodes: [],
    amount: 0,
    ...(index === 39 ? { lasting: true } : {}),
  }));
  let runs = 0;
  const execute = ({ seed, only, clients = 5 }: RunOptions): Run => {
    runs += 1;
    const struck = schedule.filter(({ index }) => only?.includes(index) !== false).map(({ index }) => index);
    const checker = breaks(new Set(struck), clients);
    return {
      protocol: "none",
      seed,
      hash: `${struck.join()} ${clients}`,
      events: 1,
      simulatedSeconds: 1,
      faults: {},
      reached: {},
      violation: checker === undefined ? undefined : { checker, message: "broken", at: 30_000 },
      schedule: schedule.filter(({ index }) => struck.includes(index)),
      clients,
      history: [],
    };
  };
  return { execute, runs: () => runs };
}

test("shrinking leaves only the faults and clients that cause the violation", () => {
  const { execute, runs } = executorOf((faults, clients) =>
    faults.has(3) && faults.has(17) && clients >= 2 ? "p2c" : undefined,
  );
  const shrunk = shrink(execute, { seed: 9, nodes: 3 });
  expect(shrunk.options).toEqual({ seed: 9, nodes: 3, only: [3, 17], clients: 2 });
  expect(shrunk.run.hash).toBe("3,17 2");
  expect(shrunk.runs).toBe(runs());
  expect(runs()).toBeLessThan(100);
});

test("shrinking leaves no faults if the violation needs none", () => {
  const { execute } = executorOf(() => "p2c");
  expect(shrink(execute, { seed: 1 }).options).toEqual({ seed: 1, only: [], clients: 1 });
});

test("shrinking keeps a lasting fault that causes the violation, even if it begins later", () => {
  const { execute } = executorOf((faults) => (faults.has(3) && faults.has(39) ? "p2c" : undefined));
  expect(shrink(execute, { seed: 1 }).options.only).toEqual([3, 39]);
});

test("shrinking ignores violations that another checker finds", () => {
  const { execute } = executorOf((faults) => (faults.has(3) && faults.has(4) ? "p2c" : "progress"));
  expect(shrink(execute, { seed: 1 }).options.only).toEqual([3, 4]);
});

test("a run with some faults removed can be shrunk further", () => {
  const { execute } = executorOf((faults) => (faults.has(5) ? "p2c" : undefined));
  expect(shrink(execute, { seed: 1, only: [4, 5, 39] }).options.only).toEqual([5]);
});

test("shrinking stops at the limit of runs, with a run that still breaks the rule", () => {
  const { execute, runs } = executorOf((faults) => (faults.has(3) && faults.has(17) ? "p2c" : undefined));
  const shrunk = shrink(execute, { seed: 1 }, { runs: 5 });
  expect(runs()).toBe(5);
  expect(shrunk.run.violation?.checker).toBe("p2c");
  expect(shrunk.options.only).toEqual(expect.arrayContaining([3, 17]));
});

test("a run that breaks no rule cannot be shrunk", () => {
  const { execute } = executorOf(() => undefined);
  expect(() => shrink(execute, { seed: 4 })).toThrow("seed 4: expected a run that breaks a rule");
});

describe("a run that cannot be repeated is refused:", () => {
  const machineWith = (moment: () => number) => () =>
    jsonMachine({
      name: "moments/1",
      initial: () => ({ last: 0 }),
      apply: (state: { last: number }) => (state.last = moment()),
      query: ({ last }) => last,
    });
  const workload = jsonWorkload({ next: () => ({ command: null }) });

  test.each([
    ["Math.random", Math.random],
    ["Date.now", Date.now],
  ])("%s in a machine", (_name, moment) => {
    expect(() => shrink(simulate, { seed: 1, machine: machineWith(moment), workload })).toThrow(
      "seed 1: this run cannot be repeated, because the state machine or the workload is not deterministic",
    );
  });
});

test("a run with a known bug is shrunk to a few faults, and always to the same ones", () => {
  const broken = simulationOf(
    newMultiProtocol({
      configuration: (configuration) => ({
        ...configuration,
        quorums: { ...configuration.quorums, phase1: 1, phase2: 1 },
      }),
    }),
  );
  const execute = (options: RunOptions): Run => broken.run({ ...options, nodes: 3 });
  const seeds = Array.from({ length: 60 }, (_, index) => index + 1);
  const failing = seeds
    .map((seed) => execute({ seed }))
    .find(({ violation, schedule }) => {
      return violation !== undefined && schedule.filter(({ at }) => at <= violation.at).length >= 3;
    });
  if (failing === undefined) throw new Error("expected one of the seeds to fail after some faults");
  const shrunk = shrink(execute, { seed: failing.seed });
  expect(shrunk.run.violation?.checker).toBe(failing.violation?.checker);
  expect(shrunk.options.only?.length).toBeLessThanOrEqual(2);
  expect(shrink(execute, { seed: failing.seed })).toEqual(shrunk);

  // Watching a run does not change it.
  const ending = new Ending(10);
  const watched = execute({ ...shrunk.options, ...watchMessages(ending.take) });
  expect(watched).toEqual(shrunk.run);
  const { messages, outcome } = ending.trace(watched);
  expect(messages).toHaveLength(10);
  expect(outcome.summary).toContain(watched.violation?.message);
  const end = watched.violation?.at ?? 0;
  for (const { at } of messages) expect(at).toBeLessThanOrEqual(end);
});
