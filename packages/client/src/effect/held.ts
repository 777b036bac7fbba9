/** Releases a lock, a place of a semaphore, a lease or a schedule when a scope closes. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { Held } from "../key-value/tenure.ts";

type Call<Answer> = (signal: AbortSignal) => Promise<Answer>;

/** @param effectOf turns the call into an effect with the errors of the call */
export function heldInScope<Place extends Pick<Held, "release">, Failure>(
  take: Call<Place>,
  effectOf: (take: Call<Place>) => Effect.Effect<Place, Failure>,
): Effect.Effect<Place, Failure, Scope.Scope> {
  return Effect.uninterruptibleMask((interruptible) => {
    let taking: Promise<Place> | undefined;
    // If this fails, there is no place, or other clients get it after its `ttlMs`.
    const release = Effect.ignore(Effect.tryPromise(async () => (await taking)?.release()));
    const acquire = interruptible(effectOf((signal) => (taking = take(signal))));
    // The call may succeed although the effect is interrupted.
    return Effect.acquireRelease(
      Effect.onInterrupt(acquire, () => release),
      () => release,
    );
  });
}
