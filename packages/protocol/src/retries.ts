/** Decides how long a proposer waits before it sends a value again. */
import type { Value } from "./value.ts";

/** A value waits the usual time once more for each this many bytes. */
const retryBytes = 128 * 1024;

/** Each receiver hashes or compares each copy. Frequent copies of large values would leave the nodes no time to vote. */
export function retryTicksOf(value: Value, usualTicks: number): number {
  return usualTicks * (1 + Math.floor(value.length / retryBytes));
}
