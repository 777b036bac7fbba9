/** What a step or run has thrown, as its outcome. */
import { jobLimits } from "@synod/jobs/internal";
import { type ErrorClasses, describeError, textOf } from "@synod/machines/internal";
import type { StepOutcome } from "./history.ts";
import { encodeValue, workflowLimits } from "./limits.ts";

/** Never throws: the parts of an error that cannot be stored are left out. */
export function failureOf(thrown: unknown, errors: ErrorClasses = {}): StepOutcome & { readonly error: string } {
  const value = encodeValue("an error", describeError(thrown, errors, workflowLimits.valueBytes));
  return { value, error: textOf(thrown, jobLimits.errorLength) };
}
