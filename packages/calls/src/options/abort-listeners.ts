/**
 * Listens to the signals of callers. Node searches all listeners of a signal whenever one is added or removed, and thousands
 * of calls may share a signal. So each signal has one listener, which calls the others.
 */

/** The parts of an `AbortSignal` that a session uses. */
export interface Signal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

interface Listeners {
  readonly all: Set<() => void>;
  readonly callAll: () => void;
}

const bySignal = new WeakMap<Signal, Listeners>();

/** Returns the function that removes the listener. */
export function onAbort(signal: Signal, listener: () => void): () => void {
  const { all, callAll } = bySignal.get(signal) ?? listenTo(signal);
  all.add(listener);
  return () => {
    if (!all.delete(listener) || all.size > 0) return;
    bySignal.delete(signal);
    signal.removeEventListener("abort", callAll);
  };
}

/**
 * A controller that also aborts when any of the signals does. Abort it at the end, which removes its listeners. `AbortSignal.any` of
 * Node 22 keeps memory for each use of a signal, for as long as that signal lives.
 */
export function abortedBy(...signals: readonly (Signal | undefined)[]): AbortController {
  const controller = new AbortController();
  const given = signals.flatMap((signal) => signal ?? []);
  const removals = given.map((signal) => onAbort(signal, () => controller.abort(signal.reason)));
  controller.signal.addEventListener("abort", () => removals.forEach((remove) => remove()));
  const early = given.find(({ aborted }) => aborted);
  if (early !== undefined) controller.abort(early.reason);
  return controller;
}

function listenTo(signal: Signal): Listeners {
  const all = new Set<() => void>();
  const listeners = { all, callAll: (): void => all.forEach((listener) => listener()) };
  bySignal.set(signal, listeners);
  signal.addEventListener("abort", listeners.callAll);
  return listeners;
}
