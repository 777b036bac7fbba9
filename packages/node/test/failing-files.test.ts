import { lockFolder } from "@synod/storage";
import * as Effect from "effect/Effect";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { replaceFiles } from "../src/init/folders.ts";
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

test("a folder is unlocked even if the file that names its holder cannot be removed", () => {
  const folder = newFolder();
  const lock = lockFolder(folder);
  const heal = failFiles("rmSync", /./, "EIO");
  expect(() => lock.release()).toThrow("EIO");
  heal();
  expect(() => lockFolder(folder).release()).not.toThrow();
});
