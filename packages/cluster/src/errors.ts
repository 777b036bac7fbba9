/**
 * Errors of a cluster.
 */
import { TaggedError } from "@synod/client/internal";

export { WrongService } from "@synod/client";

/** An invalid option. The message names it and the expected value. */
export class ConfigurationError extends TaggedError("ConfigurationError")<{
  readonly message: string;
  readonly cause?: unknown;
}> {}
