/** Decides how long a proposer waits before it sends a value again. */
import type { Timing } from "../limits.ts";
import type { Value } from "../value.ts";

/** A value waits one more retry time for each this many bytes. */
const retryBytes = 128 * 1024;

/** Each receiver hashes each copy. Frequent copies of large values would leave the nodes no time to vote. */
export function retryTicksOf(value: Value, { retryTicks }: Timing): number {
  return retryTicks * (1 + Math.floor(value.length / retryBytes));
}
