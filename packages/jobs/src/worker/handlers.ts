/** What workers and schedules have in common: they run a handler of the user, report its errors, and close gracefully. */
import { admit, withoutContext, requireKnown, visible } from "@synod/calls/internal";
import { textOf } from "@synod/machines/internal";

export interface CloseOptions {
  /** How long to wait for running handlers, in milliseconds; 30,000 by default. Then their signals fire. */
  readonly deadlineMs?: number | undefined;
}

/** @throws TypeError, RangeError */
export function closeDeadlineOf(options: CloseOptions | undefined): number {
  requireKnown("close", options, { deadlineMs: true });
  return admit({ deadlineMs: options?.deadlineMs ?? 30_000 });
}

/** @throws TypeError */
export function requireFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw new TypeError(`${name}: expected a function, got ${typeof value}`);
}

/** An Effect or a generator has not run yet, so its job must not count as done. @throws TypeError */
export function requireDone(result: unknown): void {
  if (/Generator$/.test(String(Object(result)[Symbol.toStringTag])))
    throw new TypeError("the handler returned a generator; use an async function");
  // Exits and Effect's errors are effects too, but they are results.
  if ("~effect/Effect" in Object(result) && !("~effect/Exit" in Object(result) || result instanceof Error))
    throw new TypeError("the handler returned an Effect; use queueOf or scheduleOf of synod/client/effect");
}

/**
 * Returns a function that passes errors to the user's `onError`, and never throws. Without one, or if that fails, it emits a
 * warning of the process.
 */
export function reporterOf<About>(
  subject: string,
  onError: ((error: unknown, about?: About) => unknown) | undefined,
): (error: unknown, about?: About) => void {
  const warn = (error: unknown): void =>
    void withoutContext(() => process.emitWarning(visible(`${subject}: ${textOf(error)}`), "SynodWarning"));
  if (onError === undefined) return warn;
  requireFunction("onError", onError);
  return (error, about) =>
    void withoutContext(() => onError(error, about)).catch((failure: unknown) =>
      warn(`${textOf(error)}; onError failed with ${textOf(failure)}`),
    );
}
