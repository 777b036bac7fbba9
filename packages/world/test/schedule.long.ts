import { expect, test } from "vitest";
import { simulate, usualFaults } from "../src/internal.ts";

test("every usual kind of fault occurs within 150 seeds", () => {
  const missing = new Set(usualFaults);
  // With one client and three nodes a run takes a third of the time, and its faults are drawn as in any run.
  for (let seed = 1; seed <= 150 && missing.size > 0; seed++) {
    for (const name of Object.keys(simulate({ seed, nodes: 3, clients: 1 }).faults)) missing.delete(name);
  }
  expect([...missing]).toEqual([]);
});

test.each(usualFaults)("%s occurs when requested", (name) => {
  // More clients would take longer, and change nothing about the faults.
  const options = { nodes: 3, clients: 1, separateNodes: false, faults: [name] };
  expect([1, 2, 3].some((seed) => (simulate({ ...options, seed }).faults[name] ?? 0) > 0)).toBe(true);
});
