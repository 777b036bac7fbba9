/** A schema runs once for the data of a job. Its output is stored, so that all attempts get the same. */
import { encodeData, queues, sameAsData, type StoredOutput } from "@synod/machines/internal";
import { pause } from "../base/pause.ts";
import type { Routine } from "../base/routine.ts";
import { Closed } from "../errors.ts";
import { command, pauseMs, type Link } from "./link.ts";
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
