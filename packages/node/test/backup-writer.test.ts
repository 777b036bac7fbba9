/** Tests the writer of the continuous backup with a log that the test controls. */
import { LogTail } from "@synod/replica/internal";
import { FileSnapshots, nodeFiles } from "@synod/storage";
import { cpSync, rmSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { Archive } from "../src/backup/continuous/archive.ts";
import { BackupError } from "../src/backup/continuous/backup-error.ts";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { expectedOf, findHead } from "../src/backup/continuous/head.ts";
import { findMissing } from "../src/backup/continuous/missing-files.ts";
import { logFolder, logName, manifestName, partName, snapshotFolder } from "../src/backup/continuous/names.ts";
import { BackupWriter, type BackupSource } from "../src/backup/continuous/writer.ts";
import { newFolder } from "./folders.ts";

/** A leader without snapshots. */
function leaderOf(folder: string) {
  const target = new FolderTarget(folder);
  const log = new LogTail(2 ** 20);
  const stop = new AbortController();
  const archive = new Archive(target, "cluster", []);
  let slot = 0;
  const source = {
    ...{
      target: folder,
      name: () => "cluster",
      open: () => archive,
      list: async () => [],
      holdClients: () => undefined,
    },
    ...{ node: 1, onNotice: () => undefined, snapshots: { folder: newFolder(), makeSnapshot: async () => undefined } },
    tail: async (after: number) => ({
      leader: 1,
      slot,
      revision: slot,
      snapshotSlot: 0,
      snapshotBytes: 0,
      records: log.read(after, 0),
    }),
  } as unknown as BackupSource;
  const writer = new BackupWriter({ target: folder }, source);
  const running = writer.run(stop.signal);
  onTestFinished(() => {
    // A node with slots would try to complete the backup.
    Object.assign(source, { tail: async () => ({ leader: 2, slot: 0 }) });
    stop.abort();
    return running;
  });
  return {
    target,
    archive,
    writer,
    source,
    stop: () => (stop.abort(), running),
    apply: () => log.add(++slot, Uint8Array.of(slot), slot, Date.now()),
  };
}

test("a folder that is replaced by an earlier state just before a write gets the missing slots", async () => {
  const folder = newFolder();
  const earlier = newFolder();
  const { target, archive, apply } = leaderOf(folder);
  const backUp = async (slot: number): Promise<void> => {
    apply();
    await expect.poll(async () => (await findHead(archive))?.filesInFolder).toBe(slot);
  };
  await backUp(1);
  cpSync(folder, earlier, { recursive: true });
  await backUp(2);
  const write = target.write.bind(target);
  vi.spyOn(target, "write").mockImplementationOnce((...given) => {
    rmSync(folder, { recursive: true });
    cpSync(earlier, folder, { recursive: true });
    return write(...given);
  });
  apply();
  const slots = async () => (await archive.catalog()).logs.map(({ first, last }) => `${first}-${last.slot}`);
  await expect.poll(slots).toEqual(["1-1", "2-3"]);
});

/** The target fails between the file of slot 2 and its head. Then the node drops slots 2 to 4 from its buffer. */
async function gapAfterFileWithoutHead(laterEpoch: string) {
  const { target, archive, writer, source, apply } = leaderOf(newFolder());
  const backupState = { place: undefined, epochs: [{ id: "own", firstSlot: 1 }] };
  const { tail } = source;
  let dropped = 0;
  vi.spyOn(source, "tail").mockImplementation(async (after, ...rest) => {
    const report = await tail(Math.max(after, dropped), ...rest);
    return report && { ...report, backupState };
  });
  const slots = async () => (await archive.catalog()).logs.map(({ first, last }) => `${first}-${last.slot}`);
  apply();
  await expect.poll(() => archive.heads()).toHaveLength(1);
  const write = target.write.bind(target);
  const writing = vi.spyOn(target, "write").mockImplementation(async (...given) => {
    await write(...given);
    writing.mockRejectedValue(new BackupError("503"));
    listing.mockRejectedValue(new BackupError("503"));
  });
  const listing = vi.spyOn(target, "list");
  apply();
  await expect.poll(() => writer.status.failure).toBe("503");
  const reader = new Archive(new FolderTarget(source.target), "cluster", []);
  expect((await reader.catalog()).logs.at(-1)?.last.slot).toBe(2);
  for (let slot = 3; slot <= 5; slot++) apply();
  dropped = 4;
  backupState.epochs.push({ id: laterEpoch, firstSlot: 2 });
  writing.mockRestore();
  listing.mockRestore();
  await expect.poll(slots).toContain("5-5");
  return slots();
}

test("a file without a head stays restorable when a gap follows, unless another cluster has written it", async () => {
  const [own, foreign] = await Promise.all(["own", "another"].map(gapAfterFileWithoutHead));
  expect(own).toEqual(["1-1", "2-2", "5-5"]);
  expect(foreign).toEqual(["1-1", "5-5"]);
});

test("no name is written twice, and nothing while the cluster is idle", async () => {
  const { target, archive, apply } = leaderOf(newFolder());
  const writing = vi.spyOn(target, "write");
  const clock = vi.spyOn(Date, "now");
  onTestFinished(() => clock.mockRestore());
  for (const slot of [1, 2]) {
    apply();
    clock.mockReturnValue(Date.now() + 1000);
    await expect.poll(async () => (await findHead(archive))?.last.slot).toBe(slot);
  }
  await expect.poll(() => archive.heads()).toHaveLength(1);
  // Each jump makes the leader read the head again.
  const reading = vi.spyOn(archive, "heads");
  await expect.poll(() => (clock.mockReturnValue(Date.now() + 6000), reading.mock.calls.length)).toBeGreaterThan(2);
  const names = writing.mock.calls.map(([name]) => name);
  expect(names).toHaveLength(4);
  expect(new Set(names).size).toBe(4);
});

test("a target that refuses removals has the newest head, also when all of the log is lost", async () => {
  const folder = newFolder();
  const { target, archive, apply } = leaderOf(folder);
  vi.spyOn(target, "remove").mockRejectedValue(new BackupError("access denied"));
  for (const slot of [1, 2]) {
    apply();
    await expect.poll(async () => (await archive.heads()).length).toBe(slot);
  }
  rmSync(`${folder}/cluster/log`, { recursive: true });
  expect((await findHead(archive))?.last.slot).toBe(2);
});

test("a head is found although the writer replaces it after it was listed", async () => {
  const { archive, apply } = leaderOf(newFolder());
  apply();
  await expect.poll(() => archive.heads()).toHaveLength(1);
  const listed = await archive.heads();
  apply();
  await expect.poll(() => archive.heads()).not.toContain(listed[0]);
  vi.spyOn(archive, "heads").mockResolvedValueOnce(listed);
  expect((await expectedOf(archive)).end).toMatchObject({ last: { slot: 2 } });
});

test("a node that is behind the end of its backup holds its clients until it has caught up", async () => {
  const folder = newFolder();
  const name = logName(logFolder(2), { first: 2, last: { slot: 2, revision: 2, atMs: 1 }, since: 1 });
  await new Archive(new FolderTarget(folder), "cluster", []).write(name, Uint8Array.of());
  const { writer, source, apply } = leaderOf(folder);
  const holding = vi.spyOn(source, "holdClients");
  apply();
  await expect.poll(() => writer.status.waiting).toMatch(/has writes that this node lacks.*synod backup restore/);
  expect(holding).not.toHaveBeenCalled();
  apply();
  await expect.poll(() => holding.mock.calls).toEqual([[false]]);
  expect(writer.status.waiting).toBeUndefined();
});

test("a node serves while its target fails, and no longer when it finds that it is behind", async () => {
  const folder = newFolder();
  const name = logName(logFolder(2), { first: 2, last: { slot: 2, revision: 2, atMs: 1 }, since: 1 });
  await new Archive(new FolderTarget(folder), "cluster", []).write(name, Uint8Array.of());
  const { target, source } = leaderOf(folder);
  const holding = vi.spyOn(source, "holdClients");
  vi.spyOn(target, "read").mockRejectedValueOnce(new BackupError("503"));
  await expect.poll(() => holding.mock.calls).toEqual([[false], [true]]);
});

test("a follower that stops writes the slots that it has voted for, once they are chosen", async () => {
  const { archive, writer, source, stop } = await leaderWithFiles(undefined, [1, 1, 1]);
  await expect.poll(() => writer.status.isWriting).toBe(true);
  const record = new LogTail(2 ** 20);
  const report = { leader: 2, slot: 1, votedSlot: 2, revision: 2, snapshotSlot: 0, snapshotBytes: 0 };
  vi.spyOn(source, "tail").mockImplementation(async (after) => ({ ...report, records: record.read(after, 0) }));
  await expect.poll(() => writer.status.isWriting).toBe(false);
  const stopped = stop();
  await expect.poll(() => writer.status.isWriting).toBe(true);
  record.add(++report.slot, Uint8Array.of(2), 2, Date.now());
  await stopped;
  expect((await findHead(archive))?.last.slot).toBe(2);
});

test.each([
  ["lacks the backup", [], "lacks the backup of this cluster"],
  ["has an old copy of it", [[1, 1, 1]], "ends at slot 1, but the backup has reached 9"],
] as const)("a follower reports a target that %s", async (_, logs, why) => {
  const { writer, source } = await leaderWithFiles(undefined, ...logs);
  const backupState = { place: { target: source.target, archive: "cluster", isEncrypted: false, head: 9 }, epochs: [] };
  const report = {
    leader: 2,
    slot: 9,
    revision: 9,
    snapshotSlot: 0,
    snapshotBytes: 0,
    backupState,
    records: undefined,
  };
  vi.spyOn(source, "tail").mockResolvedValue(report);
  await expect.poll(() => writer.status).toMatchObject({ isWriting: false, failure: expect.stringContaining(why) });
});

test("a new writer calls no backup current that it has not read or that has no snapshot, and reports it later", async () => {
  const { archive, writer, apply } = leaderOf(newFolder());
  await expect.poll(() => writer.status.waiting).toBeUndefined();
  const reading = Promise.withResolvers<undefined>();
  vi.spyOn(archive, "newestLog").mockReturnValueOnce(reading.promise);
  const nowMs = Date.now();
  const clock = vi.spyOn(Date, "now").mockReturnValue(nowMs);
  onTestFinished(() => (clock.mockRestore(), reading.resolve(undefined)));
  apply();
  await expect.poll(() => writer.status.isWriting).toBe(true);
  expect(writer.status.behindSeconds).toBeUndefined();
  reading.resolve(undefined);
  await expect.poll(async () => (await archive.newestLog())?.last.slot).toBe(1);
  expect(writer.status.behindSeconds).toBeUndefined();
  clock.mockReturnValue(nowMs + 6000);
  expect(writer.status.behindSeconds).toBe(6);
});

/** A leader that applies slot 2 while it makes a snapshot of slot 1. */
function busyLeader(meanwhile: () => unknown = () => undefined) {
  const { archive, source, apply } = leaderOf(newFolder());
  const clock = vi.spyOn(Date, "now");
  onTestFinished(() => clock.mockRestore());
  vi.spyOn(source.snapshots, "makeSnapshot").mockImplementationOnce(async () => {
    const snapshots = new FileSnapshots(source.snapshots.folder, nodeFiles());
    const file = snapshots.begin(1);
    file.append(new Uint8Array(4));
    file.commit(() => undefined);
    snapshots.close();
    apply();
    meanwhile();
    // The next file of the log is due.
    clock.mockReturnValue(Date.now() + 1000);
  });
  return { archive, source, apply };
}

test("a snapshot counts only when the log has the writes that were applied while it was made", async () => {
  const { archive, apply } = busyLeader();
  const write = archive.write.bind(archive);
  const logged = Promise.withResolvers<number | undefined>();
  vi.spyOn(archive, "write").mockImplementation(async (name, ...rest) => {
    if (name.startsWith("snapshots/")) logged.resolve((await archive.newestLog())?.last.revision);
    return write(name, ...rest);
  });
  apply();
  expect(await logged.promise).toBe(2);
});

test("a snapshot is copied although the log after it cannot be written", async () => {
  const { archive, apply } = busyLeader(() => {
    const write = archive.write.bind(archive);
    vi.spyOn(archive, "write").mockImplementation((name, ...rest) =>
      name.startsWith("log/") ? Promise.reject(new Error("too slow")) : write(name, ...rest),
    );
  });
  apply();
  await expect.poll(() => archive.newestSnapshot()).toMatchObject({ slot: 1 });
});

test("a snapshot is copied although the cluster has lost its leader and the log has a gap", async () => {
  const { archive, source, apply } = busyLeader(() => {
    const records = { first: 9, last: { slot: 9, revision: 9, atMs: 1 }, bytes: Uint8Array.of() };
    const report = { leader: 0, slot: 9, revision: 9, snapshotSlot: 1, snapshotBytes: 1, records };
    vi.spyOn(source, "tail").mockResolvedValue(report);
  });
  apply();
  await expect.poll(() => archive.newestSnapshot()).toMatchObject({ slot: 1 });
});

const yearMs = 365 * 86_400_000;

/** A leader whose backup has snapshots of the first slots with these times. It has applied one more slot. */
async function leaderAfter(...timesMs: readonly number[]) {
  const folder = newFolder();
  const earlier = new Archive(new FolderTarget(folder), "cluster", []);
  const manifest = Buffer.from(JSON.stringify({ machine: "kv/1", parts: 0 }));
  for (const [at, atMs] of timesMs.entries())
    await earlier.write(manifestName(snapshotFolder({ slot: at + 1, revision: at + 1, atMs })), manifest);
  const leader = leaderOf(folder);
  for (let slot = 0; slot <= timesMs.length; slot++) leader.apply();
  return leader;
}

test("a clock that jumps a year ahead removes no snapshot", async () => {
  const nowMs = Date.now();
  const { archive } = await leaderAfter(nowMs - 4, nowMs - 3, nowMs - 2, nowMs - 1);
  const listed = vi.spyOn(archive, "snapshots");
  await expect.poll(async () => (await archive.newestLog())?.last.slot).toBe(5);
  const clock = vi.spyOn(Date, "now");
  onTestFinished(() => clock.mockRestore());
  // Each jump makes a removal due, and one ends before the next begins.
  for (const years of [1, 2, 3]) {
    listed.mockClear();
    clock.mockReturnValue(nowMs + years * yearMs);
    await expect.poll(() => (clock.mockReturnValue(Date.now() + 60_000), listed.mock.calls.length)).toBeGreaterThan(2);
  }
  expect(await archive.snapshots()).toHaveLength(4);
});

test("a node that starts with a clock that is a year ahead removes no snapshot", async () => {
  const trueMs = Date.now() - yearMs;
  const { archive } = await leaderAfter(trueMs - 4, trueMs - 3, trueMs - 2, trueMs - 1);
  // A removal ends with the log.
  const snapshots = vi.spyOn(archive, "snapshots");
  const logFolders = vi.spyOn(archive, "logFolders");
  const lastCall = ({ mock }: typeof snapshots | typeof logFolders): number => mock.invocationCallOrder.at(-1) ?? 0;
  await expect.poll(() => snapshots.mock.calls.length > 2 && lastCall(logFolders) > lastCall(snapshots)).toBe(true);
  expect(await archive.snapshots()).toHaveLength(4);
});

test("a snapshot that is dated next year does not delay the next one", async () => {
  const { source } = await leaderAfter(Date.now() + yearMs);
  const making = vi.spyOn(source.snapshots, "makeSnapshot");
  await expect.poll(() => making.mock.calls.length).toBeGreaterThan(0);
});

/** A leader whose backup has a snapshot of slot 1 in two parts, and files of the log: the folder, the first and the last slot of each. */
async function leaderWithFiles(lost: RegExp | undefined, ...logs: (readonly [number, number, number])[]) {
  const folder = newFolder();
  const earlier = new Archive(new FolderTarget(folder), "cluster", []);
  const write = async (name: string, text = "") => lost?.test(name) === true || earlier.write(name, Buffer.from(text));
  const snapshot = snapshotFolder({ slot: 1, revision: 1, atMs: Date.now() });
  for (const index of [0, 1]) await write(partName(snapshot, index));
  await write(manifestName(snapshot), JSON.stringify({ machine: "kv/1", parts: 2 }));
  for (const [inFolder, first, slot] of logs)
    await write(logName(logFolder(inFolder), { first, last: { slot, revision: slot, atMs: Date.now() }, since: 1 }));
  const leader = leaderOf(folder);
  const { source } = leader;
  const slot = Math.max(1, ...logs.map(([, , last]) => last));
  const report = { leader: 1, slot, revision: slot, snapshotSlot: 0, snapshotBytes: 0, records: undefined };
  vi.spyOn(source, "tail").mockResolvedValue(report);
  Object.assign(source.snapshots, { about: { machine: "kv/1" } });
  const making = vi.spyOn(source.snapshots, "makeSnapshot").mockImplementation(async () => {
    const snapshots = new FileSnapshots(source.snapshots.folder, nodeFiles());
    const file = snapshots.begin(slot);
    file.append(new Uint8Array(4));
    file.commit(() => undefined);
    snapshots.close();
  });
  return { ...leader, making, notices: vi.spyOn(source, "onNotice") };
}

test.each([
  ["the last part of the snapshot", /000001\.part/, /000001\.part is missing/, []],
  [
    "a file of the log",
    /\/0+3-/,
    /the file with slot 3 is missing/,
    [
      [1, 1, 2],
      [1, 3, 4],
      [5, 5, 6],
    ],
  ],
] as const)("a backup that has lost %s gets one new snapshot", async (_, lost, why, logs) => {
  const { archive, writer, making, notices } = await leaderWithFiles(lost, ...logs);
  await expect.poll(() => notices.mock.calls.map(([, event]) => event)).toEqual(["backupFailed", "backup"]);
  expect(notices.mock.calls[0]?.[0]).toMatch(why);
  expect(await archive.snapshots()).toHaveLength(2);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 600_000);
  onTestFinished(() => clock.mockRestore());
  await expect.poll(() => writer.status).toMatchObject({ behindSeconds: 0, failure: undefined });
  expect(making).toHaveBeenCalledOnce();
});

