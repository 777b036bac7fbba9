/** Tests how a backup is tied to one history: by the links of its files, the epochs in the log, and the times in the log. */
import { maxEpochs } from "@synod/node-state/internal";
import { LogTail, recordsOf } from "@synod/replica/internal";
import { expect, test } from "vitest";
import { restoredSlotOf } from "../src/backup/backup-file.ts";
import { chainAmong, logFolder, logName, logsAmong } from "../src/backup/continuous/names.ts";
import { marksOf, standingOf } from "../src/backup/continuous/standing.ts";

/** Each file is written as FIRST-LAST:PARENT>ID. */
function chainOf(...files: readonly string[]): readonly (string | undefined)[] {
  const names = files.map((file) => {
    const [first = "", slot = "", parent = "", id] = file.split(/[-:>]/);
    const last = { slot: Number(slot), revision: 1, atMs: 1 };
    return logName("", { first: Number(first), last, since: 1, link: id ? { parent, id } : undefined }).slice(1);
  });
  return chainAmong(logsAmong(logFolder(1), names)).map(({ link }) => link?.id);
}

test("the chain leaves out the files of a writer that has lost a race", () => {
  expect(chainOf("1-2:0>a", "3-4:a>b", "3-4:a>c", "5-6:c>d")).toEqual(["a", "c", "d"]);
  expect(chainOf("1-2:0>a", "3-7:a>b", "3-4:a>c", "5-9:c>d")).toEqual(["a", "c", "d"]);
});

test("no other file takes the place of a missing one, and the files before it stay", () => {
  expect(chainOf("1-2:0>a", "3-4:a>b", "5-6:c>d")).toEqual(["a", "d"]);
  expect(chainOf("1-2", "2-4", "5-6:0>a")).toEqual([undefined, undefined, "a"]);
});

function recordsWith(...values: readonly number[]) {
  const tail = new LogTail(2 ** 20);
  for (const [at, value] of values.entries()) tail.add(at + 1, Uint8Array.of(value), 1, 1);
  return tail.read(2, 0);
}

const stateOf = (epochs: Record<string, number>) => ({
  place: undefined,
  epochs: Object.entries(epochs).map(([id, firstSlot]) => ({ id, firstSlot })),
});
const { last: mark = expect.unreachable() } = marksOf(recordsWith(1, 2, 3) ?? expect.unreachable(), stateOf({ a: 1 }));
const manyLater = Object.fromEntries(Array.from({ length: maxEpochs }, (_, at) => [`later ${at}`, at + 4]));

test.each([
  ["has the same values", "own", 4, { a: 1, b: 4 }, [1, 2, 3, 4]],
  ["has restarted from a snapshot", "own", 9, { a: 1, b: 4 }, []],
  ["has had too many leaders since to know", "own", 500, manyLater, []],
  ["is behind", "ahead", 2, { a: 1 }, [1, 2]],
  ["is a copy with other values", "foreign", 3, { a: 1 }, [1, 2, 7]],
  ["is a copy that has begun an epoch", "foreign", 9, { a: 1, b: 3 }, []],
  ["has begun from empty folders", "foreign", 9, {}, []],
] as const)("for a node that %s, the backup is %s", (_, standing, slot, epochs, values) => {
  expect(standingOf(mark, { slot, backupState: stateOf(epochs), records: recordsWith(...values) })).toBe(standing);
});

test("slots that are applied late get the next time in the log, and others keep their own", () => {
  const tail = new LogTail(2 ** 22);
  const replayMs = 900_000;
  let slot = 0;
  // Two values fill a chunk.
  const apply = (revision: number, atMs = replayMs) => tail.add(++slot, new Uint8Array(100_000), revision, atMs);
  for (const revision of [1, 2, 2, 3]) apply(revision);
  tail.date(2, 5000);
  apply(3);
  tail.date(Infinity, 7000);
  apply(4, replayMs + 100);
  apply(5, replayMs + 900);
  tail.date(5, replayMs + 600);
  apply(6, replayMs + 950);
  const { first, bytes } = tail.read(0, 0) ?? expect.unreachable();
  const times = Array.from(recordsOf(first, bytes), ({ atMs }) => atMs);
  expect(times).toEqual([5000, 5000, 5000, 7000, 7000, 900_100, 900_900, 900_950]);
});

test("a restored cluster continues below 10^14, and above all numbers that were used", () => {
  const nowMs = Date.UTC(2027, 0);
  const hourMs = 3_600_000;
  const first = restoredSlotOf(4711, nowMs);
  // The same backup is restored again, after an hour of 50,000 writes a second.
  expect(restoredSlotOf(4711, nowMs + hourMs)).toBeGreaterThan(first + 50 * hourMs);
  expect(restoredSlotOf(first, Date.UTC(2056, 11))).toBeLessThan(1e14);
  for (const wrongMs of [0, nowMs - hourMs])
    expect(restoredSlotOf(first, wrongMs)).toSatisfy((slot) => slot > first && slot < 1e14);
  expect(restoredSlotOf(nowMs * 1000, nowMs + 1)).toBe((nowMs + 1) * 1000);
});
