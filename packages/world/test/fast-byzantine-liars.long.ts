import { expect, test } from "vitest";
import { faultKinds, simulate } from "../src/internal.ts";

const lies = faultKinds.filter(({ group }) => group === "liars").map(({ name }) => name);
const seeds = [1, 2, 3, 4, 5];
const options = { protocol: "fast-byzantine", nodes: 6 };

test.each(lies)("%s occurs when requested, and breaks no rule if one of six nodes lies", (name) => {
  const runs = seeds.map((seed) => simulate({ ...options, seed, liars: 1, faults: [name] }));
  expect(runs.map(({ violation }) => violation)).toEqual(seeds.map(() => undefined));
  expect(runs.filter(({ faults }) => (faults[name] ?? 0) > 0).length).toBeGreaterThan(1);
});

test("the checkers find that two liars of six nodes make honest nodes learn wrong values", () => {
  const faults = ["equivocation", "forgery"];
  const found = [8, 10, 12, 14].map((seed) => simulate({ ...options, seed, liars: 2, faults }).violation?.checker);
  expect(found.some((checker) => checker === "agreement" || checker === "learning")).toBe(true);
});
