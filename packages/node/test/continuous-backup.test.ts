import { StoreWithMachines } from "@synod/node-state/internal";
import { addressOf, encodeMembership, majority, membershipOf, Memberships } from "@synod/protocol/internal";
import { encodeCheck, LogTail, Replica, encodeDue } from "@synod/replica/internal";
import { newStore, encodePut } from "@synod/store";
import { ByteWriter, crc32c } from "@synod/wire";
import * as Effect from "effect/Effect";
import { cpSync, globSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { Archive } from "../src/backup/continuous/archive.ts";
import { CautiousClock } from "../src/backup/continuous/cautious-clock.ts";
import { BackupKey } from "../src/backup/continuous/encryption.ts";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { lastMembership } from "../src/backup/continuous/last-membership.ts";
import { logFolder, logName, manifestName, partName, snapshotFolder } from "../src/backup/continuous/names.ts";
import { openArchive } from "../src/backup/continuous/open.ts";
import { newestFirst, replay } from "../src/backup/continuous/replay.ts";
import { removeOldFiles } from "../src/backup/continuous/retention.ts";
import { uploadSnapshot } from "../src/backup/continuous/snapshots.ts";
import { ambiguityOf, spansOf } from "../src/backup/continuous/spans.ts";
import { checkFiles } from "../src/backup/continuous/verify.ts";
import { loadBackupConfig } from "../src/load-config/load-config.ts";
import { compare as compareState, lastRecorded } from "../src/replay/recorded-digests.ts";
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
    await removeOldFiles(archive, today * dayMs, keptDays * dayMs, dayMs);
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

test("nothing is removed that a kept snapshot needs, or that a node may still be writing", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const addLog = (folder: number, first: number, last: number) =>
    archive.write(logName(logFolder(folder), { first, last: pointOf(last), since: 1 }), body);
  const left = async () => {
    await removeOldFiles(archive, 4 * dayMs, dayMs / 100, dayMs);
    const { snapshots, logs } = await archive.catalog();
    return [snapshots.map(({ slot }) => slot), logs.map(({ first }) => first)];
  };
  for (const slot of [10, 20]) await archive.write(manifestName(snapshotFolder(pointOf(slot))), body);
  await archive.write(partName(snapshotFolder(pointOf(39)), 0), body);
  await addLog(1, 1, 10);
  expect(await left()).toEqual([[10, 20, 39], [1]]);
  await addLog(1, 11, 11);
  await addLog(12, 12, 40);
  expect(await left()).toEqual([
    [10, 20, 39],
    [1, 11, 12],
  ]);
});

test("a span begins at a complete snapshot, includes the files of overlapping leaders, and ends at a missing slot", () => {
  const logOf = (first: number, last: number) => ({ name: "", first, last: pointOf(last), since: 1 });
  const logs = [logOf(1, 20), logOf(8, 12), logOf(21, 30), logOf(32, 40)];
  const snapshots = [5, 35].map((slot) => ({ ...pointOf(slot), folder: "", isComplete: slot === 5 }));
  expect(spansOf({ logs, snapshots })).toEqual([{ from: pointOf(5), to: pointOf(30) }]);
});

test("a restore gets no file of a writer that has lost a race", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  for (const [first, parent, id] of [
    [1, "0", "a"],
    [2, "a", "b"],
    [2, "a", "c"],
    [3, "c", "d"],
  ] as const)
    await archive.write(logName(logFolder(1), { first, last: pointOf(first), since: 1, link: { parent, id } }), body);
  expect((await archive.catalog()).logs.map(({ link }) => link?.id)).toEqual(["a", "c", "d"]);
});

const newReplica = () => new Replica({ machine: new StoreWithMachines(newStore()), node: 1 });

/**
 * A backup with one put in each slot, and one file for each. Resolves with a function that restores it, and gives its last slot.
 *
 * @param times when the slots from 1 on were applied
 * @param snapshots the slots that have one
 * @param damage a slot whose file is lost, and one whose file has no records
 */
