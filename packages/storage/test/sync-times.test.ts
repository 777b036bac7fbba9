import { FileLog, nodeFiles, syncBounds, SyncTimes } from "@synod/storage/internal";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";

test("a sync is counted by its duration, and reported while it runs", () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(1000);
  try {
    const times = new SyncTimes();
    const over = times.begin();
    now.mockReturnValue(1004);
    expect(times.report()).toMatchObject({ seconds: 0, runningSeconds: 0.004 });
    over();
    const over11Seconds = times.begin();
    now.mockReturnValue(12_004);
    over11Seconds();
    const { counts, seconds, runningSeconds } = times.report();
    expect([seconds, runningSeconds]).toEqual([11.004, 0]);
    expect(counts.flatMap((count, index) => (count === 0 ? [] : [syncBounds[index]]))).toEqual([0.005, undefined]);
  } finally {
    now.mockRestore();
  }
});

test("the recent duration follows a disk that becomes slow after a long time", () => {
  let nowMs = 0;
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const times = new SyncTimes();
  for (let count = 0; count < 1100; count++) {
    const over = times.begin();
    nowMs += count < 1000 ? 1 : 200;
    over();
  }
  now.mockRestore();
  expect(times.report().recentSeconds).toBeCloseTo(0.2);
});

test("a single stall does not count for the recent duration", () => {
  let nowMs = 0;
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const times = new SyncTimes();
  for (let count = 0; count < 100; count++) {
    const over = times.begin();
    nowMs += count === 99 ? 3000 : 1;
    over();
  }
  now.mockRestore();
  expect(times.report().recentSeconds).toBeCloseTo(0.001, 4);
});

test.each([
  ["blocking", 1],
  ["later", 0],
] as const)("the syncs of a log are timed when they are %s, and told of before when they block", async (sync, told) => {
  const folder = await mkdtemp(join(tmpdir(), "synod-syncs-"));
  const syncs = new SyncTimes();
  const blocks = vi.fn(() => expect(syncs.report().runningSeconds).toBe(0));
  const log = new FileLog(folder, "me", nodeFiles({ sync, syncs, blocks }));
  const count = (): number => syncs.report().counts.reduce((sum, each) => sum + each, 0);
  try {
    log.recover(() => undefined);
    const before = count();
    log.append(new Uint8Array(1), 1);
    await new Promise<void>((resolve) => log.sync(() => resolve()));
    expect(count()).toBe(before + 1);
    expect(blocks).toHaveBeenCalledTimes(told);
    expect(syncs.report().runningSeconds).toBe(0);
  } finally {
    log.close();
    await rm(folder, { recursive: true });
  }
});
