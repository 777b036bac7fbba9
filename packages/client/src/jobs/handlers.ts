/** What workers and schedules have in common: they run a handler of the user, report its errors, and close gracefully. */
import { inspect } from "node:util";
import { isGeneratorObject } from "node:util/types";
import { admit } from "../base/admission.ts";
import { requireKnown } from "../base/known-options.ts";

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

/** Handlers may throw anything. The reason is often in a cause, as with `fetch` and `Effect.tryPromise`. */
export function textOf(error: unknown): string {
  try {
    const chain = [error];
    for (let last = error; last instanceof Error && last.cause !== undefined && chain.length <= maxCauses;)
      chain.push((last = last.cause));
    return chain.map(ownTextOf).join("; caused by ");
  } catch {
    // Even reading it throws.
    return "an error without a message";
  }
}

function ownTextOf(error: unknown): string {
  if (!(error instanceof Error)) return typeof error === "string" ? error : inspect(error);
  // Effect's tagged errors often have fields in place of a message.
  const fields = Object.entries(error).filter(([name]) => !["_tag", "name", "cause"].includes(name));
  const hasOnlyFields = error.message === "" && fields.length > 0;
  return `${error.name}: ${hasOnlyFields ? inspect(Object.fromEntries(fields)) : error.message}`;
}

/**
 * Returns a function that passes errors to the user's `onError`, and never throws. Without one, or if that fails, it emits a
 * warning of the process.
 */
export function reporterOf<About>(
  subject: string,
  onError: ((error: unknown, about?: About) => unknown) | undefined,
): (error: unknown, about?: About) => void {
  const warn = (error: unknown): void => process.emitWarning(`${subject}: ${textOf(error)}`, "SynodWarning");
  if (onError === undefined) return warn;
  requireFunction("onError", onError);
  return (error, about) =>
    void Promise.resolve()
      .then(() => onError(error, about))
      .catch((failure: unknown) => warn(`${textOf(error)}; onError failed with ${textOf(failure)}`));
}
