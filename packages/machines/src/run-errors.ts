/** The errors of workflows that are stored, or come from their machine. */

/** The workflow has no run with this id: it was never started, or has ended more than `keepMs` ago. */
export class RunNotFound extends Error {
  override readonly name = "RunNotFound";
  readonly _tag = "RunNotFound";
}

/** The run has no result, because it was cancelled. */
export class RunCancelled extends Error {
  override readonly name = "RunCancelled";
  readonly _tag = "RunCancelled";
}

/** An attempt of a step has not ended within its `timeoutMs`. It may still take effect. */
export class StepTimeout extends Error {
  override readonly name = "StepTimeout";
  readonly _tag = "StepTimeout";
}

export function notFound(workflow: string, id: string): RunNotFound {
  return new RunNotFound(`the workflow ${workflow} has no run ${id}; start it first, or raise keepMs if it has ended`);
}
