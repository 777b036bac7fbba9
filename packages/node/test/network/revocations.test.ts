import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { Revocations } from "../../src/network/revocations.ts";

test("a node does not start without its revoked keys while its disk fails", () => {
  const read = vi.spyOn(fs, "readFileSync").mockImplementationOnce(() => {
    throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    read.mockRestore();
    syncBuiltinESMExports();
  });
  expect(() => new Revocations({ folder: "data", notice: vi.fn() } as never).load()).toThrow("EIO");
});
