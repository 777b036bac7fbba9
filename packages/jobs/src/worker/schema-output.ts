/** A schema runs once for the data of a job. Its output is stored, so that all attempts get the same. */
import { pause, type Routine, Closed, command, pauseMs, type Link } from "@synod/calls/internal";
import { encodeData, sameAsData } from "../machine/job-data.ts";
import { queues, type StoredOutput } from "../machine/queues.ts";
import { hasNotRun } from "./worker-loop.ts";

/** @param data as it is stored. @throws TypeError if the output is not plain data; RangeError if it is too large */
export function encodeOutput(queue: string, data: string, output: unknown): string {
  try {
    const encoded = encodeData(output);
    return encoded === data ? sameAsData : encoded;
  } catch (failure) {
    if (!(failure instanceof TypeError)) throw failure;
    const what = `the schema of the queue ${queue} must give plain data, because its output is stored`;
    throw new TypeError(`${what}; convert it in the handler instead`, { cause: failure });
  }
}

/** Returns false if the worker has lost the job. A failed call is repeated, because it must not cost the job an attempt. */
export function* storeOutput(
  link: Link,
  output: StoredOutput,
  lost: AbortSignal,
  onError: (error: unknown) => void,
): Routine<boolean> {
  while (!lost.aborted) {
    try {
      return yield* command(link, queues, "storeOutput", output, lost);
    } catch (failure) {
      if (failure instanceof Closed || lost.aborted) break;
      if (!hasNotRun(failure)) onError(failure);
      yield* pause(link, pauseMs, lost);
    }
  }
  return false;
}
