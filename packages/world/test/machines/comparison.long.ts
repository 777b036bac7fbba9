import { describe, expect, test } from "vitest";
import { microsecondsPerSecond, type Fault } from "../../src/internal.ts";
import { runWithDamage, type DamagedRun, type DamageOptions } from "./damaged-replicas.ts";

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
/** Spreads the damage over the run. */
const timeOf = (seed: number): number => 1.5 + ((seed * 0.37) % 1);
const run = (options: DamageOptions): DamagedRun =>
  runWithDamage({ nodes: 3, seconds: 4, membersChange: false, cornerCases: false, longValues: false, ...options });

/** Each entry stops nodes from a time until another one, in seconds. */
function stops(...entries: (readonly [nodes: number[], from: number, until: number])[]): Fault[] {
  return entries.map(([nodes, from, until], index) => {
    const at = Math.round(from * microsecondsPerSecond);
    const end = Math.round(until * microsecondsPerSecond);
    return { index, name: "node-kill", nodes, at, microseconds: end - at, amount: 0 };
  });
}

const right = { mark: 0, answers: true };

describe("correct replicas raise no alarm under any fault", () => {
  test.each([
    ["leases and compaction", { leasesAndTransactions: true, locksAndWatches: false }],
    ["whatever the seed draws", {}],
  ])("with %s", (_name, options) => {
    const runs = seeds(5).map((seed) => runWithDamage({ seed, damages: [], longValues: false, ...options }));
    expect(runs.flatMap(({ violation }) => violation ?? [])).toEqual([]);
    expect(runs.some(({ ends, reached }) => reached["snapshots-restored"] && ends[0]?.hasAgreed)).toBe(true);
  });
});

describe("a damaged replica stops answering, and is repaired", () => {
  test.each<[string, Partial<DamageOptions>, number | "leader"]>([
    ["on any node", { faults: ["none"] }, 2],
    ["on the leader", { faults: ["none"] }, "leader"],
    ["while nodes crash and messages are lost", { faults: ["node-crash", "node-kill", "late-frames", "clog"] }, 1],
    ["while members change", { nodes: 5, membersChange: true, faults: ["add-node", "replace-node"] }, "leader"],
  ])("%s", (_name, options, node) => {
    const runs = seeds(3).map((seed) => run({ seed, damages: [{ node, at: timeOf(seed) }], ...options }));
    // A run ends only when all running replicas answer, and have the same mark.
    for (const each of runs) expect(each).toMatchObject({ violation: undefined, infected: [] });
    expect(runs.flatMap(({ alarms }) => alarms)).toContainEqual(
      expect.stringMatching(/after slot \d+, node \d+ has another state than the majority/),
    );
  });

  test("two of five", () => {
    const damages = [1, 2].map((node) => ({ node, at: 2 }));
    const { violation, ends } = run({ seed: 1, nodes: 5, faults: ["none"], damages });
    expect({ violation, ends }).toMatchObject({ violation: undefined, ends: Array(5).fill(right) });
  });
});

test("a replica that is behind does not copy a damaged state", () => {
  for (const seed of seeds(4)) {
    const damages = [{ node: 1, at: 2.2 }];
    const { infected, ends, violation } = run({ seed, damages, schedule: stops([[3], 1.3, 2.5]) });
    expect(infected).toEqual([]);
    // If node 3 needs a snapshot and none is confirmed, nobody knows whether node 1 or node 2 is right.
    if (violation === undefined) expect(ends).toMatchObject([right, right, right]);
    else expect(ends.slice(0, 2)).toMatchObject([{ answers: false }, { mark: 0, answers: false }]);
  }
});

describe("if two of three are damaged in different ways", () => {
  const damages = [1, 2].map((node) => ({ node, at: 1.5, recurs: true }));
  const restart = (at: number) =>
    [1, 2, 3].map((node) => [[node], at, at + 0.1] as const satisfies Parameters<typeof stops>[0]);

  test("none answers, and none takes the state of another one", () => {
    const { ends, infected, alarms } = run({ seed: 1, damages, faults: ["none"] });
    expect({ ends, infected }).toMatchObject({
      ends: [1, 2, 0].map((mark) => ({ mark, answers: false })),
      infected: [],
    });
    expect(alarms.at(-1)).toContain("no majority is equal");
  });

  // With seed 57, the replay takes long and finds comparisons from before the damage.
  test.each([
    [1, 1],
    [2, 1],
    [3, 1],
    [2, 57],
  ])("all take the state of the trusted node %i, and keep it after the next start, seed %i", (node, seed) => {
    const trust = { node, from: 4, until: 5 };
    const { violation, ends } = run({
      seed,
      seconds: 12,
      clients: 1,
      damages,
      trust,
      schedule: stops(...restart(4), ...restart(10)),
    });
    expect({ violation, ends }).toMatchObject({
      violation: undefined,
      ends: Array(3).fill({ mark: node % 3, answers: true }),
    });
  });

  test.each(seeds(4))("the others wait for a trusted node that is behind and starts later, seed %i", (seed) => {
    const trust = { node: 2, from: 4, until: 8 };
    const schedule = stops([[1, 3], 4, 4.1], [[2], 3.5, 7]);
    const { violation, ends, alarms } = run({ seed, seconds: 10, clients: 1, damages, trust, schedule });
    expect({ violation, ends }).toMatchObject({
      violation: undefined,
      ends: Array(3).fill({ mark: 2, answers: true }),
    });
    expect(alarms).toContainEqual(expect.stringContaining("SYNOD_TRUST_NODE is 2, and this node waits"));
  });

  test("a trusted node that does not exist is refused", () => {
    const trust = { node: 7, from: 4, until: 5 };
    const { ends, alarms } = run({ seed: 1, seconds: 5, clients: 1, damages, trust, schedule: stops(...restart(4)) });
    expect(ends.filter(({ answers }) => answers)).toEqual([]);
    expect(alarms.at(-1)).toContain("SYNOD_TRUST_NODE is 7, but the nodes with a replica are 1, 2, 3");
  });
});
