import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { blocksOf, isHolding, LoopBeat } from "../src/remote/loop-beat.ts";

test("many short holds start one beat, and a second release does not end another hold", () => {
  const onBeat = vi.fn();
  const beat = new LoopBeat(onBeat);
  for (let count = 0; count < 1000; count++) beat.hold()();
  expect([onBeat.mock.calls.length, isHolding(beat.memory)]).toEqual([1, false]);
  const one = beat.hold();
  const other = beat.hold();
  one();
  one();
  expect(isHolding(beat.memory)).toBe(true);
  other();
  expect(isHolding(beat.memory)).toBe(false);
});

test("a block counts only while something is held, and only until the event loop counts as dead", async () => {
  const waits = vi.spyOn(Atomics, "waitAsync");
  const beat = new LoopBeat(() => undefined);
  const release = beat.hold();
  /** In a copy, the beat stands still. Counts the blocks until the watcher waits without a timeout. */
  const countBlocks = async (deadMs: number): Promise<number> => {
    waits.mockClear();
    const still = new Int32Array(new SharedArrayBuffer(beat.memory.byteLength));
    still.set(beat.memory);
    let count = 0;
    void Array.fromAsync(blocksOf(still, 1, deadMs), () => count++);
    while (waits.mock.lastCall?.[3] !== Infinity) await setImmediate();
    return count;
  };
  expect(await countBlocks(200)).toBeGreaterThan(0);
  release();
  expect(await countBlocks(20)).toBe(0);
  waits.mockRestore();
});