test("a missing file is found although the target refuses to remove old ones", async () => {
  const { archive, notices } = await leaderWithFiles(/000001\.part/);
  // A removal begins with this list, and the search for the newest snapshot does not use it here.
  const newest = await archive.newestSnapshot();
  vi.spyOn(archive, "newestSnapshot").mockResolvedValue(newest);
  vi.spyOn(archive, "snapshots").mockRejectedValue(new BackupError("access denied"));
  await expect.poll(() => notices.mock.calls.join()).toMatch(/000001\.part is missing.*cannot remove old files/);
});

test("a log is complete if its files are in the folders of several nodes that wrote at the same time", async () => {
  const { archive } = await leaderWithFiles(undefined, [1, 1, 3], [2, 2, 2], [3, 3, 3], [1, 4, 6], [7, 7, 7]);
  const [snapshot] = await archive.snapshots();
  expect(snapshot && (await findMissing(archive, { ...snapshot, slot: 3 }, 7))).toBeUndefined();
  expect(snapshot && (await findMissing(archive, { ...snapshot, slot: 3 }, 8))).toContain("slot 8 is missing");
});

test("a snapshot that the node may not read does not count as missing", async () => {
  const { archive } = await leaderWithFiles(undefined);
  const [snapshot] = await archive.snapshots();
  vi.spyOn(archive, "read").mockRejectedValue(new BackupError("access denied"));
  expect(snapshot && [await findMissing(archive, snapshot, 1)]).toEqual([undefined]);
});

test("a lost part is noticed by a node that may not read the snapshot", async () => {
  const { archive } = await leaderWithFiles(/000000\.part/);
  const [snapshot] = await archive.snapshots();
  vi.spyOn(archive, "read").mockRejectedValue(new BackupError("access denied"));
  expect(snapshot && (await findMissing(archive, snapshot, 1))).toMatch(/000000\.part is missing/);
});

test("a leader warns if its only snapshot has disappeared", async () => {
  const { archive, notices } = await leaderWithFiles(undefined);
  const listing = vi.spyOn(Archive.prototype, "filesIn");
  onTestFinished(() => listing.mockRestore());
  await expect.poll(() => listing.mock.calls.length).toBeGreaterThan(0);
  for (const { folder } of await archive.snapshots()) await archive.removeSnapshot(folder);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 120_000);
  onTestFinished(() => clock.mockRestore());
  await expect.poll(() => notices.mock.calls.map(([, event]) => event)).toEqual(["backupFailed", "backup"]);
});
