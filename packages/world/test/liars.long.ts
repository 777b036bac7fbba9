import { expect, test } from "vitest";
import { faultKinds, simulate } from "../src/internal.ts";

const lies = faultKinds.filter(({ group }) => group === "liars").map(({ name }) => name);
const seeds = Array.from({ length: 3 }, (_, index) => index + 1);

test.each(lies)("%s occurs when requested, and breaks no rule", (name) => {
  const runs = seeds.map((seed) => simulate({ protocol: "byzantine", seed, nodes: 4, liars: 1, faults: [name] }));
  expect(runs.map(({ violation }) => violation)).toEqual(seeds.map(() => undefined));
  expect(runs.filter(({ faults }) => (faults[name] ?? 0) > 0).length).toBeGreaterThan(1);
});

test("there are no lies without liars, or in a protocol that does not tolerate them", () => {
  for (const protocol of ["byzantine", "multi"]) {
    const { faults } = simulate({ protocol, seed: 2, liars: 0, faults: ["liars"] });
    expect(faults).toEqual({});
  }
});

test("the checkers find that honest nodes disagree if there is one liar more than tolerated", () => {
  const found = new Set<string | undefined>();
  for (let seed = 1; seed <= 30 && !found.has("agreement"); seed++) {
    const faults = ["equivocation"];
    found.add(simulate({ protocol: "byzantine", seed, nodes: 4, liars: 2, faults }).violation?.checker);
  }
  expect([...found]).toContain("agreement");
});
