// State machines for the tests of clusters. Worker threads import this module.
import { jsonMachine } from "@synod/machines";
import type { StateMachine } from "@synod/replica";
import { readFileSync, writeFileSync } from "node:fs";

export type CounterCommand = number | "add half" | "recurse" | "exit" | "keep an instance";
export type CounterQuery = null | "exit" | { readonly hangsAfterWriting: string };

class Total {
  readonly #sum: number;

  constructor(sum: number) {
    this.#sum = sum;
  }

  get sum(): number {
    return this.#sum;
  }
}

/** A counter with another version. */
export const newCounterAgain = (): StateMachine =>
  jsonMachine<{ sum: number }, number>({
    name: "counter/1",
    version: "2",
    initial: () => ({ sum: 0 }),
    apply: (state, command) => (state.sum += command),
  });

/** A version in which the same commands lead to another state. */
export const newCounterOfTens = (): StateMachine =>
  jsonMachine<{ sum: number }, number>({
    name: "counter/1",
    version: "tens",
    initial: () => ({ sum: 0 }),
    apply: (state, command) => (state.sum += 10 * command),
  });

/** A counter that makes mistakes on request. */
export const newCounter = (): StateMachine =>
  jsonMachine<{ sum: number; total?: Total }, CounterCommand, number, CounterQuery, number>({
    name: "counter/1",
    initial: () => ({ sum: 0 }),
    apply(state, command) {
      switch (command) {
        case "add half":
          state.sum += 0.5;
          throw new Error("only whole numbers are added");
        case "recurse": {
          const depth = (level: number): number => depth(level + 1) + 1;
          return depth(0);
        }
        case "exit":
          return process.exit();
        case "keep an instance":
          state.total = new Total(state.sum);
          return state.total.sum;
        default:
          return (state.sum += command);
      }
    },
    query({ sum }, query) {
      if (query === "exit") process.exit();
      if (query === null) return sum;
      writeFileSync(query.hangsAfterWriting, "");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      return sum;
    },
  });

/** Fails as often as the file `BAD_DISK_FAILURES` says. */
export const newCounterOnBadDisk = (): StateMachine => {
  const path = String(process.env["BAD_DISK_FAILURES"]);
  const failures = Number(readFileSync(path, "utf8"));
  if (failures === 0) return newCounter();
  writeFileSync(path, String(failures - 1));
  throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
};

export const throwing = (): StateMachine => {
  throw new Error("no machine today");
};

export const nameless = (): object => ({});

export const notAFunction = 7;

export const restoringLater = () => ({ ...newCounter(), restore: async () => undefined });
