import { initCluster, type NewCluster } from "@synod/node/init";
import { Replica } from "@synod/replica";
import { FileSnapshots, nodeFiles, SnapshotFile } from "@synod/storage/internal";
import { newKeyValueMachine } from "@synod/store";
import * as Effect from "effect/Effect";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { encodeBackup, type About } from "../src/backup/backup-file.ts";
import { Backups } from "../src/backup/backups.ts";
import { newFile, newFolder } from "./folders.ts";

const about: About = { cluster: "one", machine: "kv/1", slot: 1 };

/** The backup of a key-value store in which there is nothing. */
function backupOf(changes: Partial<About> = {}): Buffer {
  const replica = new Replica({ machine: newKeyValueMachine(), node: 1 });
  replica.apply(1, new Uint8Array(0), () => undefined);
  return Buffer.concat([...encodeBackup({ ...about, ...changes }, replica.snapshot())]);
}

const beginWith = (snapshot: string, dir = join(newFolder(), "nodes")): Promise<NewCluster> =>
  Effect.runPromise(Effect.scoped(initCluster({ dir, snapshot })));

/** The slot with which all nodes of a cluster begin that is restored from a backup. */
async function firstSlotOf(snapshot: string): Promise<number> {
  const { nodes } = await beginWith(snapshot);
  const slots = nodes.flatMap(({ node, folder }) => {
    expect(existsSync(join(folder, "data.new"))).toBe(false);
    const files = readdirSync(join(folder, "data", `node-${node}`, "learner", "snapshots"));
    return files.map((file) => Number.parseInt(file, 10));
  });
  expect(slots).toHaveLength(nodes.length);
  expect(new Set(slots).size).toBe(1);
  return slots[0] ?? 0;
}

test("each node of a new cluster starts with the state of a backup", async () => {
  expect(await firstSlotOf(newFile("backup", backupOf()))).toBeGreaterThan(2 ** 40);
});

test("a cluster that is restored later from the same backup continues with higher numbers, even if the clock was set back", async () => {
  const backup = newFile("backup", backupOf());
  const first = await firstSlotOf(backup);
  const second = await firstSlotOf(backup);
  // More than the first cluster can have used meanwhile.
  expect(second).toBeGreaterThan(first + 1000);
  const ahead = Date.now() * 1000 + 2 ** 40;
  expect(await firstSlotOf(newFile("backup", backupOf({ slot: ahead })))).toBe(ahead + 2 ** 40);
});

test("a backup that was changed or cut at any byte starts no cluster, and leaves nothing behind", async () => {
  const whole = backupOf();
  const dir = join(newFolder(), "nodes");
  for (let at = 0; at < whole.length; at += 7) {
    const changed = Buffer.from(whole);
    changed[at] = (changed[at] ?? 0) ^ 1;
    for (const bytes of [changed, whole.subarray(0, at)]) {
      await expect(beginWith(newFile("backup", bytes), dir)).rejects.toThrow(/^snapshot: /);
    }
  }
  await expect(beginWith(newFile("backup", Buffer.concat([whole, whole])), dir)).rejects.toThrow("it is damaged");
  expect(readdirSync(dir)).toEqual([]);
});

test.each([
  ["a text", () => newFile("backup", "greeting=hello\n"), "expected a backup, which synod snapshot writes"],
  ["nothing", () => newFile("backup", ""), "expected a backup, which synod snapshot writes"],
  ["no file", () => "/nowhere/backup", "there is no such file"],
  ["a folder", newFolder, "it is a folder"],
  [
    "another machine",
    () => newFile("backup", backupOf({ machine: "bank/1" })),
    "it contains the state of bank/1, but the cluster would run kv/1",
  ],
])("%s is refused", async (_, newPath, why) => {
  const failure = await beginWith(newPath()).catch((refusal: unknown) => refusal);
  expect(failure).toMatchObject({ _tag: "ConfigurationError" });
  expect(String(failure)).toContain(why);
});

test("a node closes a snapshot without members, and gives no backup of it", async () => {
  const folder = newFolder();
  const snapshots = new FileSnapshots(folder, nodeFiles());
  const writer = snapshots.begin(1);
  writer.append(Buffer.alloc(8, 0xff));
  writer.commit((failure) => expect(failure).toBeUndefined());
  snapshots.close();
  const close = vi.spyOn(SnapshotFile.prototype, "close");
  onTestFinished(() => close.mockRestore());
  const backups = new Backups({ about, folder, hasMemberships: true, makeSnapshot: () => Promise.resolve() });
  const take = async (): Promise<void> => {
    const backup = await backups.answer(undefined);
    while ((await backups.answer(backup)) !== null);
  };
  await expect(take()).rejects.toThrow("memberships");
  expect(close).toHaveBeenCalledTimes(1);
});

test("a client from before a restart gets no part of another client's backup", async () => {
  const folder = newFolder();
  const snapshots = new FileSnapshots(folder, nodeFiles());
  const writer = snapshots.begin(1);
  writer.append(Buffer.alloc(8));
  writer.commit((failure) => expect(failure).toBeUndefined());
  snapshots.close();
  const options = { about, folder, hasMemberships: false, makeSnapshot: () => Promise.resolve() };
  const before = new Backups(options);
  const after = new Backups(options);
  onTestFinished(() => [before, after].forEach((each) => each.close()));
  const earlier = await before.answer(undefined);
  await after.answer(undefined);
  await expect(after.answer(earlier)).rejects.toThrow("the node restarted");
});

test("a node writes no snapshot for a backup that it refuses, and one that has failed leaves room for another", async () => {
  const written = Promise.withResolvers<void>();
  const makeSnapshot = vi.fn<() => Promise<void>>(() => written.promise);
  const backups = new Backups({ about, folder: newFolder(), hasMemberships: false, makeSnapshot });
  const begun = Promise.allSettled(Array.from({ length: 5 }, () => backups.answer(undefined)));
  expect(makeSnapshot).toHaveBeenCalledTimes(4);
  written.reject(new Error("no room"));
  expect((await begun).at(-1)).toMatchObject({ reason: { message: expect.stringContaining("already taking 4") } });
  await expect(backups.answer(undefined)).rejects.toThrow("no room");
});
