/**
 * Listens to the signals of callers. Node searches all listeners of a signal whenever one is added or removed, and thousands
 * of calls may share a signal. So each signal has one listener, which calls the others.
 */
interface Listeners {
  readonly all: Set<() => void>;
  readonly callAll: () => void;
}

const bySignal = new WeakMap<AbortSignal, Listeners>();

/** Returns the function that removes the listener. */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  const { all, callAll } = bySignal.get(signal) ?? listenTo(signal);
  all.add(listener);
  return () => {
    if (!all.delete(listener) || all.size > 0) return;
    bySignal.delete(signal);
    signal.removeEventListener("abort", callAll);
  };
}

function listenTo(signal: AbortSignal): Listeners {
  const all = new Set<() => void>();
  const listeners = { all, callAll: (): void => all.forEach((listener) => listener()) };
  bySignal.set(signal, listeners);
  signal.addEventListener("abort", listeners.callAll);
  return listeners;
}
