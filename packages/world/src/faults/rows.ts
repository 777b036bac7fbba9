/** Faults at the moments when the stored rows and the snapshot of a node do not fit each other, or rely on each other. */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Fault, Part } from "./fault.ts";

const aims: readonly (readonly [name: string, reached: string, part: Part])[] = [
  ["node-crash", "rows-imported", "importer"],
  ["node-crash", "rows-synced", "leader"],
  ["latent-corruption", "rows-synced", "leader"],
  ["disk-lost", "rows-synced", "holder"],
];

export function faultsForRows(randomness: Randomness): readonly Omit<Fault, "index">[] {
  return randomness.sample(aims, randomness.integer(0, 2)).map(([name, reached, part]) => ({
    name,
    at: randomness.integer(0, 1000) * ms,
    microseconds: randomness.integer(1, 500) * ms,
    nodes: [],
    amount: 0,
    trigger: { reached, after: randomness.integer(1, randomness.pick([1, 20]) * ms), part },
  }));
}
