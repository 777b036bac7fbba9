import { expect, test } from "vitest";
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
