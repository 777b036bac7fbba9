import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";

/** Runs an action whose failure has a reason that the user can remove. */
export function attempt<Answer>(act: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer, ProgramError> {
  return Effect.tryPromise({
    try: act,
    catch: (cause) => asProgramError(cause instanceof Error ? cause : { message: String(cause) }),
  });
}

export function asProgramError({ message }: { readonly message: string }): ProgramError {
  return new ProgramError({ message: `torture: ${message}` });
}
