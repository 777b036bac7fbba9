import { TaggedError } from "./tagged-error.ts";

/** An invalid option. The message names it and the expected value. */
export class ConfigurationError extends TaggedError("ConfigurationError")<{
  readonly message: string;
  readonly cause?: unknown;
}> {}
