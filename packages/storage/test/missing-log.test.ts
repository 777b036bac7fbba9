import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beginLog, FileLog, hasLog, requireLog } from "@synod/storage/internal";
import { FaultyFiles } from "@synod/storage/faults";
import { afterEach, beforeEach, expect, test } from "vitest";

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "synod-missing-log-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

test("an existing log is accepted, whatever it contains", () => {
  const path = join(folder, "log");
  const log = new FileLog(path, "acceptor 1");
  log.recover(() => undefined);
  log.close();
  expect(() => requireLog(path)).not.toThrow();
});

test("a missing folder, an empty one, and one with other files are refused with their path", () => {
  const path = join(folder, "log");
  const refusal = expect.objectContaining({ name: "StorageError", reason: "corrupt", where: path });
  expect(() => requireLog(path)).toThrow(refusal);
  mkdirSync(path);
  expect(() => requireLog(path)).toThrow(refusal);
  writeFileSync(join(path, "notes.txt"), "");
  expect(() => requireLog(path)).toThrow(refusal);
});

test("a folder that cannot be read does not count as a missing log", () => {
  const files = new FaultyFiles();
  new FileLog("log", "acceptor 1", files).recover(() => undefined);
  files.fault = () => "io";
  expect(() => requireLog("log", files)).toThrow(expect.objectContaining({ reason: "io" }));
  files.fault = undefined;
  expect(() => requireLog("log", files)).not.toThrow();
  expect(() => requireLog("other", files)).toThrow(expect.objectContaining({ reason: "corrupt" }));
});

test("after a crash, a log that replaces a lost one exists with all its first records or not at all", () => {
  const records = [Uint8Array.of(1), Uint8Array.of(2, 3)];
  const found = new Set<string>();
  for (let operations = 0; !found.has("begun"); operations++) {
    const files = new FaultyFiles();
    files.fault = ({ ordinal }) => (ordinal >= operations ? "power-off" : undefined);
    let isBegun = false;
    try {
      beginLog("log", "learner 1", records, files);
      isBegun = true;
    } catch (failure) {
      expect(failure).toMatchObject({ name: "StorageError" });
    }
    for (const survives of [true, false]) {
      const after = files.crash({ piece: ({ sizeBytes }) => (survives ? sizeBytes : 0), name: () => survives });
      const read: Uint8Array[] = [];
      if (hasLog("log", after)) new FileLog("log", "learner 1", after).recover((record) => read.push(record.slice()));
      expect(read).toEqual(isBegun || read.length > 0 ? records : []);
      found.add(isBegun ? "begun" : read.length > 0 ? "whole" : "missing");
    }
  }
  expect(found).toEqual(new Set(["missing", "whole", "begun"]));
});
