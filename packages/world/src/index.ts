/**
 * A deterministic simulation of whole clusters with the real roles, or with your own state machine. Faults are drawn
 * from a seed, and checkers outside the roles watch the run.
 */
export { defineMachine, jsonMachine, table, type JsonMachineOptions } from "@synod/machines/internal";
export type { StateMachine } from "@synod/replica";
export { LockChecker, type HeldLock } from "./check/locks.ts";
export type { Fault } from "./faults/fault.ts";
export { MachineTestError, testMachine, type MachineTest } from "./machines/test-machine.ts";
export type { Execution } from "./machines/invariant.ts";
export type { Cast, Caller, CallerSurroundings, Setting, SimulatedProtocol, Watcher } from "./protocol.ts";
export { showFaults } from "./report/report.ts";
export type { RunOptions } from "./run/options.ts";
export type { Run } from "./run/run.ts";
export { shrink, type ShrinkLimits, type Shrunk } from "./run/shrink.ts";
export type { Report, Violation } from "./base/violation.ts";
export { simulationOf, simulate, simulations, type Simulation, type SimulateOptions } from "./simulate.ts";
export { jsonWorkload, jsonModel, type JsonModelOptions, type JsonWorkloadOptions } from "./workloads/json-workload.ts";
export { WorkloadError, type Operation, type Workload } from "./workloads/workload.ts";
