/**
 * The machines of runs whose quota is often full, and the checker of that quota. Texts make up most of their size, so the checker
 * needs no estimate of memory.
 */
import { defineMachine, type CommandContext } from "@synod/machines/internal";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import type { NextCall } from "./calls.ts";
import type { QuotaJudge } from "./model.ts";
import type { PlainMachines } from "./plain-machines.ts";

interface Shelf {
  readonly texts: Map<string, string>;
}

const names = ["a", "b", "c", "d", "e"];
/** The most memory that both machines take besides their texts. */
const overheadBytes = 1600;
/** There is room for about half of the longest texts. */
export const shelfQuotaBytes = 4500;

/** A refused command must not change this machine either. */
export const counter = defineMachine(import.meta, {
  name: "counter",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: { add: (state) => (state.count += 1) },
});

export const shelf = defineMachine(import.meta, {
  name: "shelf",
  version: 1,
  initial: (): Shelf => ({ texts: new Map() }),
  commands: {
    put(
      { texts }: Shelf,
      { id, name, length }: { readonly id: number; readonly name: string; readonly length: number },
      { machine }: CommandContext,
    ) {
      texts.set(name, String(id).padEnd(length, "."));
      return machine(counter).add();
    },
    remove: ({ texts }: Shelf, name: string) => texts.delete(name),
  },
  queries: { lengths: ({ texts }: Shelf) => Array.from(texts, ([name, { length }]) => `${name} ${length}`).join() },
});

export const shelfCalls: NextCall<typeof shelf> = (machine, random, id) => {
  const name = random.pick(names);
  if (random.chance(0.2)) return machine.lengths();
  return random.chance(0.1) ? machine.remove(name) : machine.put({ id, name, length: random.pick([300, 1500, 1500]) });
};

export function shelfQuota(report: Report, reached: Tally): QuotaJudge {
  let refusals = 0;
  return (before, after, isRefused) => {
    const sizeBytes = textBytes(after);
    const addedBytes = sizeBytes - textBytes(before);
    const mayRefuse = addedBytes > 0 && sizeBytes + overheadBytes > shelfQuotaBytes;
    const mustRefuse = addedBytes > 0 && sizeBytes > shelfQuotaBytes;
    if (isRefused && ++refusals % 5 === 0) reached.count("machines-full-again");
    if (isRefused ? mayRefuse : !mustRefuse) return;
    const machines = `machines with texts of ${textBytes(before)} bytes and a quota of ${shelfQuotaBytes}`;
    report("quota", `${machines} ${isRefused ? "refuse" : "take"} a command that adds ${addedBytes}`);
  };
}

function textBytes(machines: PlainMachines): number {
  const state = machines.get(shelf.name)?.roots[0] as Shelf | undefined;
  return [...(state?.texts.values() ?? [])].reduce((sum, { length }) => sum + length, 0);
}
