/**
 * A deterministic simulation of whole clusters with the real roles, or with your own state machine. Faults are drawn
 * from a seed, and checkers outside the roles watch the run.
 */
export {
  defineMachine,
  encodeJson,
  jsonMachine,
  readJson,
  type JsonMachineOptions,
  type StateMachine,
} from "@synod/machines";
export * from "./administration.ts";
export { LockChecker, type HeldLock } from "./check/locks.ts";
export { faultGroups, faultKinds, resolveFaults, usualFaults } from "./faults/kinds.ts";
export type { Fault, FaultGroup, FaultKind } from "./faults/fault.ts";
export * from "./behaviour.ts";
export { MachineTestError, testMachine, type MachineTest } from "./machines/test-machine.ts";
export type { CallsOf, MachineCall } from "./machines/calls.ts";
export type { Execution } from "./machines/observed-machine.ts";
export * from "./nodes/memory.ts";
export type { Lived } from "./nodes/process.ts";
export * from "./protocol.ts";
export * from "./report/ending.ts";
export * from "./report/report.ts";
export { microsecondsPerSecond } from "./base/clock.ts";
export { mostSeconds, type RunOptions } from "./run/options.ts";
export { Randomness } from "./base/randomness.ts";
export { variantAfter } from "./run/variants.ts";
export type { Run } from "./run/run.ts";
export * from "./run/shrink.ts";
export type { Tally } from "./base/tally.ts";
export type { Period, Report, Violation } from "./base/violation.ts";
export * from "./simulate.ts";
export * from "./workloads/json-workload.ts";
export { keyValueWorkload } from "./workloads/key-value.ts";
export { WorkloadError, type Operation, type Workload } from "./workloads/workload.ts";
