import { addressOf } from "@synod/protocol";
import * as basic from "@synod/protocol/basic";
import { expect, test } from "vitest";
import { FrameWriter, newCodec, readFrame, Slab } from "../src/index.ts";

test("copies do not change, however many follow, and long ones have their own buffer", () => {
  const slab = new Slab();
  const source = new Uint8Array(1000);
  const copies = Array.from({ length: 200 }, (_, index) => slab.copy(source.fill(index)));
  for (const [index, copy] of copies.entries()) expect(copy).toEqual(new Uint8Array(1000).fill(index));
  expect(new Set(copies.map(({ buffer }) => buffer)).size).toBeLessThan(5);
  const long = new Uint8Array(100_000).fill(7);
  expect(slab.copy(long)).toEqual(long);
  expect(copies[199]).toEqual(new Uint8Array(1000).fill(199));
});

test("a frame from a slab equals one with its own buffer", () => {
  const codec = newCodec<basic.Message>(basic.layout);
  const from = addressOf("proposer", 1);
  const to = addressOf("acceptor", 2);
  const frames = [new Slab(), undefined].map((slab) => {
    const writer = new FrameWriter(codec, { group: 3, checksum: true, slab });
    return [1, 2].map((ballot) => {
      writer.add(from, to, { kind: "Prepare", ballot });
      return writer.take();
    });
  });
  expect(frames[0]).toEqual(frames[1]);
  const opened: unknown[] = [];
  for (const frame of frames[0] ?? []) {
    readFrame(codec, frame, { requireChecksum: true }, (_from, _to, message) => opened.push(message));
  }
  expect(opened).toEqual([
    { kind: "Prepare", ballot: 1 },
    { kind: "Prepare", ballot: 2 },
  ]);
});
