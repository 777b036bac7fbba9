/** The names that only Synod's own packages use. They may change in any release. */
export { WorkflowRunner } from "./runner.ts";
export type { Definition, Run, SignalSchemas, StartedRun, StepAttempt, StepOptions, WorkflowOptions } from "./types.ts";
export { WaitingReplays } from "./waiting-replays.ts";
export {
  definitionOf,
  Workflow,
  type CancelOptions,
  type RunListOptions,
  type RunStatus,
  type StartOptions,
  type StepStatus,
  type WorkflowOf,
} from "./workflow.ts";
