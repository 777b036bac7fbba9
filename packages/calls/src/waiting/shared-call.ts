/**
 * A call with several waiting callers, whose messages are sent together. Each caller can cancel its part with its own
 * signal. When no caller waits any more, the whole call is cancelled.
 */
import { onAbort } from "../options/abort-listeners.ts";
import { requireSignal } from "../options/admission.ts";
import { Cancelled } from "../errors/errors.ts";

export class SharedCall {
  readonly #made = Promise.withResolvers<void>();
  #abandoned: AbortController | undefined;
  #waiting = 0;

  /** Aborts when no caller waits any more; undefined when that cannot happen. */
  get signal(): AbortSignal | undefined {
    return this.#abandoned?.signal;
  }

  /** Passes the result of the call to every waiting caller. */
  make(call: Promise<void>): void {
    this.#made.resolve(call);
  }

  wait(signal: AbortSignal | undefined): Promise<void> {
    this.#waiting += 1;
    if (signal === undefined) return this.#made.promise;
    const abandoned = (this.#abandoned ??= new AbortController());
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const leave = (): void => {
      reject(new Cancelled({ reason: signal.reason }));
      this.#waiting -= 1;
      if (this.#waiting === 0) abandoned.abort(signal.reason);
    };
    this.#made.promise.finally(onAbort(signal, leave)).then(resolve, reject);
    return promise;
  }
}

/** @throws Cancelled when a signal has fired before the call; TypeError */
export function requireWanted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason, mayTakeEffect: false });
  if (signal !== undefined) requireSignal(signal);
}
