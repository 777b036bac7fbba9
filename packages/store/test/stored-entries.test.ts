import { expect, test } from "vitest";
import { StoredEntries } from "../src/memory/stored-entries.ts";
import { newStamp } from "../src/memory/versions.ts";

test("a new entry takes nothing from the earlier contents of its memory", () => {
  const entries = new StoredEntries();
  entries.chunks[0]?.bytes.fill(0xff);
  const bytes = Uint8Array.of(1, 2, 3);
  const entry = entries.add(bytes, 0, 1, bytes, 1, 3);
  const stamp = newStamp();
  entries.versions.readStamp(entries.place(entry), stamp);
  expect([entries.key(entry), entries.value(entry), stamp]).toEqual([
    Uint8Array.of(1),
    Uint8Array.of(2, 3),
    newStamp(),
  ]);
});
