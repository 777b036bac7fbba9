import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { Scheduler, type Work } from "../src/scheduler.ts";

/** Runs steps that take these times, and returns the turn of the event loop in which each ran. */
async function turnsOf(all: readonly (readonly [Work, number])[]): Promise<readonly number[]> {
  let nowMs = 0;
  let turns = 0;
  let isDone = false;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => ((isDone = true), clock.mockRestore()));
  const count = (): void => void (isDone || (turns++, setImmediate(count)));
  count();
  const steps = new Scheduler();
  expect(steps.admits("events")).toBe(true);
  nowMs += 10;
  expect(steps.admits("sending")).toBe(false);
  const run = async ([work, ms]: (typeof all)[number]): Promise<number> => {
    await steps.wait(work);
    await Promise.resolve();
    nowMs += ms;
    return turns;
  };
  return Promise.all(all.map(run));
}

test("steps run in order, and other work gets a turn after a slow one", async () => {
  expect(await turnsOf([30, 1, 1, 30, 30].map((ms) => ["long calls", ms]))).toEqual([2, 3, 3, 3, 4]);
});

test("small reads wait for one slice of long calls, not for all of them", async () => {
  const long = ["long calls", 30] as const;
  const small = ["small reads", 1] as const;
  expect(await turnsOf([long, long, long, small, small])).toEqual([2, 3, 4, 3, 3]);
});
