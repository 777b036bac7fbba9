/** What workers and schedules have in common: they run a handler of the user, report its errors, and close gracefully. */
import { inspect } from "node:util";
import { isGeneratorObject } from "node:util/types";
import { admit } from "../base/admission.ts";
import { requireKnown } from "../base/known-options.ts";
import { visible } from "../prompt/visible.ts";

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
  if (isGeneratorObject(result)) throw new TypeError("the handler returned a generator; use an async function");
  // Exits and Effect's errors are effects too, but they are results.
  if ("~effect/Effect" in Object(result) && !("~effect/Exit" in Object(result) || result instanceof Error))
    throw new TypeError("the handler returned an Effect; use queueOf or scheduleOf of synod/client/effect");
}

/** Causes may form a circle. */
const maxCauses = 4;

/** Handlers may throw anything. */
export function textOf(error: unknown): string {
  try {
    if (error instanceof Error) return withCauses(error, maxCauses);
    return typeof error === "string" ? error : inspect(error);
  } catch {
    // Even reading it throws.
    return "an error without a message";
  }
}

/** `fetch` and `Effect.tryPromise` have the reason in a cause. Other objects are left out, because a request may contain a password. */
function withCauses(error: Error, causesLeft: number): string {
  const { name, message, cause } = error;
  const own = `${name}: ${message === "" ? fieldsOf(error) : message}`;
  if (cause instanceof Error && causesLeft > 0) return `${own}; caused by ${withCauses(cause, causesLeft - 1)}`;
  return typeof cause === "string" ? `${own}; caused by ${cause}` : own;
}

/** Effect's tagged errors often have fields in place of a message. */
function fieldsOf(error: Error): string {
  const isPlain = (value: unknown): boolean => typeof value === "string" || typeof value === "number";
  const fields = Object.entries(error).filter(
    ([name, value]) => !["_tag", "name", "cause"].includes(name) && isPlain(value),
  );
  return fields.map(([name, value]) => `${name} ${JSON.stringify(value)}`).join(", ");
}

/**
 * Returns a function that passes errors to the user's `onError`, and never throws. Without one, or if that fails, it emits a
 * warning of the process.
 */
export function reporterOf<About>(
  subject: string,
  onError: ((error: unknown, about?: About) => unknown) | undefined,
): (error: unknown, about?: About) => void {
  const warn = (error: unknown): void => process.emitWarning(visible(`${subject}: ${textOf(error)}`), "SynodWarning");
  if (onError === undefined) return warn;
  requireFunction("onError", onError);
  return (error, about) =>
    void Promise.resolve()
      .then(() => onError(error, about))
      .catch((failure: unknown) => warn(`${textOf(error)}; onError failed with ${textOf(failure)}`));
}
