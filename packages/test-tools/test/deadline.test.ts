import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { within } from "../src/check/deadline.ts";

beforeEach(() => {
  vi.useFakeTimers();
});

afterEach(() => {
  vi.useRealTimers();
});

/** A task that ends only on request. */
function endless(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
}

/** The time of a process that always has a processor. */
const busy = (): number => Date.now();

test("a task that takes too long is aborted at its deadline", async () => {
  let ended: unknown;
  const late = within(10_000, endless, busy).catch((reason: unknown) => (ended = reason));
  await vi.advanceTimersByTimeAsync(9_900);
  expect(ended).toBeUndefined();
  await vi.advanceTimersByTimeAsync(100);
  await late;
  expect(ended).toMatchObject({ name: "AbortError" });
});

test("the time while the process was paused does not count", async () => {
  let ended: unknown;
  void within(10_000, endless, busy).catch((reason: unknown) => (ended = reason));
  await vi.advanceTimersByTimeAsync(5_000);
  // A delayed interval fires once, however long the delay was.
  vi.setSystemTime(Date.now() + 3_600_000);
  await vi.advanceTimersByTimeAsync(4_900);
  expect(ended).toBeUndefined();
});

test("the time without a processor does not count", async () => {
  let ended: unknown;
  const late = within(10_000, endless, () => Date.now() / 50).catch((reason: unknown) => (ended = reason));
  await vi.advanceTimersByTimeAsync(490_000);
  expect(ended).toBeUndefined();
  await vi.advanceTimersByTimeAsync(11_000);
  await late;
  expect(ended).toMatchObject({ name: "AbortError" });
});

test("a completed task leaves no timer", async () => {
  await expect(within(10_000, () => Promise.resolve(1))).resolves.toBe(1);
  await expect(within(10_000, () => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
  expect(vi.getTimerCount()).toBe(0);
});
