/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./administration.ts";
export { faultGroups, faultKinds, resolveFaults, usualFaults } from "./faults/kinds.ts";
export type { FaultGroup, FaultKind } from "./faults/fault.ts";
export * from "./behaviour.ts";
export type { CallsOf, MachineCall } from "./machines/calls.ts";
export * from "./nodes/memory.ts";
export type { Lived } from "./nodes/process.ts";
export * from "./protocol.ts";
export * from "./report/ending.ts";
export * from "./report/report.ts";
export { microsecondsPerSecond } from "./base/clock.ts";
export { mostSeconds } from "./run/options.ts";
export { Randomness } from "./base/randomness.ts";
export { variantAfter } from "./run/variants.ts";
export * from "./run/shrink.ts";
export type { Tally } from "./base/tally.ts";
export type { Period } from "./base/violation.ts";
export * from "./workloads/json-workload.ts";
export { keyValueWorkload } from "./workloads/key-value.ts";
export type { Command, Comparison, Keys, Operation, Range, Transaction } from "./check/model/commands.ts";
export {
  allSteps,
  contains,
  StoreModel,
  type Change,
  type Outcome,
  type Reply,
  type Version,
} from "./check/model/store-model.ts";
export { nameOf as nameOfPeer, type Answer } from "./peers/machine.ts";
export { PeerWorld, type PeerParts } from "./peers/peer-world.ts";
export { newPeersSimulation } from "./peers/simulation.ts";
