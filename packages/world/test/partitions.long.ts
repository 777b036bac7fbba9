import { expect, test } from "vitest";
import { simulate, simulationOf } from "../src/index.ts";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";

const partial = ["quorum-loss", "constrained-election", "chained"];

test.each(partial)("%s may last until the end, and clients still get answers", (name) => {
  const lasting = [];
  for (let seed = 1; seed <= 12 && lasting.length < 2; seed++) {
    const run = simulate({ seed, nodes: 5, faults: [name] });
    if (run.schedule.some((fault) => fault.lasting === true)) lasting.push(run);
  }
  expect(lasting.length).toBeGreaterThan(0);
  for (const run of lasting) {
    expect(run.violation).toBeUndefined();
    expect(run.reached["lasting-partitions"]).toBe(1);
    expect(run.faults[name]).toBeGreaterThan(0);
    const only = run.schedule.filter((fault) => fault.lasting !== true).map(({ index }) => index);
    const ending = simulate({ seed: run.seed, nodes: 5, faults: [name], only });
    expect(ending.reached["lasting-partitions"]).toBeUndefined();
    expect(ending.violation).toBeUndefined();
  }
});

test("a lasting partition without any quorum is a violation of progress", () => {
  const real = newMultiProtocol();
  const careless = simulationOf({
    ...real,
    // Each quorum needs all five nodes, but the setting claims otherwise.
    cast: (setting) => ({ ...real.cast(setting), spareNodes: 4, leaderNodes: 1 }),
  });
  const checkers = new Set<string | undefined>();
  for (let seed = 1; seed <= 100 && !checkers.has("progress"); seed++) {
    checkers.add(careless.run({ seed, nodes: 4, faults: ["chained", "constrained-election"] }).violation?.checker);
  }
  expect(checkers).toContain("progress");
});
