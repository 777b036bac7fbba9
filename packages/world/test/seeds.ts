/**
 * Seeds of one protocol under all usual faults. A seed always gives the same run, so `synod replay SEED --protocol NAME`
 * repeats one that fails.
 */
import { expect } from "vitest";
import { simulate } from "../src/index.ts";

/** A situation that no run has reached after this many seeds counts as missing. */
const mostSeeds = 150;

/**
 * Runs seeds until the runs have reached these situations, but at least `count`. None may break a rule.
 *
 * @param situations names that runs count in `reached`
 * @returns how often the runs reached each situation
 */
export function runSeeds(protocol: string, count: number, situations: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  const missing = new Set(situations);
  const hashes = new Set<string>();
  let seed = 1;
  for (; seed <= count || (seed <= mostSeeds && missing.size > 0); seed++) {
    const run = simulate({ protocol, seed });
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    for (const [name, count] of Object.entries(run.reached)) {
      missing.delete(name);
      counts[name] = (counts[name] ?? 0) + count;
    }
    hashes.add(run.hash);
  }
  expect([...missing]).toEqual([]);
  // Each seed gives a different run.
  expect(hashes.size).toBe(seed - 1);
  return counts;
}
