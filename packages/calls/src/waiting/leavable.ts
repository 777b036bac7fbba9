/**
 * An async iteration that its reader can leave at any time. A generator runs `return()` only after the pending
 * `next()`. So a reader that leaves while nothing arrives would keep the generator, and everything it uses, open until
 * the next item.
 */
import { onAbort } from "../options/abort-listeners.ts";
import { requireSignal } from "../options/admission.ts";
import { Cancelled } from "../errors/errors.ts";

const done = { done: true, value: undefined } as const;
/** Without a reason, each abort would make an exception with a stack. */
const left = new Error("the reader has left the iteration");

/**
 * @param iterate produces the items, and stops waiting when its signal fires
 * @param signal the caller's signal, which ends the iteration as well
 */
export function leavable<Item>(
  iterate: (signal: AbortSignal) => AsyncGenerator<Item, void, void>,
  signal?: AbortSignal,
): AsyncGenerator<Item, undefined> {
  const over = new AbortController();
  const items = iterate(over.signal);
  const end = (): void => over.abort(signal?.reason);
  let hasBegun = false;
  let hasLeft = false;
  let forget = (): void => undefined;
  const leave = (): void => {
    hasLeft = true;
    forget();
    over.abort(left);
  };
  return {
    async next() {
      if (!hasBegun && !hasLeft) {
        if (signal) requireSignal(signal);
        hasBegun = true;
        if (signal?.aborted === true) end();
        else if (signal) forget = onAbort(signal, end);
      }
      try {
        const result = await items.next();
        if (result.done !== true) return result;
        forget();
        return done;
      } catch (failure) {
        forget();
        if (hasLeft && failure instanceof Cancelled) return done;
        throw failure;
      }
    },
    async return() {
      leave();
      await items.return(undefined);
      return done;
    },
    async throw(failure) {
      leave();
      await items.throw(failure);
      return done;
    },
    [Symbol.asyncIterator]() {
      return this;
    },
    async [Symbol.asyncDispose]() {
      await this.return(undefined);
    },
  };
}
