import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import type { Reference } from "@synod/wire";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";

const peer = 2;

/** A transport, and the frames that have arrived at it. */
function newEnd(pathBytes?: number) {
  const transport = new MessagePortTransport(pathBytes === undefined ? {} : { pathBytes });
  const arrived: Uint8Array[] = [];
  transport.receive((frame) => arrived.push(frame));
  return { transport, arrived };
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await setImmediate();
}

test("a message that is not a frame is refused and counted, and disturbs nothing", async () => {
  const { transport, arrived } = newEnd();
  const [here, there] = newPath();
  transport.connect(peer, here);
  const strange: readonly unknown[] = ["text", 7, null, undefined, {}, [1, 2], new ArrayBuffer(8), new Uint16Array(4)];
  for (const value of strange) there.port.postMessage(value);
  there.port.postMessage(Uint8Array.of(1));
  await until(() => arrived.length === 1);
  expect(transport.counters).toMatchObject({ refusedFrames: strange.length, receivedFrames: 1, receivedBytes: 1 });
  transport.close();
});

test("a message that cannot be read is refused", async () => {
  const { transport } = newEnd();
  const [here, there] = newPath();
  transport.connect(peer, here);
  there.port.emit("messageerror", new Error("could not be deserialised"));
  expect(transport.counters.refusedFrames).toBe(0);
  here.port.emit("messageerror", new Error("could not be deserialised"));
  expect(transport.counters.refusedFrames).toBe(1);
  transport.close();
});

test("a large frame is transferred, not copied", () => {
  const { transport } = newEnd();
  const [here] = newPath({ by: "port" });
  transport.connect(peer, here);
  const large = new Uint8Array(100_000);
  transport.send(peer, large);
  expect(large.buffer.detached).toBe(true);
  expect(transport.counters.sentBytes).toBe(100_000);
  transport.close();
});

test.each(["memory", "port"] as const)("a frame in parts is copied before the call returns: by %s", async (by) => {
  const { transport } = newEnd();
  const other = newEnd();
  const [here, there] = newPath({ by });
  transport.connect(peer, here);
  other.transport.connect(1, there);
  const parts = [Uint8Array.of(1, 2), new Uint8Array(50_000).fill(3)];
  expect(transport.sendParts(peer, parts)).toBe(true);
  for (const part of parts) part.fill(9);
  await until(() => other.arrived.length === 1);
  expect(other.arrived[0]).toEqual(new Uint8Array(50_002).fill(3).fill(1, 0, 1).fill(2, 1, 2));
  expect(transport.counters.sentBytes).toBe(50_002);
  transport.close();
  other.transport.close();
});

test("a frame whose parts are all in shared memory arrives with all of them", () => {
  const { transport } = newEnd();
  const other = new MessagePortTransport();
  const [here, there] = newPath();
  transport.connect(peer, here);
  other.connect(1, there);
  const arrived: number[] = [];
  other.receive((frame, _from, references = []) =>
    arrived.push(frame.length, ...references.map(({ bytes }) => bytes.length)),
  );
  transport.sendParts(
    peer,
    [2000, 3000].map((size) => new Uint8Array(new SharedArrayBuffer(size))),
  );
  while (other.rest(0));
  expect(arrived).toEqual([0, 2000, 3000]);
  transport.close();
  other.close();
});

test("long parts in memory that threads share are not copied, however many buffers they lie in", async () => {
  const { transport } = newEnd();
  const other = new MessagePortTransport();
  const [here, there] = newPath();
  transport.connect(peer, here);
  other.connect(1, there);
  const arrived: { readonly frame: Uint8Array; readonly references: readonly Reference[] }[] = [];
  other.receive((frame, _from, references = []) => arrived.push({ frame, references }));
  const buffers = Array.from({ length: 6 }, () => new SharedArrayBuffer(10_000));
  // Each buffer comes twice, and others in between, so that the receiver has forgotten it by then.
  for (const [index, buffer] of [...buffers, ...buffers].entries()) {
    const parts = [
      Uint8Array.of(1, 2),
      new Uint8Array(buffer, 8, 5000),
      Uint8Array.of(3),
      new Uint8Array(buffer, 8, 2000),
    ];
    expect(transport.sendParts(peer, parts)).toBe(true);
    while (other.rest(0));
    expect(arrived).toHaveLength(index + 1);
    const { frame, references } = arrived[index] ?? { frame: undefined, references: [] };
    expect(frame).toEqual(Uint8Array.of(1, 2, 3));
    expect(references.map(({ at, bytes }) => [at, bytes.length])).toEqual([
      [2, 5000],
      [3, 2000],
    ]);
    // Both ends use the same memory, so data written at one end is visible at the other.
    new Uint8Array(buffer).fill(index + 1);
    for (const { bytes } of references) expect(new Set(bytes)).toEqual(new Set([index + 1]));
  }
  expect(other.counters).toMatchObject({ receivedBytes: transport.counters.sentBytes, refusedFrames: 0 });
  transport.close();
  other.close();
});

/** Small frames go through the ring. From 32 KiB on they go through memory that both ends see. */
const sizes = [10, 100_000, 20, 30, 200_000, 32 * 1024, 40, 1000];

