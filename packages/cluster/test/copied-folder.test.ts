import * as Effect from "effect/Effect";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { checkOptions, openFolder } from "../src/parts.ts";
import { newFolder } from "./folders.ts";

test("a node syncs its own files at its first start, because they may just have been copied", async () => {
  const data = newFolder();
  const { plan } = await Effect.runPromise(checkOptions({ nodes: 3 }));
  const own = { cluster: "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11", node: 1 };
  const open = (isNew: boolean) => Effect.runPromise(Effect.scoped(openFolder(data, plan, "kv/1", { ...own, isNew })));
  await open(true);
  const names = ["generation.json", join("node-1", "learner", "snapshot"), "notes.txt"];
  const otherDisk = newFolder();
  fs.mkdirSync(join(otherDisk, "lost+found"));
  fs.rmSync(join(data, "node-1", "learner"), { recursive: true, force: true });
  fs.symlinkSync(otherDisk, join(data, "node-1", "learner"));
  const { readdirSync } = fs;
  using _list = vi.spyOn(fs, "readdirSync").mockImplementation((...given: unknown[]) => {
    if (String(given[0]).endsWith("lost+found")) throw Object.assign(new Error("closed"), { code: "EACCES" });
    return Reflect.apply(readdirSync, fs, given);
  });
  for (const name of names) fs.writeFileSync(join(data, name), "{}");
  const synced = new Set<number>();
  using _sync = vi.spyOn(fs, "fdatasyncSync").mockImplementation((file) => void synced.add(fs.fstatSync(file).ino));
  syncBuiltinESMExports();
  onTestFinished(syncBuiltinESMExports);
  const areSynced = () => names.map((name) => synced.delete(fs.statSync(join(data, name)).ino));
  await open(false);
  expect(areSynced()).toEqual([true, true, false]);
  await open(false);
  expect(areSynced()).toEqual([false, false, false]);
});
