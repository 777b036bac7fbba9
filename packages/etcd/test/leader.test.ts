/** etcd refuses calls with `hasleader` while it has no leader, and ends such streams after three election timeouts. */
import { syncBuiltinESMExports } from "node:module";
import { performance } from "node:perf_hooks";
import timers from "node:timers";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Leader } from "../src/services/leader.ts";
import { within } from "../src/services/within.ts";

let cluster: "well" | "busy" | "leaderless";
let leader: Leader;
const read = vi.fn(async (deadlineMs: number): Promise<void> => {
  if (cluster === "well") return;
  await within(deadlineMs, new Promise(() => undefined));
  throw new Error("late");
});

beforeEach(() => {
  vi.useFakeTimers();
  // The fakes replace only the global functions.
  for (const name of ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] as const) {
    vi.spyOn(timers, name).mockImplementation(globalThis[name]);
  }
  syncBuiltinESMExports();
  vi.spyOn(performance, "now").mockImplementation(() => Date.now());
  cluster = "well";
  read.mockClear();
  leader = new Leader({ read, isReported: async () => cluster !== "leaderless" });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

async function resultAfter(waitMs: number): Promise<boolean | undefined> {
  let result: boolean | undefined;
  void Promise.resolve(leader.isPresent()).then((isPresent) => (result = isPresent));
  await vi.advanceTimersByTimeAsync(waitMs);
  return result;
}

test("an idle member asks nothing, and the calls of a busy one share a read and do not wait", async () => {
  leader.whenLost(() => undefined)();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(read).not.toHaveBeenCalled();
  await leader.isPresent();
  for (let call = 0; call < 100; call++) {
    await vi.advanceTimersByTimeAsync(20);
    expect(leader.isPresent()).toBe(true);
  }
  expect(read).toHaveBeenCalledTimes(5);
});

test("a missing leader is noticed quickly, and so is its return", async () => {
  cluster = "leaderless";
  expect([await resultAfter(250), await resultAfter(50)]).toEqual([false, false]);
  await vi.advanceTimersByTimeAsync(700);
  cluster = "well";
  expect(await resultAfter(0)).toBe(true);
});

test("streams outlast elections and a busy leader, but not three seconds without a leader", async () => {
  const end = vi.fn();
  leader.whenLost(end);
  for (const [state, forMs] of [
    ["leaderless", 1900],
    ["well", 2100],
    ["leaderless", 1900],
    ["busy", 20_000],
  ] as const) {
    cluster = state;
    await vi.advanceTimersByTimeAsync(forMs);
  }
  expect(end).not.toHaveBeenCalled();
  cluster = "leaderless";
  await vi.advanceTimersByTimeAsync(3250);
  expect(end).toHaveBeenCalled();
});

test.each([
  { timeoutMs: 200, endsAfterMs: 3000 },
  { timeoutMs: 2000, endsAfterMs: 6000 },
])(
  "with an election timeout of $timeoutMs ms, streams end after $endsAfterMs ms",
  async ({ timeoutMs, endsAfterMs }) => {
    const end = vi.fn();
    cluster = "leaderless";
    new Leader({ read, isReported: async () => false }, timeoutMs).whenLost(end);
    await vi.advanceTimersByTimeAsync(endsAfterMs - 1);
    expect(end).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1000);
    expect(end).toHaveBeenCalled();
  },
);
