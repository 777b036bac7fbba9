/** A large snapshot that was replaced is freed step by step, unless somebody still reads it. */
import { closeSync, fstatSync, linkSync, mkdtempSync, openSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FileSnapshots, openNewestSnapshot } from "../src/internal.ts";
import { snapshotName } from "../src/snapshot-format.ts";

const content = Buffer.alloc(20 * 2 ** 20, "snapshot");

async function saved() {
  const folder = mkdtempSync(join(tmpdir(), "synod-removal-"));
  const store = new FileSnapshots(folder);
  onTestFinished(() => (store.close(), rmSync(folder, { recursive: true })));
  const save = async (slot: number, bytes: Uint8Array): Promise<void> => {
    const writer = store.begin(slot);
    writer.append(bytes);
    expect(await new Promise((resolve) => writer.commit(resolve))).toBeUndefined();
  };
  await save(1, content);
  return { folder, path: join(folder, snapshotName(1)), store, save };
}

test("a replaced snapshot loses its name at once, and its space in steps", async () => {
  const { folder, path, store, save } = await saved();
  const descriptor = openSync(path, "r");
  onTestFinished(() => closeSync(descriptor));
  const { size } = fstatSync(descriptor);
  expect(store.latest()?.slot).toBe(1);
  await save(2, Uint8Array.of(1));
  expect(readdirSync(folder)).toEqual([snapshotName(2)]);
  await expect.poll(() => fstatSync(descriptor).size, { timeout: 20_000 }).toBe(size - 16 * 2 ** 20);
});

test("a reader and a user's hard link keep a replaced snapshot whole", async () => {
  const read = await saved();
  const linked = await saved();
  const freed = await saved();
  const reader = openNewestSnapshot(read.folder);
  linkSync(linked.path, join(linked.folder, "copy"));
  const descriptor = openSync(freed.path, "r");
  onTestFinished(() => closeSync(descriptor));
  for (const { save } of [read, linked, freed]) await save(2, Uint8Array.of(1));
  await expect.poll(() => fstatSync(descriptor).size, { timeout: 20_000 }).toBeLessThan(8 * 2 ** 20);
  expect(content.equals(reader?.read(0, content.length) ?? Buffer.alloc(0))).toBe(true);
  expect(statSync(join(linked.folder, "copy")).size).toBeGreaterThan(content.length);
  reader?.close();
  expect(readdirSync(read.folder)).toEqual([snapshotName(2)]);
});

test("the link of a reader that has crashed is removed at the next start", async () => {
  const { folder } = await saved();
  const reader = openNewestSnapshot(folder);
  expect(readdirSync(folder)).toHaveLength(2);
  new FileSnapshots(folder).close();
  expect(readdirSync(folder)).toEqual([snapshotName(1)]);
  reader?.close();
});
