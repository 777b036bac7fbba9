import { expect, test } from "vitest";
import { simulate } from "../src/index.ts";
import type { RunOptions } from "../src/run/options.ts";

/** Node 3 is disconnected until the others have trimmed their logs. After that, it loses many messages. */
const lossyReturn: Omit<RunOptions, "seed"> = {
  nodes: 3,
  seconds: 3,
  schedule: [
    { index: 0, name: "partition", at: 200_000, microseconds: 1_800_000, nodes: [3], amount: 0 },
    { index: 1, name: "loss", at: 1_900_000, microseconds: 1_000_000, nodes: [], amount: 0.4 },
  ],
};

/** Situations of Multi-Paxos that certain faults must cause within a few seeds. Otherwise, no checker would test them. */
test.each<readonly [reached: string, by: Omit<RunOptions, "seed">]>([
  ["leaders-transferred", { faults: ["transfer-leader"] }],
  ["stalled-leaders-replaced", { faults: ["disk-stall"] }],
  ["full-disks-healed", { faults: ["disk-full"] }],
  ["reads-on-full-disks", { faults: ["disk-full"] }],
  ["snapshots-resumed", lossyReturn],
])("%s occurs within 30 seeds", (reached, by) => {
  const seeds = Array.from({ length: 30 }, (_, index) => index + 1);
  expect(seeds.some((seed) => (simulate({ ...by, seed }).reached[reached] ?? 0) > 0)).toBe(true);
});
