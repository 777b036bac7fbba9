/** A sync succeeds for a file that is no longer at its path, although the next start would not find what it has written. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { FileLog, nodeFiles } from "../src/index.ts";

/** An open log with one record, and a copy of its folder. Records end in zeroes, like the room behind them. */
async function logWithCopy(sync: "blocking" | "later" = "blocking") {
  const above = mkdtempSync(join(tmpdir(), "synod-log-"));
  const folder = join(above, "log");
  const copy = join(above, "copy");
  const log = new FileLog(folder, "acceptor 1", nodeFiles({ sync }), { roomBytes: 4096 });
  onTestFinished(() => (log.close(), rmSync(above, { recursive: true })));
  const write = (): Promise<unknown> => {
    log.append(new Uint8Array(64), 1);
    return new Promise((resolve) => log.sync(resolve));
  };
  log.recover(() => undefined);
  await write();
  cpSync(folder, copy, { recursive: true });
  return { log, write, folder, copy };
}

type Folders = { readonly folder: string; readonly copy: string };

const move = ({ folder }: Folders): void => renameSync(folder, `${folder}.old`);
const swap = (folders: Folders): void => (move(folders), renameSync(folders.copy, folders.folder));
const eachFile = (act: (from: string, to: string) => void) => (folders: Folders) => {
  for (const name of readdirSync(folders.copy)) act(join(folders.copy, name), join(folders.folder, name));
};
const displaced = { reason: "corrupt", message: expect.stringContaining("was deleted, moved or replaced") };

describe.each([
  ["deleted", ({ folder }: Folders) => rmSync(folder, { recursive: true }), false],
  ["moved", move, false],
  ["swapped with a copy", swap, true],
  ["replaced file by file, as by rsync", eachFile(renameSync), true],
  ["overwritten, as by cp", eachFile((from, to) => writeFileSync(to, readFileSync(from))), true],
] as const)("a log that is %s", (_, change, isOldCopy) => {
  test("confirms no further write", async () => {
    const world = await logWithCopy();
    expect(await world.write()).toBeUndefined();
    change(world);
    expect(await world.write()).toMatchObject(displaced);
    world.log.close();
    expect(world.log.isReplacedByOldCopy()).toBe(isOldCopy);
  });

  test("long after its folder last changed confirms no further write", async () => {
    const world = await logWithCopy();
    using _clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 60_000);
    // The times of the folder must differ from those after the change.
    const { ctimeMs } = statSync(world.folder);
    await expect
      .poll(() => (writeFileSync(`${world.copy}.tick`, ""), statSync(`${world.copy}.tick`).ctimeMs))
      .toBeGreaterThan(ctimeMs);
    expect(await world.write()).toBeUndefined();
    change(world);
    expect(await world.write()).toMatchObject(displaced);
  });

  test("during a sync does not confirm it", async () => {
    const world = await logWithCopy("later");
    const writing = world.write();
    change(world);
    expect(await writing).toMatchObject(displaced);
    expect(world.log.isReplacedByOldCopy()).toBe(false);
  });

  test("begins no new segment", async () => {
    const world = await logWithCopy();
    await world.write();
    change(world);
    expect(() => world.log.rotate([])).toThrow(expect.objectContaining(displaced));
  });
});

test("a copy from before the last segment is old", async () => {
  const world = await logWithCopy();
  world.log.rotate([]);
  await world.write();
  swap(world);
  expect(world.log.isReplacedByOldCopy()).toBe(true);
});

test("a log continues if its folder was away only between two writes", async () => {
  const world = await logWithCopy();
  move(world);
  renameSync(`${world.folder}.old`, world.folder);
  expect(await world.write()).toBeUndefined();
});
