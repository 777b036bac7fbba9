import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

/** Two of three renames fail. The library keeps the functions of `fs` when it is loaded, so this needs a process of its own. */
const program = `
  import fs from "node:fs";
  const { rename, renameSync } = fs;
  let calls = 0;
  const isScanned = () => ++calls % 3 > 0;
  const refusal = () => Object.assign(new Error("in use"), { code: ["EPERM", "EBUSY", "EACCES"][calls % 3] });
  fs.rename = (from, to, done) => (isScanned() ? done(refusal()) : rename(from, to, done));
  fs.renameSync = (from, to) => {
    if (isScanned()) throw refusal();
    renameSync(from, to);
  };
  const storage = await import("${new URL("../src/internal.ts", import.meta.url).href}");
  Object.defineProperty(process, "platform", { value: "win32" });
  storage.writeWholeFile("first", "text");
  storage.nodeFiles().rename("first", "second");
  await storage.rename("second", "third");
`;

test("on Windows, a rename that fails for a moment is repeated", () => {
  const cwd = mkdtempSync(join(tmpdir(), "synod-rename-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync(process.execPath, ["--conditions=@synod/source", "--input-type=module", "--eval", program], { cwd });
  expect(readdirSync(cwd)).toEqual(["third"]);
});
