import { afterEach, expect, test, vi } from "vitest";
import {
  changeBuffers,
  MemoryLog,
  MemorySnapshots,
  newMemoryLogArea,
  newMemorySnapshotArea,
} from "@synod/storage/internal";
import type { BufferChange, MemoryArea, MemoryLogArea } from "@synod/storage";
import { joinedParts } from "@synod/wire/internal";

afterEach(() => void vi.restoreAllMocks());

/** The memory as a thread that died now would leave it. */
function copyOf(area: MemoryArea): MemoryLogArea {
  const copy = (from: SharedArrayBuffer): SharedArrayBuffer => {
    const to = new SharedArrayBuffer(
      from.byteLength,
      from.growable ? { maxByteLength: from.maxByteLength } : undefined,
    );
    new Uint8Array(to).set(new Uint8Array(from));
    return to;
  };
  const buffers = "buffers" in area && area.buffers instanceof Map ? new Map(area.buffers) : new Map();
  return { control: copy(area.control), halves: [copy(area.halves[0]), copy(area.halves[1])], buffers };
}

/** Calls `look` before and after each atomic store: between two of them nothing that a successor sees changes. */
function atEveryStore(look: () => void): void {
  const store = Atomics.store.bind(Atomics);
  // Typed by the last overload, of bigints; the numbers of the others pass through as they are.
  vi.spyOn(Atomics, "store").mockImplementation((array, index, value) => {
    look();
    const stored = store(array, index, value);
    look();
    return stored;
  });
}

test("a log is valid at every instruction of a sync, a rotation and a trim", () => {
  const area = newMemoryLogArea(64 * 1024);
  const log = new MemoryLog(area, (change) => changeBuffers(area.buffers, change));
  log.recover(() => undefined);
  let acknowledged = 0;
  let looks = 0;
  atEveryStore(() => {
    looks += 1;
    const found: number[] = [];
    new MemoryLog(copyOf(area)).recover((record) => found.push(record[0] ?? 0));
    expect(found.at(-1) ?? 0).toBeGreaterThanOrEqual(acknowledged);
    for (const [index, number] of found.entries()) {
      if (index > 0) expect(number - (found[index - 1] ?? 0)).toBeOneOf([0, 1]);
    }
  });
  for (let number = 1; number <= 100; number++) {
    // Every third record is in memory that threads share.
    const isLong = number % 3 === 0;
    const buffer = isLong ? new SharedArrayBuffer(2000) : new ArrayBuffer(1 + (number % 40));
    log.appendParts([Uint8Array.of(number), new Uint8Array(buffer).fill(number)], number);
    log.sync(() => (acknowledged = number));
    if (number % 5 === 0) log.rotate([Uint8Array.of(number)]);
    if (number % 7 === 0) log.trim(number - 3);
  }
  expect(looks).toBeGreaterThan(200);
  // Those of trimmed records are given up.
  expect(area.buffers.size).toBeLessThan(10);
});

test("a record in shared memory is not copied, is read back complete, and counts for the size of the log", () => {
  const area = newMemoryLogArea(20_000);
  const tell = (change: BufferChange): void => changeBuffers(area.buffers, change);
  const log = new MemoryLog(area, tell);
  log.recover(() => undefined);
  const shared = new Uint8Array(new SharedArrayBuffer(8000));
  shared.set(Uint8Array.from(shared, (_, index) => index));
  const parts = [Uint8Array.of(1, 2), shared.subarray(5, 3000), Uint8Array.of(3), shared.subarray(100, 4000)];
  const whole = joinedParts(parts);
  log.appendParts(parts, 1);
  log.sync(() => undefined);
  expect(log.sizeBytes).toBeGreaterThan(whole.length);
  expect(new Uint8Array(area.halves[0]).subarray(200).every((byte) => byte === 0)).toBe(true);
  expect(area.buffers.size).toBe(1);
  const found: Uint8Array[] = [];
  const successor = new MemoryLog(area, tell);
  successor.recover((record) => found.push(record));
  expect(found).toEqual([whole]);
  expect(successor.sizeBytes).toBe(log.sizeBytes);
  expect(() => {
    for (;;) successor.appendParts(parts, 1);
  }).toThrow(expect.objectContaining({ reason: "full" }));
});

test("a snapshot is valid at every instruction of a commit", () => {
  const area = newMemorySnapshotArea(64 * 1024);
  const store = new MemorySnapshots(area);
  let acknowledged = 0;
  let looks = 0;
  atEveryStore(() => {
    looks += 1;
    const found = new MemorySnapshots(copyOf(area));
    const latest = found.latest();
    const slot = latest?.slot ?? 0;
    expect(slot).toBeGreaterThanOrEqual(acknowledged);
    if (latest !== undefined) expect(found.read(slot, 0, 1000)).toEqual(new Uint8Array(slot * 3).fill(slot));
  });
  for (let slot = 1; slot <= 20; slot++) {
    const writer = store.begin(slot);
    for (let part = 0; part < 3; part++) writer.append(new Uint8Array(slot).fill(slot));
    writer.commit(() => (acknowledged = slot));
  }
  expect(looks).toBe(40);
});
