import { expect, test } from "vitest";
import { simulate, type Fault, type RunOptions } from "../src/index.ts";

const momentary = { microseconds: 0, nodes: [], amount: 0 };
/** The leader is disconnected when new members are chosen. */
const schedule: readonly Fault[] = [
  { ...momentary, index: 0, name: "replace-node", at: 300_000 },
  {
    ...momentary,
    index: 1,
    name: "partition",
    at: 0,
    microseconds: 900_000,
    trigger: { reached: "memberships-chosen", after: 1, part: "leader" },
  },
];
const options: RunOptions = {
  seed: 1,
  nodes: 3,
  seconds: 2,
  clients: 2,
  membersChange: true,
  cornerCases: false,
  schedule,
};

test("a fault waits for its situation and affects the leader at that moment, and the schedule repeats the run", () => {
  const run = simulate(options);
  expect(run.violation).toBeUndefined();
  const [, fault] = run.schedule;
  expect(fault?.began).toBeGreaterThan(300_000);
  expect(fault?.nodes).toHaveLength(1);
  expect(simulate({ ...options, schedule: run.schedule }).hash).toBe(run.hash);
});

test("a fault whose situation does not occur never begins", () => {
  const { faults, schedule: drawn } = simulate({ ...options, only: [1] });
  expect(faults).toEqual({});
  expect(drawn).toEqual([schedule[1]]);
});
