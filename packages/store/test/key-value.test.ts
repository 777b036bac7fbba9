import { limits } from "@synod/protocol";
import { ByteReader, ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test } from "vitest";
import { LimitError, NotText } from "@synod/replica";
import {
  encodeAppend,
  encodeBegin,
  encodeCas,
  encodeCount,
  encodeDelete,
  encodeGet,
  encodeKeys,
  encodePut,
  KeyValueMachine,
  type Listing,
  readBytes,
  readInteger,
  readKeys,
  readOk,
  readValue,
} from "../src/internal.ts";

/** A machine with its client. */
class Store {
  readonly machine = new KeyValueMachine();

  put = (key: string | Uint8Array, value: string | Uint8Array): void =>
    this.#apply((c) => encodePut(c, key, value), readOk);
  get = (key: string): string | undefined => this.#apply((c) => encodeGet(c, key), readValue);
  getBytes = (key: string | Uint8Array): Uint8Array | undefined => this.#apply((c) => encodeGet(c, key), readBytes);
  append = (key: string, value: string): number => this.#apply((c) => encodeAppend(c, key, value), readInteger);
  delete = (key: string | Uint8Array): number => this.#apply((c) => encodeDelete(c, key), readInteger);
  cas = (key: string, expected: string | undefined, value: string): number =>
    this.#apply((c) => encodeCas(c, key, expected, value), readInteger);

  keys = (prefix: string | Uint8Array, after: string | Uint8Array | undefined, most: number): Listing =>
    this.#query((q) => encodeKeys(q, prefix, after, most), readKeys);
  count = (prefix: string | Uint8Array): number => this.#query((q) => encodeCount(q, prefix), readInteger);

  #apply<Reply>(write: (command: ByteWriter) => void, read: (reply: ByteReader) => Reply): Reply {
    return this.#ask("apply", write, read);
  }

  #query<Reply>(write: (query: ByteWriter) => void, read: (reply: ByteReader) => Reply): Reply {
    return this.#ask("query", write, read);
  }

  #ask<Reply>(how: "apply" | "query", write: (asked: ByteWriter) => void, read: (reply: ByteReader) => Reply): Reply {
    const asked = new ByteWriter();
    const reply = new ByteWriter();
    write(asked);
    this.machine[how](new ByteReader(asked.take()), reply);
    const reader = new ByteReader(reply.take());
    const result = read(reader);
    reader.end("reply");
    return result;
  }
}

function restored(parts: Iterable<Uint8Array>): Store {
  const store = new Store();
  store.machine.restore(parts);
  return store;
}

/** Encodes in UTF-8, because the machine counts bytes. */
const bytesOf = (text: string): number => new TextEncoder().encode(text).length;

const keys = fc.constantFrom("", "a", "b", "key", "é", "日本", "😀", "\ufeffmarked", "k".repeat(limits.keyBytes));
const values = fc.oneof(
  fc.string({ unit: "grapheme", maxLength: 40 }),
  fc.constantFrom("", "x", "\ufeffmarked", "v".repeat(3000)),
);
const operations = fc.oneof(
  fc.record({ kind: fc.constant("put" as const), key: keys, value: values }),
  fc.record({ kind: fc.constant("append" as const), key: keys, value: values }),
  fc.record({ kind: fc.constant("delete" as const), key: keys }),
  fc.record({
    kind: fc.constant("cas" as const),
    key: keys,
    expected: fc.option(values, { nil: undefined }),
    value: values,
  }),
  fc.record({ kind: fc.constant("casHeld" as const), key: keys, value: values }),
);
type Operation = typeof operations extends fc.Arbitrary<infer T> ? T : never;

/** The expected answers, from a plain `Map`. */
function byModel(model: Map<string, string>, operation: Operation): unknown {
  const { key } = operation;
  const held = model.get(key);
  switch (operation.kind) {
    case "put":
      model.set(key, operation.value);
      return undefined;
    case "append":
      model.set(key, (held ?? "") + operation.value);
      return bytesOf((held ?? "") + operation.value);
    case "delete":
      return model.delete(key) ? 1 : 0;
    case "cas":
      if (held === operation.expected) model.set(key, operation.value);
      return held === operation.expected ? 1 : 0;
    case "casHeld":
      model.set(key, operation.value);
      return 1;
  }
}

