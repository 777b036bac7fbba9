/**
 * Installs the build tools before `npm pack` in a fresh clone. This file is JavaScript, because the Node that runs
 * TypeScript is one of these tools.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";

if (!existsSync(new URL("../node_modules/.package-lock.json", import.meta.url))) {
  // npm passes its own flags on to scripts, so those that would prevent the installation are turned off. The output goes
  // to stderr, because programs read the name of the package file from stdout.
  const { status } = spawnSync("npm ci --include=dev --no-dry-run", { shell: true, stdio: ["ignore", 2, 2] });
  process.exitCode = status ?? 1;
}
