import { HandleFiles } from "@synod/storage";
import { expect, test, vi } from "vitest";
import { MemoryHandle } from "./memory-handle.ts";

function handleWith(path: string): MemoryHandle {
  const handle = new MemoryHandle();
  const files = new HandleFiles([handle]);
  files.open(path, "create");
  files.syncFolder();
  return handle;
}

test("a file is found although its handle reads only a few bytes at a time", () => {
  const handle = handleWith("data/log");
  const read = handle.read.bind(handle);
  vi.spyOn(handle, "read").mockImplementation((into, options) => read(into.subarray(0, 7), options));
  expect(new HandleFiles([handle]).list("data")).toEqual(["log"]);
});

test("a handle whose name cannot be read does not count as free", () => {
  const handle = handleWith("data/log");
  vi.spyOn(handle, "read").mockReturnValue(0);
  expect(() => new HandleFiles([handle])).toThrow(expect.objectContaining({ reason: "io" }));
});

test("a name that an earlier worker has written is durable after syncFolder", () => {
  const handle = handleWith("data/a.new");
  new HandleFiles([handle]).rename("data/a.new", "data/a");
  new HandleFiles([handle]).syncFolder();
  handle.crash();
  expect(new HandleFiles([handle]).list("data")).toEqual(["a"]);
});