async function backupWith(
  times: readonly number[],
  snapshots: readonly number[],
  damage: { readonly lostSlot?: number; readonly emptySlot?: number } = {},
) {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const replica = newReplica();
  const log = new LogTail(2 ** 20);
  const value = encodeDue(addressOf("learner", 1), [(command) => encodePut(command, "key", "")]);
  for (const [before, atMs] of times.entries()) {
    const slot = before + 1;
    const revision = before + 2;
    replica.apply(slot, value, () => undefined);
    log.add(slot, value, revision, atMs);
    const { first, last, bytes } = log.read(before, 0) ?? expect.unreachable();
    const records = slot === damage.emptySlot ? Uint8Array.of() : bytes;
    if (slot !== damage.lostSlot) await archive.write(logName(logFolder(1), { first, last, since: 1 }), records);
    if (!snapshots.includes(slot)) continue;
    const contents = new ByteWriter();
    contents.bytes(Uint8Array.of());
    for (const part of replica.snapshot()) contents.raw(part);
    const file = { info: { slot, sizeBytes: contents.length }, read: () => contents.view() };
    await uploadSnapshot(archive, file, { revision, atMs, machine: replica.machine.name });
  }
  return async (atMs?: number) => (await replay(archive, { goal: { atMs } })).point.slot;
}

test("a restore as of a time has all slots up to that time, and no later snapshot", async () => {
  const slotAt = await backupWith([10, 20, 30, 40], [1, 4]);
  expect([await slotAt(29), await slotAt(30), await slotAt(40)]).toEqual([2, 3, 4]);
});

test("a slot that is dated in the future does not hide the later ones from a restore", async () => {
  const slotAt = await backupWith([10, Date.now() + 365 * dayMs, 30, 40], [1]);
  expect(await slotAt(30)).toBe(3);
});

test("a restore does not take a lost log for the end of a backup that has a later snapshot", async () => {
  const slotAt = await backupWith([10, 20, 30], [1, 3], { lostSlot: 3 });
  expect(await slotAt(20)).toBe(2);
  await expect(slotAt(25)).rejects.toThrow("the log after slot 2 is missing");
});

test("a restore refuses a log file that has fewer slots than its name says", async () => {
  const slotAt = await backupWith([10, 20, 30], [1], { emptySlot: 3 });
  await expect(slotAt()).rejects.toThrow("lacks its last slots");
});

test("a restored state counts as right only if most of the nodes had it", () => {
  const replica = newReplica();
  const own = crc32c(Buffer.concat([...replica.machine.snapshot(true)]));
  const differenceWith = (...digests: number[]) =>
    compareState(replica, { slot: 0, changedAt: 1, digests: new Map(digests.entries()) })?.difference;
  expect(differenceWith(own, own, 0)).toBeUndefined();
  expect(differenceWith(own, 0, 0)).toContain("differs from that of node 1 and 2");
});

test("files that are removed as old during a check are no problem, and other missing files are", async () => {
  const folder = newFolder();
  const archive = new Archive(new FolderTarget(folder), cluster, []);
  for (const slot of [5, 15, 25, 35]) {
    const file = { info: { slot, sizeBytes: body.length }, read: () => body };
    await uploadSnapshot(archive, file, { ...pointOf(slot), machine: "store" });
  }
  for (const first of [1, 11, 21, 31])
    await archive.write(logName(logFolder(first), { first, last: pointOf(first + 9), since: 1 }), body);
  const catalog = await archive.catalog();
  await removeOldFiles(archive, 400 * dayMs, dayMs, dayMs);
  expect((await checkFiles(archive, catalog, {})).problems).toEqual([]);
  for (const path of globSync(join(folder, "**", "*.{log,part}"))) rmSync(path);
  expect((await checkFiles(archive, catalog, {})).problems).toHaveLength(4);
});

test("a backup is compared with the newest digest, also if a node has reported an older one later", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const log = new LogTail(2 ** 20);
  const check = { step: "compare", node: 1, slot: 0, digest: 0 } as const;
  const digest = (node: number, slot: number) => ({ ...check, step: "digest", node, slot, digest: 10 * slot }) as const;
  for (const [at, each] of [check, check, digest(1, 2), digest(2, 2), digest(3, 1)].entries())
    log.add(at + 1, encodeCheck(each), 0, 1);
  const { first = 0, last = pointOf(0), bytes = body } = log.read(0, 0) ?? {};
  await archive.write(logName(logFolder(first), { first, last, since: 1 }), bytes);
  const recorded = await lastRecorded(newestFirst(archive, (await archive.catalog()).logs, {}));
  expect([recorded?.slot, Object.fromEntries(recorded?.digests ?? [])]).toEqual([2, { 1: 20, 2: 20 }]);
});