test.each(["waits for frames", "serves its event loop"])(
  "large and small frames keep their order: the receiver %s",
  async (how) => {
    const { transport } = newEnd();
    const other = newEnd();
    const [here, there] = newPath();
    transport.connect(peer, here);
    other.transport.connect(1, there);
    for (let round = 1; round <= 20; round++) {
      for (const [index, size] of sizes.entries()) {
        const frame = new Uint8Array(size).fill(index);
        const isSent = index % 2 === 0 ? transport.send(peer, frame) : transport.sendParts(peer, [frame]);
        expect(isSent).toBe(true);
      }
      if (how === "waits for frames") while (other.transport.rest(0));
      else await until(() => other.arrived.length === round * sizes.length);
      const last = other.arrived.slice(-sizes.length);
      expect(last.map(({ length }) => length)).toEqual(sizes);
      expect(last.map((frame) => frame.at(-1))).toEqual([...sizes.keys()]);
    }
    expect(other.transport.counters).toMatchObject({ receivedFrames: 20 * sizes.length, refusedFrames: 0 });
    transport.close();
    other.transport.close();
  },
);

test("large frames that are not taken yet count towards the limit of the path", () => {
  const { transport } = newEnd(250_000);
  const other = newEnd();
  const [here, there] = newPath();
  transport.connect(peer, here);
  other.transport.connect(1, there);
  const send = (): boolean => transport.send(peer, new Uint8Array(100_000));
  expect([send(), send(), send()]).toEqual([true, true, false]);
  while (other.transport.rest(0));
  expect(send()).toBe(true);
  transport.close();
  other.transport.close();
});

test("a new path replaces the old one, and its other end notices", async () => {
  const one = newEnd();
  const old = newEnd();
  const renewed = newEnd();
  const [oldHere, oldThere] = newPath();
  one.transport.connect(peer, oldHere);
  old.transport.connect(1, oldThere);
  old.transport.send(1, Uint8Array.of(1));
  const [here, there] = newPath();
  one.transport.connect(peer, here);
  renewed.transport.connect(1, there);
  one.transport.send(peer, Uint8Array.of(2));
  renewed.transport.send(1, Uint8Array.of(3));
  await until(() => renewed.arrived.length === 1 && one.arrived.length === 1);
  await until(() => !old.transport.send(1, Uint8Array.of(4)));
  expect(one.arrived).toEqual([Uint8Array.of(3)]);
  expect(old.arrived).toEqual([]);
  // The end of the old path closes it alone.
  expect(one.transport.send(peer, Uint8Array.of(5))).toBe(true);
  one.transport.close();
});

test("a disconnected path drops frames at both ends", async () => {
  const one = newEnd();
  const two = newEnd();
  const [here, there] = newPath();
  one.transport.connect(peer, here);
  two.transport.connect(1, there);
  one.transport.disconnect(peer);
  one.transport.disconnect(peer);
  expect(one.transport.send(peer, Uint8Array.of(1))).toBe(false);
  await until(() => !two.transport.send(1, Uint8Array.of(1)));
  expect(two.transport.counters.droppedFrames).toBe(1);
});

test("a path that is opened after close is closed at once", async () => {
  const one = newEnd();
  const two = newEnd();
  const [here, there] = newPath();
  one.transport.close();
  one.transport.connect(peer, here);
  expect(one.transport.send(peer, Uint8Array.of(1))).toBe(false);
  two.transport.connect(1, there);
  await until(() => !two.transport.send(1, Uint8Array.of(1)));
});

test.each(["port", "memory"] as const)(
  "the counters of a path continue correctly above 2^32 bytes: by %s",
  async (by) => {
    const [here, there] = newPath({ by });
    new Uint32Array(here.flow).fill(2 ** 32 - 150_000);
    const one = newEnd(250_000);
    const two = newEnd();
    one.transport.connect(peer, here);
    two.transport.connect(1, there);
    for (let sent = 0; sent < 10; sent += 2) {
      expect([1, 2, 3].map(() => one.transport.send(peer, new Uint8Array(100_000)))).toEqual([true, true, false]);
      await until(() => two.arrived.length === sent + 2);
    }
    one.transport.close();
  },
);

test("a sleeping thread gets a frame even if the path of the thread that had rung first was closed", async () => {
  const sleeper = newEnd();
  const lost = newEnd();
  const heard = newEnd();
  const [here, there] = newPath();
  const [hereToo, thereToo] = newPath();
  sleeper.transport.connect(1, here);
  sleeper.transport.connect(2, hereToo);
  lost.transport.connect(peer, there);
  heard.transport.connect(peer, thereToo);
  heard.transport.send(peer, Uint8Array.of(1));
  await until(() => sleeper.arrived.length === 1);
  // All have told each other by now which bells they ring.
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  lost.transport.send(peer, Uint8Array.of(2));
  sleeper.transport.disconnect(1);
  heard.transport.send(peer, Uint8Array.of(3));
  await until(() => sleeper.arrived.some(([byte]) => byte === 3));
  for (const { transport } of [sleeper, lost, heard]) transport.close();
});

test("frames that have arrived are not taken while the thread sends", async () => {
  const one = newEnd();
  const two = newEnd();
  const [here, there] = newPath();
  one.transport.connect(peer, here);
  two.transport.connect(peer, there);
  // Both fall asleep, and know which bell they ring.
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  two.transport.send(peer, Uint8Array.of(1));
  one.transport.send(peer, Uint8Array.of(2));
  expect(one.arrived).toEqual([]);
  await until(() => one.arrived.length === 1 && two.arrived.length === 1);
  for (const { transport } of [one, two]) transport.close();
});
