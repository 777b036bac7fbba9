/**
 * Handlers begin in the callback of an answer or a timer, whose `AsyncLocalStorage` context is that of whichever caller happened to
 * come at that time. They must not see it, because it may be another tenant's.
 */
import { AsyncResource } from "node:async_hooks";

const atLoad = new AsyncResource("synod");

/** Calls `perform` in a microtask, in the context of no caller. The promise gives it a context of its own for `enterWith`. */
export function withoutContext<Result>(perform: () => Result): Promise<Awaited<Result>> {
  return inContext(atLoad, perform);
}

/** Calls `perform` in a microtask, in the context in which `context` was created. */
export async function inContext<Result>(context: AsyncResource, perform: () => Result): Promise<Awaited<Result>> {
  return await context.runInAsyncScope(() => Promise.resolve().then(perform));
}

/** Aborts at once. Listeners run in the context of no caller, which is a new one, because they may call `enterWith`. */
export function abortWithoutContext(controller: AbortController, reason: unknown): void {
  const context = atLoad.runInAsyncScope(() => new AsyncResource("synod"));
  context.runInAsyncScope(() => controller.abort(reason));
}
