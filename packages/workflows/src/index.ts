/** What the code of workflows names. A cluster creates them. */
export type { Run, StartedRun, StepAttempt, StepOptions, WorkflowOptions } from "./worker/types.ts";
export type { RunEvent } from "./worker/run-events.ts";
export type { RunStatus } from "./worker/run-status.ts";
export type { StartOptions, Workflow } from "./worker/workflow.ts";
export { FinalError, RunCancelled, RunNotFound, StepTimeout } from "@synod/machines/internal";
