import { expect, test } from "vitest";
import { changeBuffers, LogBuffers } from "../src/kept-buffers.ts";

test("the numbers of buffers begin again after 2^32, and skip those that are in use", () => {
  const buffers = new Map([0, 2 ** 32 - 1].map((number) => [number, new SharedArrayBuffer(8)]));
  const log = new LogBuffers(buffers, (change) => changeBuffers(buffers, change));
  const parts = [Uint8Array.of(1, 2), new Uint8Array(new SharedArrayBuffer(2048)).fill(7)];
  const record = log.refer(parts);
  expect(record?.numbers).toEqual([1]);
  expect(Buffer.concat(log.restore(Buffer.concat(record?.parts ?? [])).parts)).toEqual(Buffer.concat(parts));
});
