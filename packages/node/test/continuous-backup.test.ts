import * as Effect from "effect/Effect";
import { cpSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { Archive } from "../src/backup/continuous/archive.ts";
import { BackupKey } from "../src/backup/continuous/encryption.ts";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { logFolder, logName, manifestName, partName, snapshotFolder } from "../src/backup/continuous/names.ts";
import { openArchive } from "../src/backup/continuous/open.ts";
import { removeOldFiles } from "../src/backup/continuous/retention.ts";
import { spansOf } from "../src/backup/continuous/spans.ts";
import { loadBackupConfig } from "../src/config/load-backup-config.ts";
import { newFolder } from "./folders.ts";

const cluster = "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11";
const dayMs = 86_400_000;
const body = Buffer.from("contents");
/** The cluster fills ten slots a day. */
const pointOf = (slot: number) => ({ slot, revision: slot, atMs: (slot * dayMs) / 10 });

test("old files are removed, and all of the kept period stays restorable", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  for (const slot of [5, 15, 25, 35]) await archive.write(manifestName(snapshotFolder(pointOf(slot))), body);
  await archive.write(partName(snapshotFolder(pointOf(20)), 0), body);
  for (const first of [1, 11, 21, 31])
    await archive.write(logName(logFolder(first), { first, last: pointOf(first + 9), since: 1 }), body);
  const left = async (today: number, keptDays: number) => {
    await removeOldFiles(archive, today * dayMs, keptDays * dayMs);
    const catalog = await archive.catalog();
    const spans = spansOf(catalog).map(({ from, to }) => [from.slot, to.slot]);
    return {
      snapshots: catalog.snapshots.map(({ slot }) => slot),
      logs: catalog.logs.map(({ first }) => first),
      spans,
    };
  };
  expect(await left(4, 7)).toEqual({ snapshots: [5, 15, 25, 35], logs: [1, 11, 21, 31], spans: [[5, 40]] });
  expect(await left(4, 2)).toEqual({ snapshots: [15, 25, 35], logs: [11, 21, 31], spans: [[15, 40]] });
  expect(await left(400, 1)).toEqual({ snapshots: [25, 35], logs: [21, 31], spans: [[25, 40]] });
});

test("any secret of the key file decrypts, and a file cannot take the place of another", async () => {
  const folder = newFolder();
  const [old, next] = [new BackupKey("the earlier secret"), new BackupKey("the secret after it")];
  const archive = (...keys: BackupKey[]) => new Archive(new FolderTarget(folder), cluster, keys);
  await archive(old).write("one", body);
  expect((await archive(next, old).read("one")).body).toEqual(body);
  await expect(archive(next).read("one")).rejects.toThrow("the key file lacks its secret");
  cpSync(archive().show("one"), archive().show("two"));
  await expect(archive(old).read("two")).rejects.toThrow(`two is damaged: it has the contents of ${cluster}/one`);
});

test("of several clusters in a target, one must be chosen", async () => {
  const target = newFolder();
  await expect(openArchive({ target })).rejects.toThrow("contains no continuous backup");
  for (const name of [cluster, `${cluster}.17`])
    await new Archive(new FolderTarget(target), name, []).write("one", body);
  await expect(openArchive({ target })).rejects.toThrow("choose one with --source");
  expect(await openArchive({ target }, cluster.toUpperCase())).toMatchObject({ name: cluster });
  expect(await openArchive({ target }, `${cluster}.1`)).toMatchObject({ name: `${cluster}.17`, cluster });
  await expect(openArchive({ target: join(target, cluster) })).rejects.toThrow("contains no continuous backup");
});

test("the settings come from a node's file or the environment, and faults are named", async () => {
  const folder = newFolder();
  const file = join(folder, "node.yaml");
  writeFileSync(file, "node: 1\nbackup:\n  target: ../backup\n  keepHours: 24\n");
  writeFileSync(join(folder, "key"), "short\n");
  const load = (environment: Record<string, string>) => Effect.runPromise(loadBackupConfig({ environment }));
  const { backup } = await load({ SYNOD_CONFIG: file });
  expect(backup).toMatchObject({ target: resolve(folder, "../backup"), keepHours: 24 });
  await expect(load({})).rejects.toThrow("name the backup with --backup");
  await expect(load({ SYNOD_BACKUP: "https://example.com/b" })).rejects.toThrow("expected a folder or s3://");
  await expect(load({ SYNOD_BACKUP: "S3://bucket/" })).rejects.toThrow("endpoint: missing; expected the URL");
  await expect(load({ SYNOD_BACKUP: "b", SYNOD_BACKUP_KEY_FILE: join(folder, "key") })).rejects.toThrow(
    "expected a secret of at least 16 characters",
  );
});
