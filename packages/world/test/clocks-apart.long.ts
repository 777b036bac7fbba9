/**
 * Clocks that run too fast or too slow for leases. The leader detects them, and has no lease if too few correct clocks are
 * left.
 */
import * as multi from "@synod/protocol/multi";
import { expect, test } from "vitest";
import { newSmallWorld } from "./small-world.ts";

const second = 1_000_000;
const lease = { ticks: 20, drift: 0.1 };

test.each([
  ["no wrong clock if two clocks are within the limit", 1.05, 2, 0],
  ["one wrong clock", 1.2, 1, 1],
  ["two wrong clocks, or its own is wrong", 1.2, 2, 2],
])("a leader finds %s", (_, rate, count, apart) => {
  const proposers = new Map<number, multi.Proposer>();
  const world = newSmallWorld("node", 4, {
    configuration: (given) => ({ ...given, lease }),
    proposer(configuration, node, random, clock) {
      const proposer = new multi.Proposer(configuration, node, random, { clock });
      proposers.set(node, proposer);
      return proposer;
    },
  });
  world.pass(second);
  const leader = world.leader();
  const fast = [1, 2, 3].filter((node) => node !== leader).slice(0, count);
  for (const node of fast) {
    for (const { pace } of world.victim(node).processes.values()) pace.tickMicroseconds /= rate;
  }
  const before = Number(proposers.get(leader)?.status().leasedReads);
  world.pass(second);
  expect(proposers.get(leader)?.status()).toMatchObject({
    state: "leading",
    clocksApart: apart === 0 ? "" : fast.join(","),
    hasLease: apart < 2,
  });
  expect(new Set(world.violations).size).toBe(apart);
  expect(before).toBeGreaterThan(0);
});
