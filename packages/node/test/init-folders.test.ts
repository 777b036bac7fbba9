import * as Effect from "effect/Effect";
import { chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { removeFile, renameFile, replaceFiles, writeNewFolder } from "../src/init/folders.ts";
import { failFiles } from "./failing-files.ts";
import { newFolder } from "./folders.ts";

test("a key stays if its new certificate cannot be written", async () => {
  const folder = newFolder();
  writeFileSync(join(folder, "key.pem"), "old");
  mkdirSync(join(folder, "certificate.pem.new"));
  const replacing = replaceFiles(folder, { "key.pem": "new", "certificate.pem": "new" });
  await expect(Effect.runPromise(replacing)).rejects.toThrow("cannot be written");
  expect(readFileSync(join(folder, "key.pem"), "utf8")).toBe("old");
});

test.each([/node1$/, /parent$/])("a new folder is removed again if %s cannot be synced", async (path) => {
  const folder = join(newFolder(), "parent", "node1");
  failFiles("openSync", path, "EIO");
  await expect(Effect.runPromise(writeNewFolder(folder, { a: "" }))).rejects.toThrow("cannot sync");
  expect(existsSync(folder)).toBe(false);
});

test("the parent of a new folder is durable, too", async () => {
  const above = join(newFolder(), "above");
  mkdirSync(above);
  failFiles("openSync", /above$/, "EIO");
  await expect(Effect.runPromise(writeNewFolder(join(above, "D", "node1"), {}))).rejects.toThrow("cannot sync");
});

test("replacing, renaming and removing a file fail if the folder cannot be synced", async () => {
  const folder = join(newFolder(), "node1");
  mkdirSync(folder);
  failFiles("openSync", /node1$/, "EIO");
  for (const change of [replaceFiles(folder, { a: "" }), renameFile(folder, "a", "b"), removeFile(folder, "b")])
    await expect(Effect.runPromise(change)).rejects.toThrow("cannot sync");
});

test("a key of root stays readable for the group of its service, and never for others", async () => {
  const folder = newFolder();
  const key = join(folder, "key.pem");
  writeFileSync(key, "old", { mode: 0o644 });
  const isRoot = process.getuid?.() === 0;
  if (isRoot) chownSync(key, 0, 1001);
  await Effect.runPromise(replaceFiles(folder, { "key.pem": "new" }));
  expect(statSync(key)).toMatchObject(isRoot ? { gid: 1001, mode: 0o100640 } : { mode: 0o100600 });
});
