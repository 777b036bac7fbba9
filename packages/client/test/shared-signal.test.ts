import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { leavable } from "../src/base/leavable.ts";
import { passed } from "../src/base/pause.ts";

const stoppedTime = { now: () => 0, every: () => () => undefined };

test("iterations and pauses that share a signal add one listener to it, because Node searches them all", async () => {
  const stop = new AbortController();
  const untilAborted = async function* (signal: AbortSignal) {
    await passed(1, stoppedTime, signal);
    yield* [];
  };
  const waits = [1, 2, 3].flatMap(() => [
    leavable(untilAborted, stop.signal).next(),
    passed(1, stoppedTime, stop.signal),
  ]);
  expect(getEventListeners(stop.signal, "abort")).toHaveLength(1);
  stop.abort();
  await Promise.all(waits);
  expect(getEventListeners(stop.signal, "abort")).toEqual([]);
});
