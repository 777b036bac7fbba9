/**
 * Runs a seed of each protocol and of workflows twice in a process where every clock, timer and source of randomness throws. Prints the
 * version of this Node and the hashes, for `tools/same-hash.ts`.
 */
import { setImmediate as drained } from "node:timers/promises";
import { simulate, simulations } from "../src/index.ts";
import { simulateWorkflows } from "../src/workflows/simulate-workflows.ts";

const forbidden = (name: string) => (): never => {
  throw new Error(`${name} was called in a simulated world`);
};

Math.random = forbidden("Math.random");
performance.now = forbidden("performance.now");
process.hrtime = Object.assign(forbidden("process.hrtime"), { bigint: forbidden("process.hrtime.bigint") });
crypto.getRandomValues = forbidden("crypto.getRandomValues");
for (const timer of ["setTimeout", "setInterval", "setImmediate", "queueMicrotask"] as const) {
  Object.defineProperty(globalThis, timer, { value: forbidden(timer) });
}
// The simulator replaces these while the code of a machine runs.
Date.now = forbidden("Date.now");
globalThis.Date = new Proxy(Date, {
  construct: (date, given) => (given.length === 0 ? forbidden("new Date")() : Reflect.construct(date, given)),
  apply: forbidden("Date"),
});

const hashes = simulations.map(({ name: protocol }) => [1, 1].map((seed) => simulate({ protocol, seed }).hash));
const withWorkflows = async () => (await simulateWorkflows({ seed: 1 }, drained)).hash;
hashes.push([await withWorkflows(), await withWorkflows()]);
process.stdout.write(JSON.stringify({ version: process.version, hashes }));
