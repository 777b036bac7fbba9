import { Effect, Exit, Scope } from "effect";
import { onTestFinished } from "vitest";

/** Runs an effect whose scope ends with the test. */
export function runInTest<Result, Failure>(effect: Effect.Effect<Result, Failure, Scope.Scope>): Promise<Result> {
  const scope = Scope.makeUnsafe();
  onTestFinished(() => Effect.runPromise(Scope.close(scope, Exit.void)));
  return Effect.runPromise(Scope.provide(effect, scope));
}
