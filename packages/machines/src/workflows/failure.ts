/** What a step or run has thrown, as its outcome. */
import { messageOf } from "@synod/replica/internal";
import type { ErrorClasses } from "../defined/definition.ts";
import { describeError } from "../defined/errors.ts";
import { jobLimits } from "../jobs/limits.ts";
import type { StepOutcome } from "./journal.ts";
import { encodeValue } from "./limits.ts";

/** An error that cannot be stored is replaced by the reason for that. */
export function failureOf(thrown: unknown, errors: ErrorClasses = {}): StepOutcome & { readonly error: string } {
  try {
    const text = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : messageOf(thrown);
    const cause = thrown instanceof Error && thrown.cause instanceof Error ? `; caused by ${thrown.cause.message}` : "";
    const value = encodeValue("an error", describeError(thrown, errors));
    return { value, error: `${text}${cause}`.slice(0, jobLimits.errorLength) };
  } catch (failure) {
    return failureOf(
      new RangeError(`an error cannot be stored: ${messageOf(failure).slice(0, jobLimits.errorLength)}`),
    );
  }
}
