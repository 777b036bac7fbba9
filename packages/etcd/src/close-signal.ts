/** Tells when a call has ended. Creating, using and aborting an `AbortSignal` would make a short list a tenth more expensive. */
import type { Signal } from "@synod/calls/internal";

/** One reason for all calls, because a new one would capture a stack trace for each. */
const closed = new DOMException("the call has ended", "AbortError");

export class CloseSignal implements Signal {
  readonly reason = closed;
  aborted = false;
  #listeners: Set<() => void> | undefined;

  addEventListener(_type: "abort", listener: () => void): void {
    (this.#listeners ??= new Set()).add(listener);
  }

  removeEventListener(_type: "abort", listener: () => void): void {
    this.#listeners?.delete(listener);
  }

  abort(): void {
    this.aborted = true;
    this.#listeners?.forEach((listener) => listener());
    this.#listeners = undefined;
  }
}

export function whenAborted(signal: Signal): Promise<void> {
  return new Promise((resolve) => listen(signal, resolve));
}

/** For functions that need a real one. It stays in memory until the call ends, so create it outside of loops. */
export function abortSignalOf(signal: Signal): AbortSignal {
  const controller = new AbortController();
  listen(signal, () => controller.abort(signal.reason));
  return controller.signal;
}

function listen(signal: Signal, listener: () => void): void {
  if (signal.aborted) listener();
  else signal.addEventListener("abort", listener);
}
