import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { RenewalBatches } from "../src/services/renewal-batches.ts";

/** Three streams that have each had an answer, and a clock that stands still. */
async function streams() {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const batches = new RenewalBatches();
  const started: string[] = [];
  const open = () =>
    batches.forStream(async (lease: string) => {
      started.push(lease);
      if (lease === "fails") throw new Error("no leader");
      return lease;
    });
  const [one, two, three] = [open(), open(), open()];
  await Promise.all([one("first"), two("first"), three("first")]);
  started.length = 0;
  return { clock, started, open, one, two, three };
}

test("renewals after a pause wait, and start together", async () => {
  const { clock, started, one, two } = await streams();
  for (const nowMs of [1000, 2000]) {
    clock.mockReturnValue(nowMs);
    const [first, second] = [one("a"), two("b")];
    await Promise.resolve();
    expect(started).toEqual([]);
    await first;
    expect(started.splice(0)).toEqual(["a", "b"]);
    expect(await second).toBe("b");
  }
});

test("the first renewal of a stream, and those of a loop, pass renewals that wait", async () => {
  const { clock, started, open, one } = await streams();
  clock.mockReturnValue(1000);
  const waiting = one("timer");
  const looping = open();
  for (const lease of ["first", "second", "third"]) await looping(lease);
  await waiting;
  expect(started).toEqual(["first", "second", "third", "timer"]);
});

test("a renewal that fails does not fail its batch", async () => {
  const { clock, one, two, three } = await streams();
  clock.mockReturnValue(1000);
  const outcomes = await Promise.allSettled([one("a"), two("fails"), three("c")]);
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
});
