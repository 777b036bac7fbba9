/** The quota relies on the estimates of memory. */
import { ByteWriter } from "@synod/wire";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { ValueWriter } from "../src/value-bytes.ts";
import { run } from "./changes.ts";

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

function usedBytes(): number {
  collectGarbage();
  collectGarbage();
  const statistics = getHeapStatistics();
  return statistics.used_heap_size + statistics.external_memory;
}

function sizeOf(value: unknown): number {
  const writer = new ValueWriter(value);
  writer.write(new ByteWriter(), Infinity);
  return writer.sizeBytes;
}

const row = (id: number) => ({ owner: `owner ${id}`, cents: 1000, tags: [id] });

test.each<[string, (id: number) => unknown]>([
  ["small rows", row],
  ["empty maps", () => new Map()],
  ["long texts", (id) => "x".repeat(500) + id],
  ["bytes", () => new Uint8Array(500)],
])("the estimate for %s is near the real memory", (_what, make) => {
  const kept = new Map<number, unknown>();
  const fill = () => run(kept, (map) => Array.from({ length: 20_000 }, (_, id) => map.set(id, make(id)))).growthBytes;
  const growthBytes = fill();
  expect(growthBytes).toBe(sizeOf(kept) - sizeOf(new Map()));
  // Nothing runs between the two looks, so what earlier tests have left is in both.
  const fullBytes = usedBytes();
  kept.clear();
  expect(Math.abs(Math.log2(growthBytes / (fullBytes - usedBytes())))).toBeLessThan(1);
});

const newState = () => {
  const rows = () => Array.from({ length: 2000 }, (_, id) => row(id));
  return { map: new Map(rows().entries()), list: rows(), byName: Object.fromEntries(rows().entries()) };
};

test.each<[string, (state: ReturnType<typeof newState>) => unknown]>([
  ["deletes a row", ({ map }) => map.delete(5)],
  ["replaces a text", ({ list }) => Object.assign(list[0] ?? {}, { owner: "x".repeat(1000) })],
  ["clears a map", ({ map }) => map.clear()],
  ["replaces a map", (state) => (state.map = new Map())],
  ["replaces a large object", (state) => (state.byName = {})],
  ["empties a list", ({ list }) => (list.length = 0)],
  ["filters a list", (state) => (state.list = state.list.filter((_, at) => at >= 10))],
  ["moves a row", ({ map, list }) => map.set(-1, list.shift() ?? row(0))],
])("the growth of a command that %s is what a new base would find", (_what, command) => {
  const kept = newState();
  const before = sizeOf(kept);
  const { growthBytes } = run(kept, command);
  expect(growthBytes / (sizeOf(kept) - before)).toBeCloseTo(1, 1);
});
