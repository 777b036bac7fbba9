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
  let runs = 0;
  // More clients would take longer, and change nothing about the faults.
  for (let seed = 1; seed <= 10 && runs < 3; seed++) {
    if ((simulate({ seed, nodes: 3, clients: 1, separateNodes: false, faults: [name] }).faults[name] ?? 0) > 0)
      runs += 1;
  }
  expect(runs).toBe(3);
});
