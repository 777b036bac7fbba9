/** Tests folders in which a user has left files with names that a node uses too. */
import * as Effect from "effect/Effect";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { replaceFile } from "../src/init/folders.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "synod-foreign-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test.each(["node-22", "former"])("a peer does not begin beside a folder %s that is not a node's", (name) => {
  const data = newFolder();
  mkdirSync(join(data, name, "bin"), { recursive: true });
  expect(() => new PeerFolder(data)).toThrow(`${join(data, name)} is not the folder of a node`);
  writeFileSync(join(data, name, "cluster.json"), "");
  expect(new PeerFolder(data).record.hasOldData).toBe(true);
});

test("a peer does not begin beside a file with the name of a node's folder", () => {
  const data = newFolder();
  writeFileSync(join(data, "former"), "");
  expect(() => new PeerFolder(data)).toThrow("is not the folder of a node");
});

test("only its owner may read a replaced key, even if an unfinished file lets everyone", async () => {
  const folder = newFolder();
  writeFileSync(join(folder, "key.pem.new"), "");
  chmodSync(join(folder, "key.pem.new"), 0o644);
  await Effect.runPromise(replaceFile(folder, "key.pem", "secret"));
  expect(statSync(join(folder, "key.pem")).mode & 0o777).toBe(0o600);
});
