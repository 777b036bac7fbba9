import { getHeapStatistics } from "node:v8";
import { expect, test, vi } from "vitest";
import { beginCollection, collectionSchedule, shrinkAfterDeletes, shrinkHeap } from "../src/garbage.ts";

const mebibyte = 2 ** 20;

test("a thread that allocates nothing collects its garbage", async () => {
  const collected = vi.fn<(name: string) => void>();
  const registry = new FinalizationRegistry(collected);
  registry.register({}, "garbage");
  // A collection that is already under way keeps new objects, so it may take another one.
  const begin = vi.fn(beginCollection);
  await vi.waitUntil(() => (begin(), collected.mock.calls.length > 0), { interval: 200, timeout: 60_000 });
  // Waiting allocates a little, so V8 alone would collect in the end.
  expect(begin.mock.calls.length).toBeLessThan(15);
  // This also keeps the registry alive.
  expect(registry.unregister(collected)).toBe(false);
});

test("a collection follows a peak of work, and is rare under a steady load", () => {
  const duePeriods = (loads: readonly number[]): number[] => {
    const isDue = collectionSchedule();
    return loads.flatMap((load, period) => (isDue(load) ? [period] : []));
  };
  expect(duePeriods([0.01, 0.9, 0.5, 0.01, 0.01, 0.01, 0.02, 0.001, 0.001])).toEqual([3, 4, 5]);
  for (const load of [0, 0.1, 1]) expect(duePeriods(Array.from({ length: 60 }, () => load))).toEqual([29, 59]);
});

test("the heap returns the pages of dropped objects", async () => {
  const objects = Array.from({ length: 1_000_000 }, (_, number) => ({ number }));
  const heapBytes = (): number => getHeapStatistics().total_physical_size;
  const fullBytes = heapBytes();
  objects.length = 0;
  shrinkHeap();
  await vi.waitUntil(() => heapBytes() < fullBytes - 24 * mebibyte, 20_000);
});

test("the heap is shrunk once when a large state has become small, and never while that would take long", () => {
  const shrink = vi.fn<() => void>();
  const noteSize = shrinkAfterDeletes(shrink);
  const shrinks = [1, 20, 0, 900, 100, 10, 0].map((size) => (noteSize(size * mebibyte), shrink.mock.calls.length));
  expect(shrinks).toEqual([0, 0, 0, 0, 0, 1, 1]);
});
