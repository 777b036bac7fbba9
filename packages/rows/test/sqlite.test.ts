import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { endOfKeys, noRows, RowsDamaged } from "../src/internal.ts";
import { connect, failureOf } from "../src/sqlite/database.ts";
import { RowWriter, SqliteRows } from "../src/sqlite/internal.ts";
import { commit, Model, numbered, rowsOf, sync } from "./model.ts";

function newFolder() {
  const folder = mkdtempSync(join(tmpdir(), "rows-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function open(folder: string) {
  const store = new SqliteRows(folder);
  onTestFinished(() => store.close());
  return store;
}

async function closedFile(count = 1000) {
  const folder = newFolder();
  const store = open(folder);
  const model = new Model();
  await commit(store, model.block([...numbered(count), ["large", "large value ".repeat(1000)]]));
  store.close();
  return { folder, model, path: store.place };
}

function change(path: string, sql: string) {
  const database = connect(path, 100);
  database.exec(sql);
  database.close();
}

function replaceText(path: string, from: string, to: string) {
  writeFileSync(path, readFileSync(path, "latin1").replaceAll(from, to), "latin1");
}

function scrubbed(writer: RowWriter) {
  for (;;) {
    const outcome = writer.scrub();
    if (outcome !== false) return outcome;
  }
}

test("a store without rows has no file, also after a sync and an empty import", async () => {
  const folder = newFolder();
  const store = open(folder);
  await sync(store);
  store.beginImport().complete(noRows);
  expect(readdirSync(folder)).toEqual([]);
});

test("a copy of the folder, as a crash leaves it, has the commits, and its leftovers are removed", async () => {
  const folder = newFolder();
  const store = open(folder);
  const model = new Model();
  await commit(store, model.block(numbered(10)));
  store.beginImport().add(new Model().block(numbered(20)));
  const copy = newFolder();
  cpSync(folder, copy, { recursive: true });
  expect(rowsOf(open(copy))).toEqual(numbered(10));
  expect(readdirSync(copy).sort()).toEqual(["rows-1.db", "rows-1.db-shm", "rows-1.db-wal"]);
});

test.each([
  ["value 500", "valuE 500", "key 000500"],
  ["large value", "large valuE", "large"],
  ["key 000500", "key 00050/", "key 000500"],
  ["key 000500", "aey 000500", "key 000500"],
  ["key 000500", "zey 000500", "key 000500"],
])("if %s has become %s, reads say so", async (from, to, key) => {
  const { folder, path } = await closedFile();
  replaceText(path, from, to);
  const view = open(folder).view();
  expect(() => view.get(key)).toThrow(RowsDamaged);
  for (const isReverse of [false, true]) {
    expect(() => view.range(key, `${key}\0`, 10, isReverse)).toThrow(RowsDamaged);
    expect(() => view.range("", endOfKeys, 2000, isReverse)).toThrow(RowsDamaged);
  }
  view.close();
});

test.each([
  ["is empty", (path: string) => writeFileSync(path, "")],
  ["is no database", (path: string) => writeFileSync(path, "text".repeat(2000))],
  ["is cut off", (path: string) => writeFileSync(path, readFileSync(path).subarray(0, 9000))],
  ["has a wrong position", (path: string) => change(path, "UPDATE head SET position = zeroblob(28)")],
])("a file that %s is set aside at the start", async (_, harm) => {
  const { folder, path } = await closedFile();
  harm(path);
  const store = open(folder);
  expect(store.damageAtStart).toBeInstanceOf(RowsDamaged);
  expect(store.position).toEqual(noRows);
  expect(readdirSync(folder).filter((name) => name !== "rows.damaged-wal")).toEqual(["rows.damaged"]);
});

test("a commit fails if it skips a block, and a sync if the file is gone", async () => {
  const { folder, model, path } = await closedFile(1);
  const store = open(folder);
  model.block([]);
  await expect(commit(store, model.block([]))).rejects.toThrow("the rows end with block 1, but the next one is 3");
  store.close();
  const next = open(folder);
  rmSync(path);
  await expect(sync(next)).rejects.toThrow(RowsDamaged);
});

test("a full disk is no damage", async () => {
  const { path } = await closedFile(1);
  const fill = async () => change(path, "PRAGMA max_page_count = 20; INSERT INTO large VALUES (9, zeroblob(1e6))");
  expect(await fill().catch((cause) => failureOf(cause, path))).toMatchObject({ name: "StorageError", reason: "full" });
});

test("the scrub goes on between commits, and misses no lost row", async () => {
  const { model, path } = await closedFile(2000);
  const writer = new RowWriter();
  onTestFinished(() => void writer.run({ kind: "close", path }));
  writer.run({ kind: "open", path });
  for (let round = 0; writer.scrub() === false; round++) {
    const writes = numbered(2000, () => `round ${round}`).filter((_, index) => index % 100 === round);
    const blocks = [model.block([...writes, [`key 00000${round}`, undefined], [`a ${round}`, "new"]])];
    expect(writer.run({ kind: "commit", path, blocks, isFirst: false })).toBeUndefined();
  }
  expect(scrubbed(writer)).toBe(true);
  change(path, "DELETE FROM rows WHERE key = CAST('key 001777' AS BLOB)");
  expect(scrubbed(writer)).toEqual(new RowsDamaged("its rows do not add up to their checksum"));
});

test("large values that are replaced leave no garbage, and the write-ahead log stays short", async () => {
  const store = open(newFolder());
  const model = new Model();
  for (let round = 0; round < 25; round++) {
    await commit(store, model.block(numbered(2, () => String(round % 10).repeat(1_000_000))));
  }
  expect(statSync(store.place).size).toBeLessThan(4e6);
  expect(statSync(`${store.place}-wal`).size).toBeLessThan(38e6);
});
