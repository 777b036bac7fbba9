/** The server shares its thread with the roles of its node. If it blocked the thread for 200 ms, the other nodes would replace a leader. */
import { steps } from "./step-queue.ts";

/** How many keys or messages are processed before other work runs. That takes a few milliseconds. */
export const stepCount = 5000;
/** The same for bytes that are encoded. */
export const stepBytes = 1024 * 1024;

/** Calls `each` with every index below `count`, and lets other work run in between. */
export async function inSteps(count: number, each: (index: number) => void): Promise<void> {
  for (let start = 0; start < count; start += stepCount) {
    if (start > 0) await steps.wait();
    for (let index = start; index < Math.min(start + stepCount, count); index++) each(index);
  }
}
