import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { chunkOf, StreamReader } from "../src/network/stream.ts";

test.for([4096, 5004, 16_384])("chunks of %i bytes are freed, unless a frame refers to them", (chunkBytes) => {
  // With chunks of 5,004 bytes, the second frame is exactly one of them.
  const sent = [4996, 5004, 10, 100_000, 4096, 0, 50_000, 20].map((length) => randomBytes(length));
  const all = Buffer.concat(sent.map((frame) => chunkOf(frame)));
  const frames: Uint8Array[] = [];
  const reader = new StreamReader({ frame: (bytes) => frames.push(bytes), text() {}, taken() {} }, all.length);
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < all.length; at += chunkBytes) chunks.push(new Uint8Array(all.subarray(at, at + chunkBytes)));
  for (const chunk of chunks) reader.read(chunk);
  expect(frames.map((frame, index) => sent[index]?.equals(frame))).toEqual(sent.map(() => true));
  expect(chunks.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(all.length / 2);
});
