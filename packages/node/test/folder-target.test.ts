import { existsSync } from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join, relative } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { newFolder } from "./folders.ts";

test.each([0, 1])("each folder above a file is synced, also if a failed write has made it (%i)", async (failures) => {
  const above = newFolder();
  const open = vi.spyOn(files, "open");
  syncBuiltinESMExports();
  onTestFinished(() => {
    open.mockRestore();
    syncBuiltinESMExports();
  });
  const target = new FolderTarget(`${above}/root/`);
  const expectSyncs = async (name: string, folders: readonly string[]) => {
    open.mockClear();
    await target.write(name, []);
    const opened = open.mock.calls.flatMap(([path, flags]) => (flags === "r" ? [relative(above, String(path))] : []));
    expect(opened.toSorted()).toEqual(process.platform === "win32" ? [] : folders);
  };
  for (let count = 0; count < failures; count++) {
    open.mockRejectedValueOnce(new Error("EIO"));
    await expect(target.write("a/1", [])).rejects.toThrow("EIO");
  }
  await expectSyncs("a/1", ["", "root", "root/a"]);
  await expectSyncs("a/2", ["root/a"]);
  open.mockRejectedValueOnce(new Error("EIO"));
  await expect(target.write("b/c/1", [])).rejects.toThrow("EIO");
  await expectSyncs("b/c/1", ["root", "root/b", "root/b/c"]);
});

test("a file gets its name only after its contents are synced", async () => {
  const folder = newFolder();
  const target = new FolderTarget(folder);
  await target.write("first", []);
  await using file = await files.open(join(folder, "first"));
  const wasNamed: boolean[] = [];
  using sync = vi.spyOn(Object.getPrototypeOf(file), "sync");
  sync.mockImplementation(() => void wasNamed.push(existsSync(join(folder, "second"))));
  await target.write("second", [Uint8Array.of(1)]);
  expect(wasNamed[0]).toBe(false);
});

test("a folder is removed although a file server has put a folder of its own into it", async () => {
  const target = new FolderTarget(newFolder());
  for (const name of ["log/1/a", "log/1/@eaDir/a", "log/2/a"]) await target.write(name, []);
  await target.removeFolder("log/1");
  expect(await target.list("log")).toEqual(["2"]);
});
