/**
 * Runs that once broke a rule, with unusual clusters or combinations of faults. Each test names the fault that it found. Seeds
 * with the usual options are not repeated here, because each change of a protocol or of the simulator gives them other runs.
 */
import { expect, test } from "vitest";
import { simulate, type Fault } from "../src/index.ts";

/** The simulator did not have these clients when it found the seeds. */
const asFound = { leasesAndTransactions: false } as const;

test("seed 91 of generalized: repeated commands filled small instances, and new commands had to wait for ever", () => {
  const faults = ["partition", "loss", "delay"] as const;
  expect(simulate({ protocol: "generalized", nodes: 4, faults, seed: 91 }).violation).toBeUndefined();
});

test("seed 54, with lost disks and replaced nodes: the administrator sent its request only to a lost node, for ever", () => {
  const faults = ["replace-node", "disk-lost", "node-crash", "several-crash"] as const;
  expect(simulate({ nodes: 3, faults, seed: 54, ...asFound }).violation).toBeUndefined();
});

test("seed 113, with late messages of a leader: its reads waited for a slot that was never chosen, and left no room for others", () => {
  const momentary = { microseconds: 0, nodes: [], amount: 0, at: 0 };
  const schedule: readonly Fault[] = [
    { ...momentary, index: 0, name: "duplication", microseconds: 3_000_000, amount: 0.5 },
    {
      ...momentary,
      index: 2,
      name: "late-frames",
      microseconds: 3_000_000,
      until: "restarts",
      trigger: { reached: "leader-changes", after: 189_000, part: "leader" },
    },
    {
      ...momentary,
      index: 3,
      name: "role-crash",
      microseconds: 1,
      amount: 1,
      trigger: { reached: "leaders-replaced", after: 42_000, part: "leader" },
    },
  ];
  const options = { nodes: 3, seconds: 3, clients: 3, membersChange: true, cornerCases: true, locksAndWatches: false };
  expect(simulate({ ...asFound, ...options, seed: 113, schedule }).violation).toBeUndefined();
});

test("seeds 6 and 17 of cheap, with two nodes: a main was lost for good although the other one needed it", () => {
  for (const seed of [6, 17])
    expect(simulate({ protocol: "cheap", nodes: 2, seed, ...asFound }).violation).toBeUndefined();
});

test("seed 6 of derecho, with lost disks and crashes: a node with an empty log was treated as the member before the loss", () => {
  const { violation, reached } = simulate({ protocol: "derecho", faults: ["disk-lost", "node-crash"], seed: 6 });
  expect(violation).toBeUndefined();
  expect(reached["logs-begun-anew"]).toBe(2);
});

test("seed 1798230215439 of cheap: a removed node led the former members, and the checker took the real leader for deposed", () => {
  const only = [3, 4, 6, 11, 13, 14, 15, 16, 17, 19, 21];
  const { violation, reached } = simulate({ protocol: "cheap", seed: 1798230215439, only, separateNodes: false });
  expect(violation).toBeUndefined();
  expect(reached["transfer-leader-done"]).toBe(1);
});

test("seed 1798919252076 of byzantine: the checker missed the first ballot in a log whose new segment had lost its name", () => {
  const { violation, reached } = simulate({ protocol: "byzantine", seed: 1798919252076 });
  expect(violation).toBeUndefined();
  expect(reached["lost-names"]).toBeGreaterThan(0);
});

test("seed 1798922731990 of fast-byzantine: the checker missed a snapshot that a fault damaged just before it was reported", () => {
  const { violation, reached } = simulate({ protocol: "fast-byzantine", seed: 1798922731990 });
  expect(violation).toBeUndefined();
  expect(reached["corruption-detected"]).toBeGreaterThan(0);
});

test("seed 1802597556939 of fast-byzantine: each snapshot was replaced before a learner had fetched all its parts", () => {
  const { violation, reached } = simulate({ protocol: "fast-byzantine", seed: 1802597556939 });
  expect(violation).toBeUndefined();
  expect(reached["snapshot-parts"]).toBeGreaterThan(0);
});

test("seed 1814143779994 of byzantine: a learner asked only its own acceptor, which had stopped on a damaged log", () => {
  const { violation, reached } = simulate({ protocol: "byzantine", seed: 1814143779994 });
  expect(violation).toBeUndefined();
  expect(reached["storage-corrupt"]).toBe(1);
});

test("seed 1799105236392 of commit: a fault removed a new segment without records, whose loss no node can notice", () => {
  expect(simulate({ protocol: "commit", seed: 1799105236392 }).violation).toBeUndefined();
});

test("seed 1799108237376 of generalized: an acceptor promised nothing, and its learner did not know that it was behind", () => {
  const { violation, reached } = simulate({ protocol: "generalized", seed: 1799108237376 });
  expect(violation).toBeUndefined();
  expect(reached["lasting-partitions"]).toBe(1);
});

test("seed 1799120247508 of byzantine: proposers relayed served requests to each other for ever", () => {
  const { violation, reached } = simulate({ protocol: "byzantine", seed: 1799120247508, only: [0] });
  expect(violation).toBeUndefined();
  expect(reached["relayed-requests"]).toBeGreaterThan(0);
});

test("seed 1799120543870 of peers: the checker blamed a founder for a peer that had begun alone since its answer", () => {
  const { violation, reached } = simulate({ protocol: "peers", seed: 1799120543870, only: [0, 2, 3, 4] });
  expect(violation).toBeUndefined();
  expect(reached["founders"]).toBe(2);
});

test("seed 1799122574958 of peers: a peer that did not know of its own removal asked to remove a member", () => {
  const { violation, reached } = simulate({ protocol: "peers", seed: 1799122574958, only: [2, 4, 6, 7] });
  expect(violation).toBeUndefined();
  expect(reached["members-removed"]).toBeGreaterThan(0);
});

test("seed 1799123303143 of peers: the only founder began its node again, on a copy from before its start", () => {
  const { violation, reached } = simulate({ protocol: "peers", seed: 1799123303143, only: [2, 5, 6] });
  expect(violation).toBeUndefined();
  expect(reached["founders"]).toBe(1);
});

test("seed 1799124187347 of peers: the checker blamed a founder on an old copy, whose list led to no survivor", () => {
  const { violation, reached } = simulate({ protocol: "peers", seed: 1799124187347, only: [1, 7, 8] });
  expect(violation).toBeUndefined();
  expect(reached["founders"]).toBe(2);
});

test("seed 1799124197000 of byzantine: a liar kept an acceptor one ballot ahead of the others", () => {
  const run = { protocol: "byzantine", seed: 1799124197000, nodes: 4, only: [0, 1, 3, 4, 7, 12], clients: 5 };
  const { violation, reached } = simulate(run);
  expect(violation).toBeUndefined();
  expect(reached["new-views"]).toBeGreaterThan(0);
});

test("seed 1799125843352 of fast: a slow phase 1 used up the time of each classic term", () => {
  const { violation, reached } = simulate({ protocol: "fast", seed: 1799125843352, nodes: 4, only: [1, 2, 4] });
  expect(violation).toBeUndefined();
  expect(reached["fall-backs"]).toBeGreaterThan(0);
});

test("seed 1799125874054 of generalized: a learner that did not hear the leader never caught up", () => {
  const run = { protocol: "generalized", seed: 1799125874054, seconds: 8, only: [1], clients: 1 };
  const { violation, reached } = simulate(run);
  expect(violation).toBeUndefined();
  expect(reached["lasting-partitions"]).toBe(1);
});
