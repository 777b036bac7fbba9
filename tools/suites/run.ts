/**
 * Runs test suites that others wrote against the built command `synod`: `npm run test:suites`. Each suite is a folder
 * of Go tests beside this file. docs/testing.md describes them.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../workspace.ts";
import { buildEtcd, buildTests, runTests, type Case } from "./go.ts";

const suites = ["kubernetes", "robustness", "h2spec"];
const usage = `usage: npm run test:suites -- [${suites.join("] [")}] [--control] [--build]
  --control  test etcd instead of Synod
  --build    only download and compile the suites`;
const needs = "The suites need Go 1.26 or newer on the PATH (https://go.dev/dl), and access to Go's module proxy.";

const { values: flags, positionals } = parseArgs({ strict: false });
const unknown = [
  ...positionals.filter((name) => !suites.includes(name)),
  ...Object.keys(flags).flatMap((flag) => (["control", "build"].includes(flag) ? [] : `--${flag}`)),
];
if (unknown.length > 0) fail(`unknown: ${unknown.join(" ")}\n${usage}`);
const chosen = suites.filter((name) => positionals.length === 0 || positionals.includes(name));

showProgress("compiling the suites, which takes some minutes the first time");
mustBuild(buildTests(chosen));
if (flags["build"] === undefined) await runSuites(flags["control"] !== undefined);
showProgress("");

async function runSuites(isControl: boolean): Promise<void> {
  // Unlike a signal, `process.exit` lets `runTests` end the servers.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => fail(`stopped by ${signal}`));
  const folder = mkdtempSync(join(tmpdir(), "synod-suites-"));
  const etcd = join(folder, "etcd");
  if (isControl) mustBuild(buildEtcd(etcd));
  const server = isControl ? { SUITES_ETCD: etcd } : { SUITES_SYNOD: join(root, "apps/synod/bin/synod.js") };

  const began = performance.now();
  // The suites wait for their servers much of the time, so they run side by side.
  const results = chosen.map(async (suite) => {
    const cases = await runTests(suite, { ...server, TMPDIR: folder }, (test) => showProgress(`${suite}: ${test}`));
    showProgress("");
    cases.forEach(printCase);
    const failed = cases.filter(({ passed }) => !passed).length;
    if (failed > 0) process.exitCode = 1;
    return [suite, cases.length - failed, failed, Math.round((performance.now() - began) / 1000)].map(String);
  });
  const rows = [[isControl ? "etcd" : "Synod", "passed", "failed", "seconds"], ...(await Promise.all(results))];
  console.log();
  for (const [name = "", ...figures] of rows)
    console.log(name.padEnd(12) + figures.map((each) => each.padStart(9)).join(""));
  if (process.exitCode === 1) console.log(`\nThe logs and data of the failed cases are in ${folder}`);
  else rmSync(folder, { recursive: true });
}

/** Prints the output of a failed case, and what a passed case says that it has checked. */
function printCase({ name, passed, output }: Case): void {
  const checked = /checked: (.*)/.exec(output)?.[1];
  if (!passed) console.log(`failed: ${name}\n${output}`);
  else if (checked !== undefined) console.log(`${name}: ${checked}`);
}

function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text.slice(0, process.stderr.columns - 1)}`);
}

function mustBuild(failure: string | undefined): void {
  if (failure !== undefined) fail(`${failure}\n\n${needs}`);
}

function fail(message: string): never {
  showProgress("");
  console.error(message);
  process.exit(1);
}
