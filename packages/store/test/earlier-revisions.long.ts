/** Reads of earlier revisions after thousands of deletions, compared with copies of a plain map. */
import { LastWrites } from "../src/watches/last-writes.ts";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import * as calls from "../src/internal.ts";
import { Versions } from "../src/memory/versions.ts";
import { Deletions } from "../src/revisions/deletions.ts";

const keyOf = (number: number) => Buffer.from(`k${String(number).padStart(5, "0")}`);
const all = { key: keyOf(0), end: Uint8Array.of(0) };

function encoded<Request>(encode: (writer: ByteWriter, request: Request) => void, request: Request): ByteReader {
  const writer = new ByteWriter();
  encode(writer, request);
  return new ByteReader(writer.view());
}

class Store {
  machine = calls.newStore();
  #slot = 0;

  apply(command: ByteReader): ByteReader {
    return encoded((reply) => this.machine.apply(command, reply, ++this.#slot), undefined);
  }

  transact(success: readonly calls.Operation[]): calls.TransactionReply {
    return calls.readTransactionReply(
      this.apply(encoded(calls.encodeTransaction, { compare: [], success, failure: [] })),
    );
  }

  /** Deletes the keys if there is no value. Returns the revision. */
  write(numbers: readonly number[], value?: string): number {
    const kind =
      value === undefined ? { kind: "delete" as const } : { kind: "put" as const, value: Buffer.from(value) };
    return this.transact(numbers.map((number) => ({ ...kind, key: keyOf(number) }))).revision;
  }

  read(request: calls.PageQuery) {
    const query = encoded(calls.encodeRange, request);
    const { count, records } = calls.readRangePage(encoded((reply) => this.machine.query(query, reply), undefined));
    return { count, records: records.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`) };
  }

  restart(): void {
    const copy = calls.newKeyValueMachine();
    copy.restore(this.machine.snapshot());
    this.machine = copy;
  }
}

test.each([1, 2, 3])("ranges of earlier revisions are right through compactions and restarts: seed %i", (seed) => {
  let state = seed;
  const below = (max: number) => (state = (state * 48_271) % 2_147_483_647) % max;
  const store = new Store();
  const model = new Map<number, string>();
  let copies: (readonly [revision: number, keys: (readonly [number, string])[]])[] = [];
  for (let step = 1; step <= 90; step++) {
    const numbers = [...new Set(Array.from({ length: below(2000) }, () => below(2000)))];
    const value = below(2) === 0 ? String(step) : undefined;
    for (const number of numbers) {
      if (value === undefined) model.delete(number);
      else model.set(number, value);
    }
    copies.push([store.write(numbers, value), [...model].sort(([one], [other]) => one - other)]);
    if (step % 40 === 0) store.restart();
    if (step % 25 === 0) {
      copies = copies.slice(-1 - below(10));
      store.apply(encoded(calls.encodeCompact, copies[0]?.[0] ?? 0));
    }
    for (const width of [1, 1, 20, 2000]) {
      const [revision, keys] = copies[below(copies.length)] ?? expect.unreachable();
      const first = below(2000);
      const limit = below(2) * below(100);
      const end = width === 1 ? undefined : width === 20 ? keyOf(first + width) : all.end;
      const found = keys.filter(([number]) => number >= first && number < first + width);
      const records = found.slice(0, limit || undefined).map(([number, text]) => `${keyOf(number)}=${text}`);
      expect(store.read({ key: keyOf(first), end, revision, limit })).toEqual({ count: found.length, records });
    }
  }
});

test("a key or a later page of an earlier revision is read without examining each change since", () => {
  const store = new Store();
  const groups = Array.from({ length: 10 }, (_, first) => Array.from({ length: 1024 }, (_, at) => first + 10 * at));
  const revision = Math.max(...groups.map((numbers) => store.write(numbers, "v")));
  for (const numbers of groups) store.write(numbers);
  const spies = [vi.spyOn(Versions.prototype, "compareKey"), vi.spyOn(Versions.prototype, "modified")];
  onTestFinished(() => void vi.restoreAllMocks());
  expect(store.read({ key: keyOf(77), revision })).toEqual({ count: 1, records: ["k00077=v"] });
  expect(store.read({ ...all, revision, limit: 2, isUncounted: true }).records).toEqual(["k00000=v", "k00001=v"]);
  const filtered = { ...all, revision, limit: 1, minModRevision: 3, isUncounted: true };
  expect(store.read(filtered).records).toEqual(["k00001=v"]);
  expect(spies.flatMap(({ mock }) => mock.calls).length).toBeLessThan(1000);
});

test("a command counts a range even if it is asked not to, as nodes of earlier releases do", () => {
  const store = new Store();
  store.write([1, 2], "v");
  const range = { kind: "range", ...all, isUncounted: true } as const;
  expect(store.transact([range]).replies).toMatchObject([{ count: 2 }]);
});

test("a watch of most changes reads its page from the log, and a watch of few uses the index", () => {
  const store = new Store();
  const numbers = Array.from({ length: 4000 }, (_, number) => number);
  for (const value of ["a", "b", "c"]) store.write(numbers, value);
  const search = vi.spyOn(LastWrites.prototype, "find");
  onTestFinished(() => search.mockRestore());
  const firstChanges = (range: calls.KeyRange) => {
    const query = encoded(calls.encodeHistory, { ...range, from: { slot: 2, index: 0 } });
    const { changes } = calls.readHistory(encoded((reply) => store.machine.query(query, reply), undefined));
    return changes.slice(0, 2).map(({ record }) => `${Buffer.from(record.key)}=${Buffer.from(record.value)}`);
  };
  expect(firstChanges({ key: keyOf(5), end: keyOf(3000) })).toEqual(["k00005=a", "k00006=a"]);
  expect(search).not.toHaveBeenCalled();
  expect(firstChanges({ key: keyOf(5) })).toEqual(["k00005=a", "k00005=b"]);
  expect(search).toHaveBeenCalledOnce();
});

test.for([
  { what: "a key that is longer than the index keeps it", key: Buffer.alloc(2000, "x"), writes: 1 },
  { what: "a change that is older than the index", key: Buffer.from("x"), writes: 26 },
])("a watch that is behind finds $what", ({ key, writes }) => {
  const store = new Store();
  store.apply(encoded(calls.encodeRetain, { changes: 200_000, sizeBytes: 2 ** 30 }));
  const { revision } = store.transact([{ kind: "put", key, value: Buffer.from("v") }]);
  const others = Array.from({ length: 4000 }, (_, number) => number);
  for (let count = 0; count < writes; count++) store.write(others, "v");
  const query = encoded(calls.encodeHistory, { key, from: { slot: revision, index: 0 } });
  const { changes } = calls.readHistory(encoded((reply) => store.machine.query(query, reply), undefined));
  expect(changes).toMatchObject([{ kind: "put", revision }]);
});

test("a write to the index returns the one before it with the same key", () => {
  const writes = new LastWrites();
  const earlier = ["a", "a", "b", "a", "b"].map((key, slot) => writes.add(key, slot));
  expect(earlier).toEqual([undefined, 0, undefined, 1, 2]);
});

test("the index gives each change of a few keys once and in order, also after it has begun again", () => {
  const store = new Store();
  const clear = vi.spyOn(LastWrites.prototype, "clear");
  onTestFinished(() => clear.mockRestore());
  const others = Array.from({ length: 4000 }, (_, number) => 1000 + number);
  const changesFrom = (slot: number, index = 0): readonly unknown[] => {
    const query = encoded(calls.encodeHistory, {
      key: Buffer.from("k0005"),
      end: Buffer.from("k0006"),
      from: { slot, index },
    });
    const {
      changes,
      next,
      revision: last,
    } = calls.readHistory(encoded((reply) => store.machine.query(query, reply), undefined));
    const told = changes.map(({ revision, record }) => ({ revision, key: `${Buffer.from(record.key)}` }));
    return next.slot > last ? told : [...told, ...changesFrom(next.slot, next.index)];
  };
  for (let round = 0; round < 2; round++) {
    // After 100,000 changes without a query, the index begins again.
    for (let step = 0; step < 26 * round; step++) store.write(others, "v");
    const first = store.write([50], "v");
    const written: { readonly revision: number; readonly key: string }[] = [];
    for (let step = 0; step < 30; step++) {
      const numbers = Array.from({ length: 200 + round }, (_, at) => (at * 37 + step * 11) % 301);
      const revision = store.write(numbers, "v");
      for (const number of numbers)
        if (number >= 50 && number < 60) written.push({ revision, key: `${keyOf(number)}` });
      for (const slot of [first + 1, revision])
        expect(changesFrom(slot)).toEqual(written.filter((change) => change.revision >= slot));
    }
  }
  expect(clear).toHaveBeenCalledOnce();
});

test("the last deleted key is found in the revision before, and the index drops it after a compaction", () => {
  const store = new Store();
  const revision = store.write([1], "v");
  store.write([1]);
  const since = vi.spyOn(Deletions.prototype, "since");
  onTestFinished(() => since.mockRestore());
  expect(store.read({ ...all, revision })).toEqual({ count: 1, records: ["k00001=v"] });
  store.apply(encoded(calls.encodeCompact, store.write([2], "v")));
  store.write([2], "w");
  const index = since.mock.contexts[0] as Deletions;
  expect(index.since(0, { start: all.key, end: undefined })).toEqual([]);
});

test("keys with many later versions are counted without following each of them back", () => {
  const store = new Store();
  const numbers = Array.from({ length: 100 }, (_, number) => number);
  const revision = store.write(numbers, "first");
  for (let count = 0; count < 100; count++) store.write(numbers, "later");
  const modified = vi.spyOn(Versions.prototype, "modified");
  onTestFinished(() => modified.mockRestore());
  expect(store.read({ ...all, revision, limit: 1 })).toEqual({ count: 100, records: ["k00000=first"] });
  expect(modified.mock.calls.length).toBeLessThan(1000);
});

/** The values that were written from a revision on; "" for a deletion. */
function valuesSince({ machine }: Store, slot: number): string[] {
  const query = encoded(calls.encodeHistory, { ...all, from: { slot, index: 0 } });
  const reply = encoded((reply) => machine.query(query, reply), undefined);
  return calls.readHistory(reply).changes.map(({ record }) => String(Buffer.from(record.value)));
}

test.each([1, 2, 3, 4])(
  "watches get the written values, in whichever order they read new and old changes: seed %i",
  (seed) => {
    let state = seed;
    const below = (max: number) => (state = (state * 48_271) % 2_147_483_647) % max;
    const store = new Store();
    /** By revision. */
    const values = ["", ""];
    let first = 2;
    for (let step = 1; step <= 60; step++) {
      values[store.write([0], `${step}`)] = `${step}`;
      for (let left = below(2 ** below(8)); left > 0; left--) {
        const value = below(4) === 0 ? undefined : `${step} ${left}`;
        values[store.write([below(5)], value)] ??= value ?? "";
      }
      if (step % 50 === 0) store.restart();
      if (step % 20 === 0) store.apply(encoded(calls.encodeCompact, (first += 1 + below(values.length - first - 1))));
      const from = Math.max(first, values.length - 1 - below(2 ** below(8)));
      expect(valuesSince(store, from)).toEqual(values.slice(from));
    }
  },
);

test("the first event of a watch after many writes does not examine them", () => {
  const store = new Store();
  const numbers = Array.from({ length: 2000 }, (_, number) => number);
  const examined = vi.spyOn(Versions.prototype, "change");
  onTestFinished(() => examined.mockRestore());
  for (const last of ["first watch", "second watch"]) {
    for (const value of ["a", "b"]) store.write(numbers, value);
    const revision = store.write([7], last);
    examined.mockClear();
    expect(valuesSince(store, revision)).toEqual([last]);
    expect(examined).toHaveBeenCalledOnce();
  }
});

test("a watch gets its event after the changes since the last watch were freed", () => {
  const store = new Store();
  const numbers = Array.from({ length: 2000 }, (_, number) => number);
  for (const value of ["a", "b"]) store.write(numbers, value);
  expect(valuesSince(store, 2)).toHaveLength(4000);
  store.write(numbers, "c");
  const revision = store.write([7], "last");
  store.apply(encoded(calls.encodeCompact, revision));
  // The hold of the first watch ends.
  for (const nowMs of [60_000, 120_000]) Array.from(store.machine.due({ nowMs, members: [] }));
  expect(valuesSince(store, revision)).toEqual(["last"]);
});
