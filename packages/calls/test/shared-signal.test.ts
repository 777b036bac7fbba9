import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { abortedBy } from "../src/options/abort-listeners.ts";
import { leavable } from "../src/waiting/leavable.ts";
import { passed } from "../src/waiting/pause.ts";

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

test.each(["first", "second", "own"] as const)(
  "a joined signal aborts with the %s one, and leaves no listener",
  (which) => {
    const first = new AbortController();
    const second = new AbortController();
    const own = abortedBy(first.signal, undefined, second.signal);
    expect(own.signal.aborted).toBe(false);
    ({ first, second, own })[which].abort("the reason");
    expect(own.signal.reason).toBe("the reason");
    expect([first, second].flatMap(({ signal }) => getEventListeners(signal, "abort"))).toEqual([]);
  },
);

test("a joined signal begins aborted if one of its signals is", () => {
  const { signal } = new AbortController();
  expect(abortedBy(signal, AbortSignal.abort("the reason")).signal.reason).toBe("the reason");
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
