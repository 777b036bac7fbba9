/** Adds up the results of many runs. */
import type { Run } from "@synod/simulator";

export interface Counts {
  readonly seeds: number;
  readonly events: number;
  readonly simulatedSeconds: number;
  /** The working time of all threads together. */
  readonly busySeconds: number;
  /** How often each kind of fault had an effect. */
  readonly faults: Readonly<Record<string, number>>;
  /** How often the runs reached each situation that they should test. */
  readonly reached: Readonly<Record<string, number>>;
  /** Runs whose history was too complex to decide whether it is linearizable. */
  readonly undecided: number;
}

/** The name under which a run counts keys whose linearizability was not decided. */
const undecidedKeys = "linearizability-undecided";

export class Totals {
  #seeds = 0;
  #events = 0;
  #simulatedSeconds = 0;
  #busySeconds = 0;
  #undecided = 0;
  readonly #faults = new Map<string, number>();
  readonly #reached = new Map<string, number>();

  addRun({ events, simulatedSeconds, faults, reached }: Run): void {
    const undecided = (reached[undecidedKeys] ?? 0) > 0 ? 1 : 0;
    this.add({ seeds: 1, events, simulatedSeconds, busySeconds: 0, faults, reached, undecided });
  }

  /** Adds a further run of a seed that is counted already. */
  addFurtherRun(run: Run): void {
    this.addRun(run);
    this.#seeds -= 1;
  }

  addBusySeconds(seconds: number): void {
    this.#busySeconds += seconds;
  }

  add({ seeds, events, simulatedSeconds, busySeconds, faults, reached, undecided }: Counts): void {
    this.#seeds += seeds;
    this.#events += events;
    this.#simulatedSeconds += simulatedSeconds;
    this.#busySeconds += busySeconds;
    this.#undecided += undecided;
    addAll(this.#faults, faults);
    addAll(this.#reached, reached);
  }

  counts(): Counts {
    return {
      seeds: this.#seeds,
      events: this.#events,
      simulatedSeconds: this.#simulatedSeconds,
      busySeconds: this.#busySeconds,
      faults: inOrder(this.#faults),
      reached: inOrder(this.#reached),
      undecided: this.#undecided,
    };
  }
}

function addAll(sums: Map<string, number>, counts: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + count);
}

function inOrder(sums: ReadonlyMap<string, number>): Readonly<Record<string, number>> {
  return Object.fromEntries([...sums].sort(([one], [other]) => (one < other ? -1 : 1)));
}

export function sumOf(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}