function byStore(store: Store, operation: Operation): unknown {
  switch (operation.kind) {
    case "put":
      return store.put(operation.key, operation.value);
    case "append":
      return store.append(operation.key, operation.value);
    case "delete":
      return store.delete(operation.key);
    case "cas":
      return store.cas(operation.key, operation.expected, operation.value);
    case "casHeld":
      return store.cas(operation.key, store.get(operation.key), operation.value);
  }
}

function expectSame(store: Store, model: ReadonlyMap<string, string>): void {
  expect(store.machine.size).toBe(model.size);
  for (const [key, value] of model) expect(store.get(key)).toBe(value);
}

test("the machine answers like a plain map, also after restarts from snapshots at any point", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(operations, fc.nat({ max: 5 })), { maxLength: 60 }), (steps) => {
      const store = new Store();
      const model = new Map<string, string>();
      const open: { parts: Uint8Array[]; rest: Iterator<Uint8Array>; model: Map<string, string> }[] = [];
      for (const [operation, choice] of steps) {
        if (choice === 0) open.push({ parts: [], rest: store.machine.snapshot(), model: new Map(model) });
        if (choice === 1) open.forEach(({ rest, parts }) => parts.push(...next(rest)));
        expect(byStore(store, operation)).toEqual(byModel(model, operation));
      }
      expectSame(store, model);
      for (const { parts, rest, model: then } of open) {
        for (let more = next(rest); more.length > 0; more = next(rest)) parts.push(...more);
        expectSame(restored(parts), then);
      }
    }),
    { numRuns: 200 },
  );
});

function next(parts: Iterator<Uint8Array>): Uint8Array[] {
  const part = parts.next();
  return part.done === true ? [] : [part.value];
}

/** Large enough for several parts, so that commands change the state while the snapshot is being read. */
test("a snapshot of many parts contains only the state at its beginning", () => {
  const store = new Store();
  const value = "v".repeat(200);
  for (let i = 0; i < 5000; i++) store.put(`key${i}`, value + i);
  const whole = [...store.machine.snapshot()];
  expect(whole.length).toBeGreaterThan(5);
  const parts: Uint8Array[] = [];
  let i = 0;
  for (const part of store.machine.snapshot()) {
    parts.push(part);
    for (const end = i + 600; i < end; i++) {
      store.delete(`key${(i * 7) % 5000}`);
      store.put(`key${(i * 11) % 5000}`, "changed");
      store.append(`new${i}`, "x");
    }
  }
  expect(Buffer.concat(parts).equals(Buffer.concat(whole))).toBe(true);
  expect(Buffer.concat([...store.machine.snapshot()]).equals(Buffer.concat(whole))).toBe(false);
});

test("an unfinished snapshot remains readable when another state is restored", () => {
  const store = new Store();
  store.put("k", "old");
  const snapshot = store.machine.snapshot();
  const empty = new Store();
  empty.put("other", "1");
  store.machine.restore(empty.machine.snapshot());
  store.put("k", "new");
  store.put("other", "2");
  const then = restored(snapshot);
  expect(then.get("k")).toBe("old");
  expect(then.get("other")).toBeUndefined();
  expect([store.get("k"), store.get("other")]).toEqual(["new", "2"]);
});

test("the same keys give the same snapshot, however they were written", () => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.string(), { maxLength: 40 }), fc.nat(), (names, turn) => {
      const one = new Store();
      const other = new Store();
      for (const name of names) one.put(name, name);
      const from = turn % (names.length + 1);
      other.put("gone", "x");
      for (const name of [...names.slice(from), ...names.slice(0, from)]) other.put(name, name);
      if (!names.includes("gone")) other.delete("gone");
      expect(Buffer.concat([...other.machine.snapshot()])).toEqual(Buffer.concat([...one.machine.snapshot()]));
    }),
  );
});

/** Only a few different keys, with common beginnings, so that many of them exist at the same time. */
const listedKeys = fc.array(fc.constantFrom(0, 1, 0xfe, 0xff), { maxLength: 3 }).map((bytes) => Uint8Array.from(bytes));

