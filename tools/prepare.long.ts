import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

test.each([
  ["exec", "dist", false],
  ["exec", "dist.new", true],
  ["pack", "dist", true],
])("npm %s in a clone with %s builds: %s", (command, folder, builds) => {
  const cwd = mkdtempSync(join(tmpdir(), "synod-prepare-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  cpSync(join(import.meta.dirname, "prepare.js"), join(cwd, "tools/prepare.js"));
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ type: "module", scripts: { assemble: "mkdir built" } }));
  mkdirSync(join(cwd, folder));
  const env = { ...process.env, npm_command: command };
  expect(spawnSync(process.execPath, ["tools/prepare.js"], { cwd, env }).status).toBe(0);
  expect(existsSync(join(cwd, "built"))).toBe(builds);
});
