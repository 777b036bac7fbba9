/** Scans over rows that were deleted, but are still in the store or among the changed ones. */
import { MemoryRows, newSortedMap } from "@synod/rows/internal";
import { Randomness } from "@synod/world/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { Rows } from "../src/rows.ts";

const keyOf = (number: number) => String(number).padStart(6, "0");

/** An executor in charge and one that follows it, over a store that lags behind. */
function newRows() {
  const store = new MemoryRows("store");
  const rows = new Rows(() => store, 2000);
  const follower = new Rows(() => store, 2000);
  const blocks: Uint8Array[] = [];
  for (const each of [rows, follower]) each.begin("store");
  const endTurn = (storedBlocks: number): void => {
    const block = rows.takeBlock();
    if (block !== undefined) {
      blocks.push(block);
      follower.follow(block);
    }
    for (const each of [rows, follower]) each.end();
    if (storedBlocks > 0 && blocks.length > 0) store.commit(blocks.splice(0, storedBlocks));
    for (const each of [rows, follower]) each.begin("store");
  };
  return { store, rows, follower, endTurn };
}

test.each([1, 2])("scans agree with a set while rows are deleted, added and undone (seed %i)", (seed) => {
  const random = new Randomness(seed);
  const { rows, follower, endTurn } = newRows();
  let keys = new Set<string>();
  // A key with a zero byte is the very next one after another.
  const someKey = () => keyOf(random.integer(0, 60)) + (random.chance(0.3) ? "\0" : "");
  const write = (key: string, isLive: boolean) => {
    rows.set(key, isLive ? "row" : undefined);
    void (isLive ? keys.add(key) : keys.delete(key));
  };
  const scan = (reader: Rows, visit: (key: string) => void) => {
    const [from = "", to = ""] = random.chance(0.5) ? ["", "z"] : [someKey(), someKey()].toSorted();
    const isReverse = random.chance(0.5);
    const cells = reader.scan(from, to, isReverse);
    for (let last: string | undefined, left = random.integer(1, 40); left > 0; left--) {
      const ahead = [...keys].filter((key) => last === undefined || (isReverse ? key < last : key > last));
      const inRange = ahead.filter((key) => key >= from && key < to).toSorted();
      last = cells.next().value?.key;
      expect(last).toBe(inRange.at(isReverse ? -1 : 0));
      if (last === undefined) break;
      visit(last);
    }
  };
  const change = () => {
    for (let left = random.integer(0, 12); left > 0; left--) write(someKey(), true);
    scan(rows, (key) => {
      if (random.chance(0.8)) write(key, false);
      if (random.chance(0.1)) write(someKey(), true);
      if (random.chance(0.05)) scan(rows, () => undefined);
    });
    scan(rows, () => undefined);
  };
  const undone = new Error("undone");
  for (let step = 0; step < 400; step++) {
    const before = new Set(keys);
    const fails = random.chance(0.3);
    try {
      rows.atomically(() => {
        change();
        if (fails) throw undone;
      });
    } catch (failure) {
      if (failure !== undone) throw failure;
      keys = before;
    }
    if (random.chance(0.5)) continue;
    endTurn(random.chance(0.2) ? random.integer(1, 10) : 0);
    scan(follower, () => undefined);
  }
});

test.each([
  { shape: "queue", isReverse: false, isStored: true },
  { shape: "queue", isReverse: false, isStored: false },
  { shape: "stack", isReverse: true, isStored: true },
  { shape: "queue with urgent rows", isReverse: false, isStored: true },
])(
  "taking a row from a $shape costs the same after thousands (stored: $isStored)",
  ({ shape, isReverse, isStored }) => {
    const { store, rows, endTurn } = newRows();
    const count = 1500;
    for (let number = 0; number < count; number++) rows.add(`b${keyOf(number)}`, "row");
    if (isStored) endTurn(1);
    // The work is the rows that the store gives, and the steps among the changed ones.
    let work = 0;
    const view = store.view();
    const counted: typeof view.range = (...range) => {
      const found = view.range(...range);
      work += found.length;
      return found;
    };
    const { position } = view;
    vi.spyOn(store, "view").mockReturnValue({ position, get: (key) => view.get(key), range: counted, close() {} });
    const steps = (["nextHigherPair", "nextLowerPair", "getPairOrNextHigher"] as const).map((step) =>
      vi.spyOn(Object.getPrototypeOf(newSortedMap()), step),
    );
    onTestFinished(() => void vi.restoreAllMocks());
    endTurn(0);
    const take = () => {
      const [first] = rows.scan("a", "c", isReverse);
      rows.set(first?.key ?? "", undefined);
      return first?.key;
    };
    for (let number = 0; number < count; number++) {
      if (shape === "queue with urgent rows") {
        rows.add(`a${keyOf(number)}`, "row");
        expect(take()).toBe(`a${keyOf(number)}`);
      }
      expect(take()).toBe(`b${keyOf(isReverse ? count - 1 - number : number)}`);
      for (const step of steps) work += step.mock.calls.length;
      for (const step of steps) step.mockClear();
    }
    expect(work).toBeGreaterThan(count);
    expect(work).toBeLessThan(100 * count);
  },
);
