import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { Revocations } from "../src/network/revocations.ts";
import { mayPass } from "../src/passing-failures.ts";

test.each([
  ["ETIMEDOUT: connection timed out, open '/data/starts.json'", true],
  [", Unknown error: Input/output error '/data/former'", true],
  [", Unknown error: No space left on device '/data/recovery.ready'", true],
  ["/data/node-4: cannot lock it: unable to open database file", true],
  ["Worker initialization failure: EMFILE", true],
  ["connect ETIMEDOUT 127.0.0.1:4101", false],
  ["ENOENT: no such file or directory, open '/emfile/machine.js'", false],
])("whether %j may pass: %s", (message, expected) => {
  expect(mayPass(message)).toBe(expected);
});

test("a node does not start without its revoked keys while its disk fails", () => {
  const read = vi.spyOn(fs, "readFileSync").mockImplementationOnce(() => {
    throw new Error("EIO: i/o error, read");
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    read.mockRestore();
    syncBuiltinESMExports();
  });
  expect(() => new Revocations({ folder: "data", notify: vi.fn() } as never).load()).toThrow("EIO");
});