test("a snapshot that loses a part while it is written does not count as complete", async () => {
  const folder = newFolder();
  const archive = new Archive(new FolderTarget(folder), cluster, []);
  const read = (): Uint8Array => {
    rmSync(join(folder, cluster), { recursive: true, force: true });
    return body;
  };
  const file = { info: { slot: 5, sizeBytes: 5_000_000 }, read };
  const uploading = uploadSnapshot(archive, file, { ...pointOf(5), machine: "store" });
  await expect(uploading).rejects.toThrow("000000.part has disappeared");
  expect(await archive.newestSnapshot()).toBeUndefined();
});

test("the last members are those of the newest readable snapshot, or of the log after it", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const change = (number: number, ...members: number[]) =>
    encodeMembership(membershipOf(members, majority(3), { number }));
  const first = Memberships.first(membershipOf([1, 2, 3], majority(3)), 2);
  const addSnapshot = (slot: number, { bytes }: Memberships) => {
    const contents = new ByteWriter();
    contents.bytes(bytes);
    const file = { info: { slot, sizeBytes: contents.length }, read: () => contents.view() };
    return uploadSnapshot(archive, file, { ...pointOf(slot), machine: "store" });
  };
  const members = async () => (await lastMembership(archive))?.members;
  await addSnapshot(1, first);
  expect(await members()).toBeUndefined();
  await addSnapshot(5, first.chosen(2, change(1, 1, 3, 4)));
  expect(await members()).toEqual([1, 3, 4]);
  const records = new ByteWriter();
  for (const value of [body, change(2, 1, 4, 5), body]) {
    records.integer(0);
    records.integer(0);
    records.bytes(value);
  }
  await archive.write(logName(logFolder(6), { first: 6, last: pointOf(8), since: 1 }), records.view());
  await archive.write(manifestName(snapshotFolder(pointOf(8))), body);
  expect(await members()).toEqual([1, 4, 5]);
});

test("any secret of the key file decrypts, and a file cannot take the place of another", async () => {
  const folder = newFolder();
  const old = new BackupKey("the earlier secret");
  const next = new BackupKey("the secret after it");
  const archive = (...keys: BackupKey[]) => new Archive(new FolderTarget(folder), cluster, keys);
  await archive(old).write("one", body);
  expect((await archive(next, old).read("one")).body).toEqual(body);
  await expect(archive(next).read("one")).rejects.toThrow("the key file lacks its secret");
  cpSync(archive().show("one"), archive().show("two"));
  await expect(archive(old).read("two")).rejects.toThrow(`two is damaged: it has the contents of ${cluster}/one`);
});

/** A backup with a snapshot at each of these times. */
async function addBackup(target: string, name: string, ...timesMs: readonly number[]): Promise<void> {
  const archive = new Archive(new FolderTarget(target), name, []);
  for (const atMs of timesMs)
    await archive.write(manifestName(snapshotFolder({ slot: atMs, revision: 1, atMs })), body);
}

test("the generation that has followed all others is restored, and of copies side by side one must be chosen", async () => {
  const target = newFolder();
  await expect(openArchive({ target })).rejects.toThrow("contains no continuous backup");
  await addBackup(target, cluster, 10, 20);
  await addBackup(target, `${cluster}.17`, 30, 40);
  await addBackup(target, `${cluster}.100`, 50, 60);
  expect(await openArchive({ target })).toMatchObject({ name: `${cluster}.100`, cluster, generation: 100 });
  expect(await openArchive({ target }, undefined, { atMs: 45 })).toMatchObject({ generation: 17 });
  // The last one was a rehearsal, during which production went on.
  await addBackup(target, `${cluster}.17`, 55);
  await expect(openArchive({ target })).rejects.toThrow("choose one with --source");
  await addBackup(target, `${cluster}.17`, 70);
  await expect(openArchive({ target })).rejects.toThrow(`choose one with --source: ${cluster}.17 (ends 1970`);
  expect(await openArchive({ target }, cluster.toUpperCase())).toMatchObject({ name: cluster });
  await expect(openArchive({ target: join(target, cluster) })).rejects.toThrow("contains no continuous backup");
});

test.each([
  ["another cluster", cluster.replace("6", "7")],
  ["a branch", `${cluster}-0123abcd`],
])("the later backup of %s is not restored without a choice", async (_, name) => {
  const target = newFolder();
  await addBackup(target, cluster, 10, 20);
  await addBackup(target, name, 30, 40);
  await expect(openArchive({ target })).rejects.toThrow("choose one with --source");
  expect(await openArchive({ target }, name)).toMatchObject({ name, cluster: name.slice(0, 36), generation: 0 });
});

