/** Recovers and restores rows from logs, snapshots and files that are written by hand. */
import { keyValueModule } from "@synod/actors/internal";
import { batchKind, beginItem, endOfList } from "@synod/executor/internal";
import { addressOf } from "@synod/protocol/internal";
import type { Entry } from "@synod/protocol/multi";
import { encodeDue } from "@synod/replica/internal";
import { BlockWriter, readWrites, rowParts, RowSum, sizeOfRow, splitRows } from "@synod/rows/internal";
import { checksumOfRow, positionOf } from "@synod/rows/internal";
import { SqliteRows } from "@synod/rows/internal/sqlite";
import { FileSnapshots, nodeFiles } from "@synod/storage";
import type { ByteWriter } from "@synod/wire";
import * as Effect from "effect/Effect";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Backups } from "../src/backup/backups.ts";
import { Archive } from "../src/backup/continuous/archive.ts";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { uploadSnapshot } from "../src/backup/continuous/snapshots.ts";
import { checkFiles, verify } from "../src/backup/continuous/verify.ts";
import { planRecovery, type NodeConfig } from "../src/internal.ts";
import { loadReplayed, Replayer } from "../src/replay/replayer.ts";
import { newFolder } from "./folders.ts";
import { runInTest } from "./run-in-test.ts";
import { cluster, nodeWith } from "./written-nodes.ts";

const newMachine = await loadReplayed({ machine: { ...keyValueModule, factory: "newSecondStore" } });

/** The block that adds the last of these keys to the others. */
function blockOf(keys: string): Uint8Array {
  const sum = new RowSum();
  for (const key of keys) sum.add(checksumOfRow(Buffer.from(key), Buffer.of()), sizeOfRow(1, 0));
  const block = new BlockWriter();
  block.set(keys.slice(-1), "");
  return block.take(sum.at(keys.length));
}

const due = (write: (command: ByteWriter) => void) => encodeDue(addressOf("learner", 1), [write]);
const claim = (epoch: number) => due((out) => (out.u8(batchKind.claim), out.integer(epoch), out.integer(0)));
const part = (epoch: number, number: number, keys: string) =>
  due((out) => {
    for (const write of [() => out.u8(batchKind.part), () => out.integer(epoch), () => out.integer(number)]) write();
    out.u8(1);
    beginItem(out, "rows", "", blockOf(keys).length);
    out.raw(blockOf(keys));
    out.raw(endOfList);
  });

const chosen = [claim(0), part(1, 1, "a"), part(1, 2, "ab"), part(1, 3, "abc"), claim(1), part(2, 1, "abcd")];

/** @param values by slot, from slot 1 on */
function nodeWithLog(values: readonly (Uint8Array | undefined)[], node = 1): Promise<NodeConfig> {
  const accept = (value: Uint8Array, slot: number): Entry => ({
    kind: "Accept",
    slot,
    ballot: 1,
    commitPoint: 0,
    value,
  });
  return nodeWith(
    node,
    values.flatMap((value, index) => (value === undefined ? [] : [accept(value, index + 1)])),
  );
}

/** A snapshot of slot 2 that has only the position of its rows. */
function lightSnapshot(): Buffer {
  const replayer = new Replayer(newMachine());
  for (const [index, value] of chosen.slice(0, 2).entries()) replayer.apply(index + 1, value);
  const start = rowParts(positionOf(blockOf("a")), undefined);
  return Buffer.concat([...start, new Uint8Array(4), ...replayer.replica.snapshot()]);
}

/** Adds that snapshot, and a file with these rows. Returns their folder. */
function addRows({ data, node }: NodeConfig, keys: string): string {
  const folder = join(data, `node-${node}`, "learner");
  const snapshots = new FileSnapshots(join(folder, "snapshots"), nodeFiles());
  const file = snapshots.begin(2);
  file.append(lightSnapshot());
  file.commit((failure) => expect(failure).toBeUndefined());
  snapshots.close();
  const rows = new SqliteRows(folder);
  const blocks = Array.from(keys, (_, index) => blockOf(keys.slice(0, index + 1)));
  rows.commit(blocks, (failure) => expect(failure).toBeUndefined());
  rows.close();
  return folder;
}

