import { Bell } from "@synod/transports/internal/bell";
import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { expect, test } from "vitest";
import { newRing, RingReader, RingWriter } from "../src/ring.ts";

const sizeBytes = 64;

function write(writer: RingWriter, frame: Uint8Array): boolean {
  return writer.write([frame], frame.length);
}

function newEnds() {
  const ring = newRing(sizeBytes);
  return { ring, writer: new RingWriter(ring), reader: new RingReader(ring) };
}

test("frames of every size are read as they were written, also when the ring wraps around", () => {
  const { writer, reader } = newEnds();
  const waiting: Uint8Array[] = [];
  const turns = { full: 0, read: 0 };
  for (let i = 0; i < 5000; i++) {
    const frame = new Uint8Array(i % 31).fill(i);
    if (write(writer, frame)) {
      waiting.push(frame);
      continue;
    }
    turns.full += 1;
    for (const expected of waiting.splice(0, 1 + (i % 3))) {
      expect(reader.read()).toEqual(expected);
      turns.read += 1;
    }
  }
  expect(turns.full).toBeGreaterThan(500);
  expect(turns.read).toBeGreaterThan(1000);
});

test("a full ring accepts nothing until something is read, and an empty one returns nothing", () => {
  const { writer, reader } = newEnds();
  expect(reader.read()).toBeUndefined();
  while (write(writer, new Uint8Array(8)));
  expect(writer.waitingBytes).toBe(sizeBytes);
  reader.read();
  expect(write(writer, new Uint8Array(8))).toBe(true);
  expect(write(writer, new Uint8Array(sizeBytes))).toBe(false);
});

test("an empty ring starts near its beginning again, so that a large one uses little memory", () => {
  const ring = newRing(1024 * 1024);
  const writer = new RingWriter(ring);
  const reader = new RingReader(ring);
  for (let i = 0; i < 1000; i++) {
    const frame = new Uint8Array(3000 + i).fill(i);
    expect(write(writer, frame)).toBe(true);
    expect(reader.read()).toEqual(frame);
  }
  expect(new Uint8Array(ring).subarray(64 * 1024).some((byte) => byte !== 0)).toBe(false);
});

test("a frame written in parts is read as one", () => {
  const ring = newRing(64 * 1024);
  const parts = [Uint8Array.of(1, 2, 3), new Uint8Array(10_000).fill(4), Uint8Array.of(5)];
  expect(new RingWriter(ring).write(parts, 10_004)).toBe(true);
  expect(new RingReader(ring).read()).toEqual(Uint8Array.from(parts.flatMap((part) => [...part])));
});

test("a frame brings its mark", () => {
  const { writer, reader } = newEnds();
  for (const mark of [0, 3, 0]) {
    expect(writer.write([Uint8Array.of(1)], 1, mark)).toBe(true);
    expect(reader.read()).toEqual(Uint8Array.of(1));
    expect(reader.mark).toBe(mark);
  }
});

test("a new thread continues at the position of the previous one", () => {
  const { ring, writer, reader } = newEnds();
  write(writer, Uint8Array.of(1));
  reader.read();
  write(new RingWriter(ring), Uint8Array.of(2));
  expect(new RingReader(ring).read()).toEqual(Uint8Array.of(2));
});

test("a waiting thread is woken by the bell, and can be terminated", async () => {
  const bell = new Bell();
  const worker = new Worker(
    `const { parentPort, workerData } = require("node:worker_threads");
     import(workerData.module).then(({ Bell }) => {
       const bell = new Bell(workerData.memory);
       for (let woken = 0; ; woken++) {
         bell.wait(Infinity, () => false);
         parentPort.postMessage(woken);
       }
     });`,
    { eval: true, workerData: { memory: bell.memory, module: new URL("../src/bell.ts", import.meta.url).href } },
  );
  const state = new Int32Array(bell.memory);
  for (const expected of [0, 1, 2]) {
    const said = once(worker, "message");
    while (Atomics.load(state, 0) === 0) await setImmediate();
    expect(bell.ring()).toBe(false);
    expect(await said).toEqual([expected]);
  }
  await worker.terminate();
});

test("a resting thread sleeps through frames that may wait, until a path has 16 KiB of them", async () => {
  const bell = new Bell();
  const state = new Int32Array(bell.memory);
  const one = new MessagePortTransport();
  const two = new MessagePortTransport({ bell: bell.memory });
  const [here, there] = newPath();
  one.connect(2, here);
  two.connect(1, there);
  let arrived = 0;
  two.receive(() => (arrived += 1));
  one.receive(() => undefined);
  // Each has to learn which bell is the other's.
  while (one.send(2, Uint8Array.of(1)) && arrived === 0) await setImmediate();
  await setImmediate();
  while (two.rest(0));
  /** Sends a frame that may wait to the other thread in this state. Returns whether that wakes the thread. */
  const wakes = (asleep: number): boolean => {
    Atomics.store(state, 0, asleep);
    one.sendParts(2, [new Uint8Array(1000)], true);
    return Atomics.load(state, 0) === 0;
  };
  const waiting = 2;
  const resting = 3;
  expect([wakes(resting), wakes(waiting), wakes(resting)]).toEqual([false, true, false]);
  const frames = Array.from({ length: 20 }, () => wakes(resting));
  expect(frames.indexOf(true)).toBeGreaterThan(10);
  while (two.rest(0));
  expect(wakes(resting)).toBe(false);
  // Any other frame wakes it, and it finds both.
  one.send(2, Uint8Array.of(1));
  expect(Atomics.load(state, 0)).toBe(0);
  arrived = 0;
  while (two.rest(0));
  expect(arrived).toBe(2);
  one.close();
  two.close();
});

test("a busy thread that is called to its event loop goes there before it waits", async () => {
  const bell = new Bell();
  const isCalled = () => new Int32Array(bell.memory)[1] === 1;
  const one = new MessagePortTransport();
  const two = new MessagePortTransport({ bell: bell.memory });
  const [here, there] = newPath({ by: "port" });
  one.connect(2, here);
  two.connect(1, there);
  const arrived: Uint8Array[] = [];
  two.receive((frame) => arrived.push(frame));
  one.receive(() => undefined);
  // Each has to learn which bell is the other's.
  while (one.send(2, Uint8Array.of(1)) && arrived.length === 0) await setImmediate();
  await setImmediate();
  arrived.length = 0;
  expect(two.rest(1)).toBe(false);
  one.send(2, Uint8Array.of(2));
  // Before the wait, which would last for ever without it.
  expect(isCalled()).toBe(true);
  expect(two.rest(Infinity)).toBe(false);
  expect(isCalled()).toBe(false);
  while (arrived.length === 0) await setImmediate();
  one.close();
  two.close();
});
