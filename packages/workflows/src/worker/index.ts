/** The names that only Synod's own packages use. They may change in any release. */
export type { RunEvent } from "./run-events.ts";
export type { RunStatus, StepStatus } from "./run-status.ts";
export { WorkflowRunner } from "./runner.ts";
export type { Definition, Run, SignalSchemas, StartedRun, StepAttempt, StepOptions, WorkflowOptions } from "./types.ts";
export { WaitingReplays } from "./waiting-replays.ts";
export {
  definitionOf,
  Workflow,
  type CancelOptions,
  type EventOptions,
  type RunListOptions,
  type StartOptions,
  type WorkflowOf,
} from "./workflow.ts";
