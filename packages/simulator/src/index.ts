/**
 * All that simulates: the world with its faults, the checkers, the museum of bugs and the stage. Each is a package of its
 * own, and this is their front door.
 */
export { checkHistory, HistoryError, keyValueModel, readHistory, refused } from "@synod/linearizability";
export { UnknownOperation, writeHistory } from "@synod/linearizability";
export type { Answered, Asked, CheckOptions, Effect, HistoryEvent, Model, Stored } from "@synod/linearizability";
export type { Verdict } from "@synod/linearizability";
export { defineMachine, jsonMachine, table, type JsonMachineOptions } from "@synod/machines/internal";
export type { StateMachine } from "@synod/replica";
export { acquit, exhibits, visit, type Acquittal, type Exhibit, type Visit } from "@synod/museum";
export { Disk, drawSequence, scenarios, seededRandom, Stage } from "@synod/stage";
export type { Cast, Delay, DrawOptions, Note, Outcome, Scenario, Sent, StagedProtocol, StageTimes } from "@synod/stage";
export type { Trace, TracedMessage } from "@synod/stage";
export { jsonModel, jsonWorkload, LockChecker, MachineTestError, showFaults, shrink, simulate } from "@synod/world";
export { simulationOf, simulations, testMachine, WorkloadError } from "@synod/world";
export type { Execution, Fault, HeldLock, JsonModelOptions, JsonWorkloadOptions, MachineTest, Run } from "@synod/world";
export type { RunOptions, ShrinkLimits, Shrunk, SimulateOptions, Simulation, Violation, Workload } from "@synod/world";