test("keys are listed and counted in the order of their bytes, by prefix, from any key on", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(listedKeys, fc.boolean())),
      listedKeys,
      fc.option(listedKeys, { nil: undefined }),
      fc.integer({ min: 0, max: 9 }),
      (steps, prefix, after, most) => {
        const store = new Store();
        const model = new Map<string, Buffer>();
        for (const [key, isPut] of steps) {
          if (isPut) store.put(key, "v");
          else store.delete(key);
          if (isPut) model.set(key.join(), Buffer.from(key));
          else model.delete(key.join());
        }
        const begun = [...model.values()]
          .filter((key) => key.subarray(0, prefix.length).equals(prefix))
          .sort(Buffer.compare);
        const behind = begun.filter((key) => after === undefined || Buffer.compare(key, after) > 0);
        const expected = { keys: behind.slice(0, most).map((key) => new Uint8Array(key)), more: behind.length > most };
        for (const each of [store, restored(store.machine.snapshot())]) {
          expect(each.keys(prefix, after, most)).toEqual(expected);
          expect(each.count(prefix)).toBe(begun.length);
        }
      },
    ),
    { numRuns: 500 },
  );
});

test("a page is limited in keys and in bytes", () => {
  const store = new Store();
  const names = Array.from({ length: 5000 }, (_, index) => String((index * 7) % 5000).padStart(4, "0"));
  for (const name of names) store.put(`n${name}`, "");
  for (const name of names.slice(0, 200)) store.put(`${name}${"x".repeat(limits.keyBytes - 4)}`, "");
  expect(store.count("n")).toBe(5000);
  expect(store.count("n4")).toBe(1000);
  const page = store.keys("n", "n0999", 1_000_000);
  expect(page.more).toBe(true);
  expect(page.keys.map((key) => Buffer.from(key).toString())).toEqual(
    names
      .toSorted()
      .slice(1000, 2000)
      .map((name) => `n${name}`),
  );
  const long = store.keys("", undefined, 1000);
  expect([long.keys.length, long.more]).toEqual([limits.listedBytes / limits.keyBytes, true]);
  for (const name of names) if (name !== "2500") store.delete(`n${name}`);
  expect(store.keys("n", undefined, 10)).toEqual({ keys: [new Uint8Array(Buffer.from("n2500"))], more: false });
});

test("cas of a missing key succeeds only if the client expects that it is missing", () => {
  const store = new Store();
  expect(store.cas("k", "", "1")).toBe(0);
  expect(store.get("k")).toBeUndefined();
  expect(store.cas("k", undefined, "1")).toBe(1);
  expect(store.cas("k", undefined, "2")).toBe(0);
  expect(store.get("k")).toBe("1");
});

test("data above a limit is refused before it is sent, and the error names the limit", () => {
  const store = new Store();
  const longKey = "é".repeat(limits.largeStoredBytes / 2 + 1);
  const longValue = "v".repeat(limits.largeStoredBytes + 1);
  for (const act of [
    () => store.put(longKey, ""),
    () => store.append(longKey, ""),
    () => store.delete(longKey),
    () => store.cas(longKey, undefined, ""),
    () => store.get(longKey),
  ]) {
    expect(act).toThrowError(
      expect.objectContaining({
        name: "LimitError",
        limit: "keyBytes",
        limitBytes: 1536 * 1024,
        sizeBytes: 1536 * 1024 + 2,
      }),
    );
  }
  for (const act of [
    () => store.put("k", longValue),
    () => store.append("k", longValue),
    () => store.cas("k", undefined, longValue),
    () => store.cas("k", longValue, ""),
  ]) {
    expect(act).toThrowError(expect.objectContaining({ limit: "storedBytes", sizeBytes: limits.largeStoredBytes + 1 }));
  }
  expect(store.machine.size).toBe(0);
});

test("an append above the limit is refused by the machine, and changes nothing", () => {
  const store = new Store();
  const most = "v".repeat(limits.storedBytes);
  store.put("k", most);
  expect(() => store.append("k", "x")).toThrow(LimitError);
  expect(store.append("k", "")).toBe(limits.storedBytes);
  expect(store.get("k")).toBe(most);
});

