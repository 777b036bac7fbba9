/**
 * A time limit that counts only the time in which this process uses a processor. If the process is stopped or the
 * computer sleeps, that time does not count. It suits computations, but not waiting.
 */
const steps = 100;

function ownProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Runs a function, and aborts its signal when it takes longer than the limit. */
export async function within<Result>(
  milliseconds: number,
  action: (signal: AbortSignal) => Promise<Result>,
  processorMs: () => number = ownProcessorMs,
): Promise<Result> {
  const controller = new AbortController();
  const stepMs = milliseconds / steps;
  let takenMs = 0;
  let usedMs = processorMs();
  const clock = setInterval(() => {
    const usedBefore = usedMs;
    usedMs = processorMs();
    // Several threads can use more processor time than the time that has passed, so at most the passed time counts.
    takenMs += Math.min(stepMs, usedMs - usedBefore);
    if (takenMs >= milliseconds) controller.abort();
  }, stepMs);
  try {
    return await action(controller.signal);
  } finally {
    clearInterval(clock);
  }
}
