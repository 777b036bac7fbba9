/**
 * Seeds of every protocol except multi, which has its own file. A protocol with a known flaw must show it.
 */
import { describe, expect, test } from "vitest";
import { simulate, simulations } from "../src/index.ts";
import { runSeeds } from "./seeds.ts";

/** The situations that the seeds of a protocol must reach to test it. */
const situations: Readonly<Record<string, readonly string[]>> = {
  basic: ["rejections", "values-found", "learned", "inquiries", "restarts"],
  "fast-byzantine": ["leader-changes", "slots-finished", "log-catch-ups", "trims", "vote-trims", "restarts"],
  byzantine: ["leader-changes", "views-with-votes", "repairs", "snapshots-restored", "relayed-requests", "restarts"],
  commit: ["votes-found", "votes-finished", "votes-replaced", "restarts-in-doubt", "conflicts", "busy-reads"],
  derecho: ["nulls", "joins-asked", "log-catch-ups", "snapshots-restored", "no-quorum", "trims", "restarts"],
  peers: ["late-founders", "claims", "members-replaced", "members-added", "members-removed", "majorities-lost"],
  fast: [
    ...["fast-slots", "classic-slots", "collisions", "coordinated-recoveries", "uncoordinated-recoveries"],
    ...["fall-backs", "returns-to-fast", "relays", "leader-changes", "log-catch-ups", "repairs", "trims", "restarts"],
  ],
};

/** The checker that finds each flaw, and the faults that bring it about. */
const flaws: Readonly<Record<string, { readonly checker: string; readonly faults?: readonly string[] }>> = {
  "two-phase": { checker: "progress" },
  "three-phase": { checker: "atomicity", faults: ["partition"] },
  "primary-backup": { checker: "split-brain", faults: ["partition"] },
};

const sound = simulations.filter(({ name, knownFlaw }) => knownFlaw === undefined && name !== "multi");

test.each(sound)("seeds of $name break no rule, and reach all expected situations", ({ name }) => {
  runSeeds(name, 7, situations[name] ?? ["restarts"]);
});

test.each(simulations.filter(({ knownFlaw }) => knownFlaw !== undefined))("$name shows its flaw", ({ name }) => {
  const { checker, faults = [] } = flaws[name] ?? { checker: "a checker in `flaws`" };
  const options = faults.length === 0 ? { protocol: name } : { protocol: name, faults };
  let found: string | undefined;
  for (let seed = 1; seed <= 200 && found === undefined; seed++) {
    found = simulate({ ...options, seed }).violation?.checker;
  }
  expect(found).toBe(checker);
});

describe.each(simulations)("$name", ({ name: protocol }) => {
  test("gives the same run for the same seed", () => {
    const [one, again] = [5, 5].map((seed) => simulate({ protocol, seed }));
    expect(again).toEqual(one);
  });
});

// Simulated peers have no clients.
describe.each(simulations.filter(({ name }) => name !== "peers"))("$name", ({ name: protocol }) => {
  test("has active clients until the end of the requested time", () => {
    const { history } = simulate({ protocol, seed: 2, seconds: 8, faults: ["none"] });
    const asked = history.filter(({ type }) => type === "invoke").map(({ time }) => Math.floor(time / 1_000_000));
    expect(asked).toEqual(expect.arrayContaining([1, 3, 5, 7]));
  });
});
