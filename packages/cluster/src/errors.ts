/**
 * Errors of a cluster.
 */
import { TaggedError } from "@synod/calls/internal";

export { WrongService } from "@synod/calls/internal";

/** An invalid option. The message names it and the expected value. */
export class ConfigurationError extends TaggedError("ConfigurationError")<{
  readonly message: string;
  readonly cause?: unknown;
}> {}
