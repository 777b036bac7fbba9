/** The log of changes, and the pages in which watches read it. */
import type { Recent } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import * as calls from "../src/internal.ts";
import { sharedStart } from "../src/watches/history.ts";

type Write = (writer: ByteWriter) => void;

const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");
const text = (given: Uint8Array): string => Buffer.from(given).toString("latin1");

class Store {
  readonly machine = calls.newStore();
  slot = 0;
  /** Whether the last query has asked to wait. */
  waits = false;
  readonly #call = new ByteWriter();

  apply(write: Write): ByteReader {
    const reply = new ByteWriter();
    this.machine.apply(this.#encoded(write), reply, ++this.slot);
    return new ByteReader(reply.view());
  }

  query(write: Write, knownThrough?: number): ByteReader {
    this.waits = false;
    const wait = (): void => void (this.waits = true);
    const recent: Recent = { slot: this.slot, knownThrough, wait };
    const reply = new ByteWriter();
    this.machine.query(this.#encoded(write), reply, recent);
    return new ByteReader(reply.view());
  }

  put = (key: string, value = "") => this.apply((command) => calls.encodePut(command, key, value));
  compact = (revision: number) => this.apply((command) => calls.encodeCompact(command, revision));
  retain = (changes: number) => this.apply((command) => calls.encodeRetain(command, { changes, sizeBytes: 2 ** 30 }));
  transact = (...success: readonly calls.Operation[]) =>
    this.apply((command) => calls.encodePagedTransaction(command, { compare: [], success, failure: [] }));
  page = (request: calls.HistoryRequest, knownThrough?: number) =>
    calls.readHistory(this.query((query) => calls.encodeHistory(query, request), knownThrough));

  /** The values that a watch of a key gets from a revision on, until it waits. */
  watch(key: string, revision: number): readonly string[] {
    const values: string[] = [];
    for (let from = { slot: revision, index: 0 }; ;) {
      const { changes, next } = this.page({ key: bytes(key), from, mayWait: true });
      if (this.waits) return values;
      values.push(...changes.map(({ record }) => text(record.value)));
      from = next;
    }
  }

  #encoded(write: Write): ByteReader {
    this.#call.clear();
    write(this.#call);
    return new ByteReader(this.#call.view());
  }
}

test("each key of a range begins with the part for which a watch of the range waits", () => {
  const longer = (keys: readonly string[]) => keys.flatMap((key) => ["\0", "\x01", "\x02"].map((byte) => key + byte));
  const keys = [longer([""]), longer(longer([""])), longer(longer(longer([""])))].flat();
  for (const first of keys) {
    for (const end of keys) {
      const start = text(sharedStart({ key: bytes(first), end: bytes(end) }));
      expect(keys.filter((key) => key >= first && (end === "\0" || key < end) && !key.startsWith(start))).toEqual([]);
    }
  }
});

test.each([2, 24_000])("a watch from revision %i gets each rare change once while the index is built", (revision) => {
  const store = new Store();
  const rare = [15_000, 23_000, 24_500];
  for (let next = 2; next < 25_000; next++) store.put(rare.includes(next) ? "rare" : "often", String(next));
  expect(store.watch("rare", revision).map(Number)).toEqual(rare.filter((each) => each >= revision));
});

test("a watch that has waited at a replica that was behind does not get a part of its revision again", () => {
  const store = new Store();
  store.put("other");
  const request = { key: bytes("a"), end: bytes("c"), from: { slot: 3, index: 1 }, mayWait: true };
  expect(store.page(request).changes).toEqual([]);
  store.transact(...["a", "b"].map((key) => ({ kind: "put", key: bytes(key), value: bytes("") }) as const));
  expect(store.page(request, store.slot - 1).changes.map(({ record }) => text(record.key))).toEqual(["b"]);
});

test("a transaction holds the earlier revision of a range that it has left out", () => {
  const store = new Store();
  for (const letter of "xyz") store.put("a", letter.repeat(200_000));
  const range = { key: bytes("a"), revision: 2 };
  expect(calls.readPagedReply(store.transact({ kind: "range", ...range })).replies).toMatchObject([
    { kind: "leftOut" },
  ]);
  store.compact(4);
  store.put("b");
  const { records } = calls.readRangePage(
    store.query((query) => calls.encodeRange(query, { ...range, isContinued: true })),
  );
  expect(records.map(({ value }) => text(value.subarray(0, 1)))).toEqual(["x"]);
});

test("a snapshot keeps its changes while the store forgets them and writes others", () => {
  const store = new Store();
  store.retain(10);
  for (let count = 0; count < 20; count++) store.put("a", String(count));
  const expected = Buffer.concat([...store.machine.snapshot()]);
  const kept = store.machine.snapshot();
  const dropped = store.machine.snapshot();
  dropped.return?.();
  for (let count = 0; count < 3000; count++) store.put("a", String(count % 100));
  expect(Buffer.concat([...kept]).equals(expected)).toBe(true);
});

test("after a restore, a key that is older than the history does not replace the value of the first change", () => {
  const store = new Store();
  const restored = new Store();
  store.put("old", "1");
  store.put("new", "2");
  store.compact(3);
  restored.machine.restore(store.machine.snapshot());
  restored.put("old", "3");
  expect(restored.watch("new", 3)).toEqual(["2"]);
});

test("a read from within a revision sees its earlier changes, and not its later ones", () => {
  const store = new Store();
  store.transact(...["a", "b"].map((key) => ({ kind: "put", key: bytes(key), value: bytes("") }) as const));
  const range = { key: bytes("a"), end: bytes("c"), revision: 1, changes: 1 };
  const { records } = calls.readRangePage(store.query((query) => calls.encodeRange(query, range)));
  expect(records.map(({ key }) => text(key))).toEqual(["a"]);
});
