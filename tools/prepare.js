/**
 * Builds the package when npm installs or packs it. npx does that, too: it links a clone into its cache before it runs `synod` there.
 * This file is JavaScript, because npx may run it before the Node that runs TypeScript is installed.
 */
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, writeSync } from "node:fs";

/** npx hides the output of this script. */
function tellTerminal(text) {
  try {
    const terminal = openSync(process.platform === "win32" ? "\\\\.\\CONOUT$" : "/dev/tty", "r+");
    writeSync(terminal, text);
    closeSync(terminal);
  } catch {
    process.stderr.write(text);
  }
}

const isNpx = process.env.npm_command === "exec";
// `dist` gets its name only when it is complete.
if (!isNpx || !existsSync(new URL("../dist", import.meta.url))) {
  if (isNpx) tellTerminal("Building synod, which takes a minute or two. If that fails, run npm ci.\n");
  process.exitCode = spawnSync("npm run assemble", { shell: true, stdio: "inherit" }).status ?? 1;
}
