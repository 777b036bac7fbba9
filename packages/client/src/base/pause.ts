import { answerTo, type Routine } from "./routine.ts";
import type { Time } from "./time.ts";

/** Waits for this many milliseconds, or until the signal fires. */
export function pause(
  { time }: { readonly time: Time },
  milliseconds: number,
  signal: AbortSignal | undefined,
): Routine<void> {
  return answerTo((resolve) => {
    const end = (): void => {
      stop();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const stop = time.every(milliseconds, end);
    signal?.addEventListener("abort", end);
    if (signal?.aborted === true) end();
  });
}