async function recovered(...nodes: [NodeConfig, ...NodeConfig[]]) {
  const { backup, findings } = await runInTest(planRecovery({ nodes }));
  const { position, blocks, rest } = splitRows(backup.state());
  const keys: string[] = [];
  for (const block of blocks) readWrites(block, (key) => void keys.push(key));
  const restored = new Replayer(newMachine());
  restored.replica.restore(rest);
  expect(restored.store?.data?.position).toEqual(position);
  return { keys: keys.toSorted().join(""), warnings: findings.warnings.join() };
}

const lost = expect.stringContaining("writes of machines from slot 6 on may be lost");
const newer = expect.stringContaining("the stored rows are newer than the log");

test.for([
  ["the whole log", chosen, "abcd", ""],
  ["a log with a gap", chosen.with(3, undefined), "ab", lost],
  ["a log with a value that was not chosen", chosen.with(3, part(1, 3, "abx")), "abx", lost],
] as const)("%s gives rows that an executor has had", async ([, log, keys, warnings]) => {
  expect(await recovered(await nodeWithLog(log))).toEqual({ keys, warnings });
});

test.for([
  ["at the snapshot", "a", chosen, "abcd", ""],
  ["ahead of the snapshot", "abc", chosen, "abcd", ""],
  ["ahead of the log", "abc", chosen.slice(0, 3), "abc", newer],
  ["beyond a gap", "abc", chosen.with(2, undefined), "abcd", ""],
  ["beyond a value that was not chosen", "abc", chosen.slice(0, 4).with(3, part(1, 3, "abx")), "abc", newer],
] as const)("stored rows %s are recovered, and stay as they are", async ([, stored, log, keys, warnings]) => {
  const node = await nodeWithLog(log.with(0, undefined));
  const folder = addRows(node, stored);
  const contents = () => [readdirSync(folder), readFileSync(join(folder, "rows-1.db"))];
  const before = contents();
  expect(await recovered(node)).toEqual({ keys, warnings });
  expect(contents()).toEqual(before);
});

test.for(["missing", "damaged"])("%s rows come from another survivor, or are refused", async (fault) => {
  const log = chosen.with(0, undefined);
  const one = await nodeWithLog(log, 1);
  const two = await nodeWithLog(log, 2);
  const folder = addRows(one, fault === "missing" ? "" : "ab");
  if (fault === "damaged") writeFileSync(join(folder, "rows-1.db"), "no rows".repeat(1000));
  addRows(two, "a");
  await expect(recovered(one)).rejects.toThrow(/left out, because of its rows.*name another survivor/);
  expect(await recovered(one, two)).toEqual({ keys: "abcd", warnings: expect.stringContaining("because of its rows") });
});

test("a recovery removes its temporary rows", async () => {
  const node = await nodeWithLog(chosen);
  const temporary = () => readdirSync(node.data).filter((name) => name.startsWith("synod-replay-"));
  const during = await Effect.runPromise(Effect.scoped(Effect.map(planRecovery({ nodes: [node] }), temporary)));
  expect([during.length, temporary().length]).toEqual([1, 0]);
});

test("a snapshot without its rows is not given out as a backup, and fails a verification", async () => {
  const about = { cluster, machine: "kv/1" };
  const folder = join(addRows(await nodeWithLog([]), "a"), "snapshots");
  const backups = new Backups({ about, folder, hasMemberships: true, makeSnapshot: async () => undefined });
  await expect(backups.answer(undefined)).rejects.toThrow("try again");

  const archive = new Archive(new FolderTarget(newFolder()), cluster, []);
  const bytes = lightSnapshot();
  const file = { info: { slot: 2, sizeBytes: bytes.length }, read: () => bytes };
  await uploadSnapshot(archive, file, { ...about, revision: 1, atMs: 1000 });
  await expect(verify(archive)).rejects.toThrow("a snapshot with its rows");
  const { problems } = await checkFiles(archive, await archive.catalog(), {});
  expect(problems).toEqual([expect.stringContaining("lacks its rows")]);
});
