/** A store that shrinks frees its memory without the garbage collector. A freed buffer has the length 0. */
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import * as calls from "../src/internal.ts";
import { Arena, wordMask } from "../src/memory/arena.ts";
import { ChunkPool, maxWords, placeBits } from "../src/memory/chunk-pool.ts";

const mebibyte = 2 ** 20;
const keyOf = (number: number) => Buffer.from(String(number).padStart(4, "0"));
const valueOf = (number: number) => Buffer.alloc(250_000, number);
const range = (count: number) => Array.from({ length: count }, (_, number) => number);

function encoded<Request>(encode: (writer: ByteWriter, request: Request) => void, request: Request): ByteReader {
  const writer = new ByteWriter();
  encode(writer, request);
  return new ByteReader(writer.view());
}

function newStore(machine = calls.newStore()) {
  const take = vi.spyOn(ChunkPool.prototype, "take");
  onTestFinished(() => take.mockRestore());
  const apply = (command: ByteReader) => machine.apply(command, new ByteWriter());
  const write = (operation: calls.Operation) =>
    apply(encoded(calls.encodeTransaction, { compare: [], success: [operation], failure: [] }));
  const put = (number: number) => write({ kind: "put", key: keyOf(number), value: valueOf(number) });
  const buffers = () => [...new Set<ArrayBuffer>(take.mock.results.map(({ value }) => value.bytes.buffer))];
  return {
    machine,
    apply,
    put,
    remove: (first: number, end: number) => write({ kind: "delete", key: keyOf(first), end: keyOf(end) }),
    /** The changes of the compacted revision stay, and the next command frees the earlier ones. */
    compact() {
      put(9998);
      apply(encoded(calls.encodeCompact, machine.revisions?.current ?? 0));
      put(9999);
    },
    passTime() {
      for (const step of range(20)) Array.from(machine.due({ nowMs: 250 * step, members: [], elections: 0 }));
    },
    keptSlabs: () => buffers().filter(({ byteLength }) => byteLength >= 32 * mebibyte).length,
    freedSlabs: () => buffers().filter(({ detached }) => detached).length,
  };
}

function expectValues(machine: calls.KeyValueMachine, numbers: readonly number[], revision = 0): void {
  const wrong = numbers.filter((number) => {
    const reply = encoded(
      (writer, key) => machine.query(encoded(calls.encodeRange, { key, revision }), writer),
      keyOf(number),
    );
    return !valueOf(number).equals(calls.readRangePage(reply).records[0]?.value ?? Buffer.alloc(0));
  });
  expect(wrong).toEqual([]);
}

test("the memory of deleted keys is freed with their history", () => {
  const store = newStore();
  for (const number of range(800)) store.put((number * 37) % 800);
  expect(store.keptSlabs()).toBeGreaterThanOrEqual(6);
  store.remove(10, 800);
  store.compact();
  store.passTime();
  // The spare slab is a new one, which takes no memory.
  expect(store.keptSlabs()).toBe(1);
  expectValues(store.machine, range(10));
});

test("keys that were created during a long history do not keep its memory", () => {
  const store = newStore();
  store.apply(encoded(calls.encodeRetain, { changes: 10_000, sizeBytes: 1024 * mebibyte }));
  for (const number of range(800)) store.put(number % 8 === 0 ? number : 0);
  expect(store.keptSlabs()).toBeGreaterThanOrEqual(6);
  store.compact();
  store.passTime();
  expect(store.keptSlabs()).toBeLessThanOrEqual(3);
});

test("a few keys in each slab move together, unless a snapshot reads them, and the history continues", () => {
  const store = newStore();
  for (const number of range(1024)) store.put(number);
  for (const slab of range(8)) store.remove(128 * slab + 16, 128 * slab + 128);
  store.compact();
  const kept = range(1024).filter((number) => number % 128 < 16);
  const running = store.machine.snapshot();
  store.passTime();
  expect(store.keptSlabs()).toBeGreaterThanOrEqual(6);
  const parts = [...running];
  store.passTime();
  expect(store.keptSlabs()).toBeLessThanOrEqual(3);
  expect(Buffer.concat([...store.machine.snapshot()]).equals(Buffer.concat(parts))).toBe(true);
  expectValues(store.machine, kept);
  const revision = store.machine.revisions?.current;
  store.remove(0, 16);
  store.put(2000);
  expectValues(store.machine, kept, revision);
});

test("steady updates use their memory again", () => {
  const store = newStore();
  for (const number of range(800)) store.put(number % 10);
  expect([store.keptSlabs(), store.freedSlabs()]).toEqual([2, 0]);
});