test("the machine checks all limits again, because a client may not", () => {
  const machine = new KeyValueMachine();
  const apply = (write: (command: ByteWriter) => void): ByteReader => {
    const command = new ByteWriter();
    const reply = new ByteWriter();
    write(command);
    machine.apply(new ByteReader(command.take()), reply);
    return new ByteReader(reply.take());
  };
  const put = (key: string, value: string) => (command: ByteWriter) => {
    command.u8(0);
    command.text(key);
    command.rawText(value);
  };
  expect(() => apply(put("k".repeat(limits.keyBytes + 1), ""))).toThrowError(/^key at byte 1: expected at most 1024/);
  const tooLong = "v".repeat(limits.storedBytes + 1);
  expect(() => readOk(apply(put("k", tooLong)))).toThrow(LimitError);
  const cas: (command: ByteWriter) => void = (command) => {
    command.u8(3);
    command.text("k");
    command.u8(0);
    command.rawText(tooLong);
  };
  expect(() => readInteger(apply(cas))).toThrow(LimitError);
  expect(machine.size).toBe(0);
});

test("a store with revisions accepts larger values, which nodes without revisions would refuse", () => {
  const machine = new KeyValueMachine();
  const apply = (write: (command: ByteWriter) => void): ByteReader => {
    const command = new ByteWriter();
    const reply = new ByteWriter();
    write(command);
    machine.apply(new ByteReader(command.take()), reply, 1);
    return new ByteReader(reply.take());
  };
  const append = (command: ByteWriter): void => encodeAppend(command, "k", "v".repeat(limits.storedBytes));
  readInteger(apply(append));
  expect(() => readInteger(apply(append))).toThrow(`over the limit of ${limits.storedBytes} bytes`);
  readOk(apply(encodeBegin));
  expect(readInteger(apply(append))).toBe(2 * limits.storedBytes);
  expect(readInteger(apply(append))).toBe(limits.largeStoredBytes);
  expect(() => readInteger(apply(append))).toThrow(`over the limit of ${limits.largeStoredBytes} bytes`);
});

test("text is returned unchanged", () => {
  const store = new Store();
  fc.assert(
    fc.property(fc.string({ unit: "binary" }), fc.string({ unit: "grapheme" }), (key, value) => {
      store.put(key, value);
      expect(store.get(key)).toBe(value);
    }),
  );
});

test("text with half a surrogate pair is refused, because it has no bytes of its own", () => {
  const store = new Store();
  expect(() => store.put("\ud800", "v")).toThrow(TypeError);
  expect(() => store.put("k", "v\udc00")).toThrow(TypeError);
  expect(store.machine.size).toBe(0);
});

test("a refused command leaves nothing in the writer", () => {
  const writer = new ByteWriter();
  const long = "k".repeat(limits.largeStoredBytes + 1);
  const cut = "\ud800";
  for (const encode of [
    () => encodePut(writer, long, "v"),
    () => encodePut(writer, "k", cut),
    () => encodeAppend(writer, "k", cut),
    () => encodeCas(writer, "k", cut, "v"),
    () => encodeGet(writer, long),
    () => encodeKeys(writer, "k", long, 1),
  ]) {
    expect(encode).toThrow();
    expect(writer.length).toBe(0);
  }
});

test("bytes are returned unchanged, and are readable as text only if they are UTF-8", () => {
  const store = new Store();
  fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (key, value) => {
      store.put(key, value);
      expect(store.getBytes(key)).toEqual(value);
    }),
  );
  store.put("k", Uint8Array.of(0xff));
  expect(() => store.get("k")).toThrow(NotText);
});

test("the parts of a snapshot keep their bytes while later parts are taken, and a machine restores from them", () => {
  const store = new Store();
  for (let number = 0; number < 40; number++) store.put(`key ${number}`, `${number} `.repeat(4000));
  const copied = Array.from(store.machine.snapshot(), (part) => part.slice());
  expect(copied.length).toBeGreaterThan(2);
  expect(Buffer.concat([...store.machine.snapshot()]).equals(Buffer.concat(copied))).toBe(true);
  const restored = new KeyValueMachine();
  restored.restore(store.machine.snapshot());
  expect(Buffer.concat([...restored.snapshot()]).equals(Buffer.concat(copied))).toBe(true);
});
