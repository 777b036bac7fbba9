/** Chooses the faults and their times from the seed. The same seed results in the same faults. */
import type { Randomness } from "@synod/world/internal";
import { faults } from "./faults/faults.ts";
import type { FaultName } from "./faults/names.ts";

/** One fault with its times. */
export interface Strike {
  readonly fault: FaultName;
  /** The machines that it affects, in the order that the fault expects. */
  readonly machines: readonly number[];
  /** The time since the beginning of the round. */
  readonly afterMs: number;
  readonly forMs: number;
}

/** The largest number of faults at the same time. They may make a quorum impossible. */
const mostStrikes = 3;
const mostDelayMs = 3000;
const shortestMs = 500;
const longestMs = 8000;

/** Creates the rounds of faults. After each round, the cluster gets time until it serves again. */
export class Schedule {
  readonly #randomness: Randomness;
  readonly #names: readonly FaultName[];
  readonly #disasters: readonly FaultName[];
  readonly #machines: readonly number[];
  /** The faults that are still to come before any fault is repeated. */
  #left: FaultName[] = [];

  constructor(randomness: Randomness, names: readonly FaultName[], machines: readonly number[]) {
    this.#randomness = randomness;
    this.#names = names.filter((name) => !faults[name].isDisaster);
    this.#disasters = names.filter((name) => faults[name].isDisaster);
    this.#machines = machines;
  }

  /** Empty if all faults are disasters. */
  next(): readonly Strike[] {
    if (this.#names.length === 0) return [];
    const count = this.#randomness.integer(1, mostStrikes);
    const strikes = Array.from({ length: count }, () => this.#strike());
    return strikes.toSorted((one, other) => one.afterMs - other.afterMs);
  }

  /** The faults that follow the last round, one after the other. */
  disasters(): readonly Strike[] {
    return this.#disasters.map((fault) => ({
      fault,
      machines: this.#randomness.sample(this.#machines, faults[fault].machines),
      afterMs: this.#randomness.integer(shortestMs, mostDelayMs),
      forMs: 0,
    }));
  }

  #strike(): Strike {
    if (this.#left.length === 0) this.#left = [...this.#randomness.sample(this.#names, this.#names.length)];
    const fault = this.#left.pop();
    if (fault === undefined) throw new RangeError("expected faults to draw from");
    return {
      fault,
      machines: this.#randomness.sample(this.#machines, faults[fault].machines),
      afterMs: this.#randomness.integer(0, mostDelayMs),
      forMs: this.#randomness.integer(shortestMs, longestMs),
    };
  }
}

/** `kill 2 (after 1.2 s, for 4 s)` */
export function showStrike({ fault, machines, afterMs, forMs }: Strike): string {
  return `${fault} ${machines.join(",")} (after ${afterMs / 1000} s, for ${forMs / 1000} s)`;
}
