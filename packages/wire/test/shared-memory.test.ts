import { expect, test } from "vitest";
import { PieceWriter, SharedSlab } from "../src/shared-memory.ts";

test("shared bytes are in growable buffers, whose pages the system gets back", () => {
  const bytes = new Uint8Array(100_000).fill(7);
  const writer = new PieceWriter();
  writer.raw(bytes);
  for (const shared of [writer.view(), new SharedSlab().join([bytes], bytes.length)]) {
    expect(shared.buffer).toHaveProperty("growable", true);
    expect(Buffer.compare(shared, bytes)).toBe(0);
  }
});
