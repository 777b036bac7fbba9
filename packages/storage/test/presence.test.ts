import { isThere, readIfThere, readManifestOf } from "@synod/storage/internal";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { temporaryFolder } from "./places.ts";

test("a file counts as missing only if the system says so", () => {
  const folder = temporaryFolder();
  const file = join(folder, "file");
  const loop = join(folder, "loop");
  const missing = join(folder, "missing");
  writeFileSync(file, "text");
  expect([isThere(file), readIfThere(file)]).toEqual([true, "text"]);
  expect([isThere(missing), readIfThere(missing)]).toEqual([false, undefined]);
  // Root may read everything, but not this.
  symlinkSync(loop, loop);
  expect(() => isThere(loop)).toThrow("ELOOP");
  expect(() => readIfThere(loop)).toThrow("ELOOP");
  mkdirSync(missing);
  expect(isThere(missing)).toBe(true);
});

test("the manifest of a module is the nearest package.json above it", () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, "a #1", "dist"), { recursive: true });
  writeFileSync(join(folder, "package.json"), "outer");
  writeFileSync(join(folder, "a #1", "package.json"), "inner");
  const manifestOf = (...path: string[]) => readManifestOf(pathToFileURL(join(folder, ...path)));
  expect([manifestOf("a #1", "dist", "main.js"), manifestOf("main.js")]).toEqual(["inner", "outer"]);
});
