/** Waits that a signal can end. */
import { onAbort } from "../options/abort-listeners.ts";
import { answerTo, promiseOf, type Routine } from "./routine.ts";
import type { Time } from "./time.ts";

/** The longest delay of a timer. Node treats a longer one as 0. */
const maxPauseMs = 2 ** 31 - 1;

/** Waits for this many milliseconds, or until the signal fires. */
export function pause(
  { time }: { readonly time: Time },
  milliseconds: number,
  signal: AbortSignal | undefined,
): Routine<void> {
  return answerTo((resolve) => {
    const end = (): void => {
      stop();
      forget?.();
      resolve();
    };
    const stop = time.every(Math.min(milliseconds, maxPauseMs), end);
    const forget = signal && onAbort(signal, end);
    if (signal?.aborted === true) end();
  });
}

/** `pause` as a promise. */
export function passed(milliseconds: number, time: Time, signal?: AbortSignal): Promise<void> {
  return promiseOf(pause({ time }, milliseconds, signal));
}
