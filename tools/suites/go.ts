/**
 * Runs Go in this folder, and reads the results of its tests.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

const folder = import.meta.dirname;
// Without cgo, no C compiler is needed.
const environment = { ...process.env, CGO_ENABLED: "0" };
// Compiling more than a thousand packages takes longer than the tests, so the compiler does not optimise.
const buildFlags = ["-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"];
const testFlags = [...buildFlags, "-vet=off", "-count=1", "-timeout=30m"];

/** A subtest such as `TestLists/ListPaging`, with all its own subtests. A failure outside all subtests counts as a case, too. */
export interface Case {
  readonly name: string;
  readonly passed: boolean;
  readonly output: string;
}

/** A line of `go test -json`. */
interface TestEvent {
  readonly Action: string;
  readonly Test?: string;
  readonly Output?: string;
}

/** Runs Go to its end. Returns why it failed, if it did. */
function go(...words: readonly string[]): string | undefined {
  // The compiler takes a seventh less time if it collects garbage less often.
  const env = { GOGC: "400", ...environment };
  const { error, status, stdout, stderr } = spawnSync("go", words, { cwd: folder, env, encoding: "utf8" });
  if (error !== undefined) return error.message;
  return status === 0 ? undefined : (stdout + stderr).trim();
}

/** Downloads and compiles the tests in these folders. Returns why that failed, if it did. */
export const buildTests = (names: readonly string[]): string | undefined =>
  go("test", ...testFlags, "-run=^$", ...names.map((name) => `./${name}`));

/** Downloads and compiles etcd into the file. Returns why that failed, if it did. */
export const buildEtcd = (file: string): string | undefined =>
  go("build", ...buildFlags, "-o", file, "go.etcd.io/etcd/server/v3");

/** Runs the tests in one folder. Tests that crash or are aborted give a failed case, too. */
export async function runTests(
  name: string,
  variables: Readonly<Record<string, string>>,
  onStart: (test: string) => void,
): Promise<readonly Case[]> {
  // The tests get a process group of their own, so that no server outlives them, not even a stopped one.
  const tests = spawn("go", ["test", ...testFlags, "-json", `./${name}`], {
    cwd: folder,
    env: { ...environment, ...variables },
    stdio: ["ignore", "pipe", "inherit"],
    detached: true,
  });
  const closed = once(tests, "close");
  const endGroup = (): void => {
    try {
      if (tests.pid !== undefined) process.kill(-tests.pid, "SIGKILL");
    } catch (failure) {
      // The group is already empty if the tests have ended normally.
      if ((failure as NodeJS.ErrnoException).code !== "ESRCH") throw failure;
    }
  };
  tests.once("exit", endGroup);
  process.once("exit", endGroup);

  const cases: Case[] = [];
  /** The output of each test that has not ended. The folder's name stands for all tests together. */
  const running = new Map<string, string>();
  for await (const line of createInterface(tests.stdout)) {
    const { Action: action, Test: full = name, Output: text = "" } = JSON.parse(line) as TestEvent;
    const test = full.split("/", 2).join("/");
    const output = (running.get(test) ?? "") + text;
    running.set(test, output);
    if (action === "run") onStart(test);
    if (test !== full || !["pass", "fail", "skip"].includes(action)) continue;
    running.delete(test);
    const passed = action === "pass";
    const isCounted = test.includes("/") || (!passed && cases.every((each) => each.passed));
    if (isCounted) cases.push({ name: test, passed, output });
  }
  await closed;
  process.off("exit", endGroup);
  return [...cases, ...[...running].map(([test, output]) => ({ name: test, passed: false, output }))];
}
