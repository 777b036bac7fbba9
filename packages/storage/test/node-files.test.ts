/** Answers of the system that real files here do not give. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { runInNewContext } from "node:vm";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { errorCode, errorMessage, FileLog, lockFolder, nodeFiles } from "@synod/storage/internal";
import { temporaryFolder } from "./places.ts";

/** An error from another set of globals, as in a test in Jest. */
function foreignError(code: string): unknown {
  return runInNewContext(`Object.assign(new Error("${code}: of another realm"), { code: "${code}" })`);
}

const { closeSync, fsyncSync, readdirSync, writeFileSync } = fs;
afterEach(() => {
  Object.assign(fs, { closeSync, fsyncSync, readdirSync, writeFileSync });
  syncBuiltinESMExports();
});

/** @param begins the effect of the operation before it fails */
function failWith(
  operation: "closeSync" | "fsyncSync" | "readdirSync" | "writeFileSync",
  code: string,
  begins: (file: never) => void = () => undefined,
): void {
  Object.assign(fs, {
    [operation]: (file: never) => {
      begins(file);
      throw foreignError(code);
    },
  });
  syncBuiltinESMExports();
}

test("an error is recognized by its code, whatever its class", () => {
  const error = foreignError("ENOENT");
  expect(error).not.toBeInstanceOf(Error);
  expect([errorCode(error), errorMessage(error)]).toEqual(["ENOENT", "ENOENT: of another realm"]);
  expect([errorCode("text"), errorMessage("text")]).toEqual([undefined, "text"]);
  failWith("readdirSync", "ENOENT");
  expect(nodeFiles().list("/none")).toEqual([]);
});

test.each(["EINVAL", "EISDIR", "ENOSYS", "ENOTSUP", "EPERM"])(
  "%s at the sync of a folder is ignored, because some file systems cannot sync folders",
  (code) => {
    const folder = temporaryFolder();
    failWith("fsyncSync", code);
    nodeFiles().createFolder(join(folder, "data"));
    nodeFiles().syncFolder(folder);
  },
);

test.each([
  ["EIO", "io"],
  ["ENOSPC", "full"],
  ["EACCES", "io"],
])("%s at the sync of a folder is a failure", (code, reason) => {
  const folder = temporaryFolder();
  failWith("fsyncSync", code);
  expect(() => nodeFiles().syncFolder(folder)).toThrow(expect.objectContaining({ reason, where: folder }));
});

test("a file is closed whatever the system reports, even after a sync, because synced data is durable", async () => {
  const folder = temporaryFolder();
  failWith("closeSync", "EIO", (descriptor: number) => closeSync(descriptor));
  nodeFiles().open(join(folder, "first"), "create").close();
  const file = nodeFiles({ sync: "later" }).open(join(folder, "second"), "create");
  const failure = await new Promise((done) => {
    file.sync(done);
    file.close();
  });
  expect(failure).toBeUndefined();
});

test.each(["ENOSPC", "EDQUOT"])("a folder is locked even if there is no room for the name of the owner: %s", (code) => {
  const folder = temporaryFolder();
  failWith("writeFileSync", code, (path: string) => writeFileSync(path, ""));
  using _held = lockFolder(folder);
  const message = `${folder}: in use by another process, unless its file system has no locks`;
  expect(() => lockFolder(folder)).toThrow(expect.objectContaining({ reason: "in-use", message }));
});

test("a log is stalled after a sync of 100 ms, until the next one is quick", async () => {
  const log = new FileLog(temporaryFolder(), "acceptor", nodeFiles({ sync: "adaptive" }));
  log.recover(() => undefined);
  let now = 0;
  let stepMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => (now += stepMs));
  onTestFinished(() => clock.mockRestore());
  const stalled: boolean[] = [];
  for (stepMs of [0, 100, 0]) {
    log.append(Uint8Array.of(1), 1);
    await new Promise((resolve) => log.sync(resolve));
    stalled.push(log.isStalled);
  }
  log.close();
  expect(stalled).toEqual([false, true, false]);
});

test("only its owner may read a new data folder", () => {
  const folder = join(temporaryFolder(), "parent", "data");
  lockFolder(folder).release();
  expect(fs.statSync(folder).mode & 0o777).toBe(process.platform === "win32" ? 0o666 : 0o700);
});

test("a lock needs no room on the disk", () => {
  const folder = temporaryFolder();
  failWith("writeFileSync", "ENOSPC");
  using _held = lockFolder(folder);
  expect(readdirSync(folder).filter((name) => fs.statSync(join(folder, name)).size > 0)).toEqual([]);
});

test("a lock is taken after a failed read, which SQLite reports as damage", () => {
  const exec = vi.spyOn(DatabaseSync.prototype, "exec").mockImplementationOnce(() => {
    throw Object.assign(new Error("database disk image is malformed"), { errcode: 11 });
  });
  onTestFinished(() => exec.mockRestore());
  const folder = temporaryFolder();
  using _held = lockFolder(folder);
  expect(() => lockFolder(folder)).toThrow("in use");
});