test("a restore frees the replaced state, but only after the snapshots that still read it", () => {
  const store = newStore();
  for (const number of range(400)) store.put(number);
  const abandoned = store.machine.snapshot();
  const running = store.machine.snapshot();
  store.machine.restore(calls.newStore().snapshot());
  abandoned.return?.();
  expect(store.freedSlabs()).toBe(0);
  const parts = [...running];
  expect(store.keptSlabs()).toBe(0);
  store.machine.restore(parts);
  expectValues(store.machine, range(400));
});

test("a restore that fails keeps the state", () => {
  const store = newStore();
  store.put(1);
  expect(() => store.machine.restore([Uint8Array.of(1)])).toThrow("key length");
  expectValues(store.machine, [1]);
});

test("a restore that fails frees what it has read", () => {
  const store = newStore();
  for (const number of range(400)) store.put(number);
  const before = store.keptSlabs();
  expect(() => store.machine.restore([...store.machine.snapshot(), Uint8Array.of(1)])).toThrow("key-value snapshot");
  expect(store.keptSlabs()).toBe(before);
  expectValues(store.machine, range(400));
});

test("a store without revisions moves its keys together, too", () => {
  const { machine, apply, passTime, keptSlabs } = newStore(new calls.KeyValueMachine());
  for (const number of range(1024))
    apply(encoded((writer, key) => calls.encodePut(writer, key, valueOf(number)), keyOf(number)));
  for (const number of range(1024)) if (number % 128 >= 16) apply(encoded(calls.encodeDelete, keyOf(number)));
  expect(machine.revisions).toBeUndefined();
  expect(keptSlabs()).toBeGreaterThanOrEqual(6);
  passTime();
  expect(keptSlabs()).toBeLessThanOrEqual(3);
  machine.apply(encoded(calls.encodeBegin, undefined), new ByteWriter(), 1);
  expectValues(
    machine,
    range(1024).filter((number) => number % 128 < 16),
  );
});

test("pieces are added to the open chunk of the history after it has moved", () => {
  const arena = new Arena();
  arena.add(maxWords / 2);
  for (const number of range(16)) arena.addLasting(number, maxWords);
  const first = arena.addLasting(100, 2);
  arena.dropLasting(first);
  const before = arena.chunks[first >>> placeBits];
  arena.defragment();
  expect(arena.chunks.includes(before)).toBe(false);
  const places = [first, arena.addLasting(101, 2)];
  expect(places.map((place) => arena.chunks[place >>> placeBits]?.words[place & wordMask])).toEqual([100, 101]);
});

test("one step moves four chunks, and a moved chunk is still dropped when most of it is free", () => {
  const arena = new Arena();
  const filling = range(16).map(() => arena.add(maxWords));
  const [first = 0, second = 0, third = 0] = range(4).map(() => arena.add(maxWords / 4));
  for (let count = 0; count < 7; count++) arena.add(maxWords);
  for (const number of [first, second, ...filling.slice(1, -1)]) arena.delete(number);
  const before = [...arena.chunks];
  const index = arena.place(third) >>> placeBits;
  arena.defragment();
  const moved = [...before.keys()].filter((at) => before[at] !== arena.chunks[at]);
  expect([moved.length, moved.includes(index)]).toEqual([4, true]);
  arena.delete(third);
  expect(arena.chunks[index] === undefined).toBe(true);
});

test("no slab is emptied once new chunks have filled the gaps", () => {
  const pool = new ChunkPool();
  const gaps = range(16)
    .map(() => pool.take(maxWords))
    .slice(1, -1);
  for (const chunk of gaps) pool.release(chunk);
  expect(pool.surplus?.byteLength).toBe(32 * mebibyte);
  gaps.forEach(() => pool.take(maxWords));
  expect(pool.surplus?.byteLength).toBeUndefined();
});

test("threads allocate their next slab at different times, and only once", async () => {
  const url = new URL("../src/memory/chunk-pool.ts", import.meta.url);
  const modules = await Promise.all(range(16).map((thread) => import(`${url}?${thread}`)));
  let slabs = 0;
  const construct = (Real: typeof ArrayBuffer, [size]: [number]) => ((slabs += 1), new Real(size));
  vi.stubGlobal("ArrayBuffer", new Proxy(ArrayBuffer, { construct }));
  onTestFinished(() => void vi.unstubAllGlobals());
  const histories = modules.map((module) => {
    slabs = 0;
    const pool = new module.ChunkPool();
    return range(16).map(() => pool.take(maxWords) && slabs);
  });
  expect(new Set(histories.map(String)).size).toBeGreaterThan(1);
  expect(new Set(histories.map((counts) => counts.at(-1)))).toEqual(new Set([3]));
});
