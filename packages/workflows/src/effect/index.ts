/** The names that only Synod's own packages use. They may change in any release. */
export { workflowEngineLayer, type WorkflowEngineOptions } from "./engine.ts";
