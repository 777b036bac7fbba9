/** The names that only Synod's own packages use. They may change in any release. */
export { builtInMachines, type BuiltInFigures } from "./built-in.ts";
export { decodeEntries, type RunName, type RunState, type StepKind, type StepOutcome } from "./machine/history.ts";
export { defaultKeepMs, encodeSignal, encodeValue, workflowLimits } from "./machine/limits.ts";
export type { RunSummary, WorkflowSummary } from "./machine/reads.ts";
export { workflows } from "./machine/workflows.ts";