test("the settings come from a node's file or the environment, and faults are named", async () => {
  const folder = newFolder();
  const file = join(folder, "node.yaml");
  writeFileSync(file, "node: 1\nbackup:\n  target: ../backup\n  keepHours: 24\n");
  writeFileSync(join(folder, "key"), "short\n");
  const load = (environment: Record<string, string>) => Effect.runPromise(loadBackupConfig({ environment }));
  const { backup } = await load({ SYNOD_CONFIG: file });
  expect(backup).toMatchObject({ target: resolve(folder, "../backup"), keepHours: 24 });
  const inData = loadBackupConfig({ environment: { SYNOD_BACKUP: join(folder, "backup") } }, folder);
  await expect(Effect.runPromise(inData)).rejects.toThrow("it is in the data folder");
  await expect(load({})).rejects.toThrow("name the backup with --backup");
  await expect(load({ SYNOD_BACKUP: "https://example.com/b" })).rejects.toThrow("expected a folder or s3://");
  await expect(load({ SYNOD_BACKUP: "S3://bucket/" })).rejects.toThrow("endpoint: missing; expected the URL");
  await expect(load({ SYNOD_BACKUP: "b", SYNOD_BACKUP_KEY_FILE: join(folder, "key") })).rejects.toThrow(
    "expected a secret of at least 16 characters",
  );
});

test("a snapshot that is dated in the future does not keep the later ones for ever", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const points = [{ ...pointOf(5), atMs: 365 * dayMs }, ...[15, 25, 35, 45].map(pointOf)];
  for (const point of points) await archive.write(manifestName(snapshotFolder(point)), body);
  const left = async (today: number) => {
    await removeOldFiles(archive, today * dayMs, 2 * dayMs, dayMs);
    return (await archive.snapshots()).map(({ slot }) => slot);
  };
  // With a clock that is behind, all of them are in the future.
  expect(await left(0)).toEqual([5, 15, 25, 35, 45]);
  expect(await left(5)).toEqual([25, 35, 45]);
});

test("a clock that stays far ahead shortens the kept period by at most the time between two snapshots", async () => {
  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const ahead = [50, 60].map((slot) => ({ ...pointOf(slot), atMs: pointOf(slot).atMs + 365 * dayMs }));
  for (const point of [...[10, 20, 30, 40].map(pointOf), ...ahead])
    await archive.write(manifestName(snapshotFolder(point)), body);
  await removeOldFiles(archive, 371.5 * dayMs, 4 * dayMs, dayMs);
  expect((await archive.snapshots()).map(({ slot }) => slot)).toEqual([20, 30, 40, 50, 60]);
});

test("old files are removed by a clock that has jumped forward only after six hours", () => {
  const wall = vi.spyOn(Date, "now");
  const monotonic = vi.spyOn(performance, "now");
  onTestFinished(() => void vi.restoreAllMocks());
  const set = (hours: number, aheadHours: number): void => {
    monotonic.mockReturnValue((hours * dayMs) / 24);
    wall.mockReturnValue(((hours + aheadHours) * dayMs) / 24);
  };
  set(0, 0);
  const clock = new CautiousClock();
  const hoursAt = (hours: number, aheadHours: number): number => (set(hours, aheadHours), (24 * clock.now()) / dayMs);
  expect([hoursAt(1, 9000), hoursAt(2, 0), hoursAt(7, 9000), hoursAt(12, 9000)]).toEqual([1, 2, 7, 12]);
  expect([hoursAt(13, 9000), hoursAt(14, 0)]).toEqual([9013, 14]);
});

test("a time that the backup passes twice gives a warning with both revisions", () => {
  const logs = [10, 20, 30].map((slot) => ({ name: "", first: slot - 9, last: pointOf(slot), since: 1 }));
  const snapshotAt = (atMs: number) => [{ ...pointOf(25), atMs, folder: "", isComplete: true }];
  expect(ambiguityOf({ logs, snapshots: snapshotAt(2.5 * dayMs) }, 1.5 * dayMs)).toBeUndefined();
  const warning = ambiguityOf({ logs, snapshots: snapshotAt(0) }, 1.5 * dayMs);
  expect(warning).toContain("revision 20 is dated after this time, and revision 25 before it");
});

test("a clock that was set back after a snapshot does not hide the revisions of the log", () => {
  const logs = [{ name: "", first: 1, last: pointOf(10), since: 1 }];
  const snapshots = [{ ...pointOf(5), atMs: 365 * dayMs, folder: "", isComplete: true }];
  expect(spansOf({ logs, snapshots })).toMatchObject([{ from: { revision: 5 }, to: { slot: 10, revision: 10 } }]);
});
