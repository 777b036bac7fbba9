import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { checkHistory, keyValueModel, readHistory } from "@synod/linearizability";
import { expect, onTestFinished, test } from "vitest";
import { NodeProcess } from "../src/torture/node-process.ts";
import type { TortureReport } from "../src/torture/report.ts";
import { newFolder, program, run } from "../../../apps/synod/test/program.ts";

test("real processes that are killed, paused and cut off lose nothing, and serve again", async () => {
  const folder = newFolder();
  const faults = ["--faults", "kill,pause,cut", "--loopback"];
  const words = ["torture", "--minutes", "0.05", "--seed", "7", ...faults, "--data", folder, "--json"];
  const { code, stdout, stderr } = await run(words);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  const report: unknown = JSON.parse(stdout);
  const struck = { kill: 1, pause: 1, cut: 1 };
  expect(report).toMatchObject({ violations: [], undecidedKeys: [], faults: struck, impossible: {}, rounds: 1 });
  expect(report).toMatchObject({ unused: [] });
  const history = readHistory(readFileSync(join(folder, "history.jsonl"), "utf8"));
  expect(checkHistory(history, keyValueModel)).toMatchObject({ outcome: "linearizable" });
  const again = await run(words);
  expect(again).toMatchObject({ code: 1, stderr: expect.stringContaining("has the files of an earlier run") });
});

test("the answers that etcd's clients get during such faults are those of the model", async () => {
  const words = [
    "torture",
    "--etcd",
    "--minutes",
    "0.05",
    "--seed",
    "7",
    "--faults",
    "kill,pause,cut",
    "--loopback",
    "--json",
  ];
  const { code, stdout, stderr } = await run(words);
  const report: TortureReport = JSON.parse(stdout);
  expect({ code, stderr, violations: report.violations }).toEqual({ code: 0, stderr: "", violations: [] });
  expect(report).toMatchObject({ faults: { kill: 1, pause: 1, cut: 1 }, etcd: { undecided: 0 } });
  expect(Object.keys(report.etcd?.answered ?? {})).toEqual(
    expect.arrayContaining(["range", "put", "transaction", "grant"]),
  );
  expect(report.etcd?.revisions).toBeGreaterThan(0);
});

test("a peer that is killed and wiped replaces its node without any command", async () => {
  const words = ["torture", "--peers", "--minutes", "0.01", "--seed", "2", "--faults", "wipe", "--loopback", "--json"];
  const { code, stdout, stderr } = await run(words);
  const { violations, faults }: TortureReport = JSON.parse(stdout);
  expect({ code, stderr, violations, faults }).toEqual({ code: 0, stderr: "", violations: [], faults: { wipe: 1 } });
});

test("tables lose nothing when a node is killed in a commit, and its file of rows is deleted", async () => {
  const faults = ["--faults", "kill-in-commit,lose-rows", "--loopback"];
  const { code, stdout, stderr } = await run([
    "torture",
    "--tables",
    "5",
    "--minutes",
    "0.01",
    "--seed",
    "32",
    ...faults,
    "--json",
  ]);
  const report: TortureReport = JSON.parse(stdout);
  expect({ code, stderr, violations: report.violations }).toEqual({ code: 0, stderr: "", violations: [] });
  expect(report).toMatchObject({ faults: { "kill-in-commit": 1, "lose-rows": 1 }, tables: { audits: 3 } });
  expect(report.tables?.transfers).toBeGreaterThan(0);
});

test("a run without any possible fault says why", async () => {
  const { code, stdout, stderr } = await run(["torture", "--faults", "wipe", "--loopback"]);
  expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
  expect(stderr).toContain("cannot inject wipe (only a run with --peers has this fault); name other faults");
});

test("Ctrl-C, which also ends the nodes, ends a run with a report and without a violation", async () => {
  const folder = newFolder();
  const words = ["torture", "--peers", "--seed", "3", "--faults", "wipe", "--loopback", "--data", folder, "--json"];
  // A terminal sends the signal to the whole process group.
  const child = spawn(process.execPath, [...program(), ...words], {
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = Promise.all([text(child.stdout), once(child, "exit")]);
  await expect.poll(() => existsSync(join(folder, "faults.txt")), { interval: 1, timeout: 60_000 }).toBe(true);
  process.kill(-Number(child.pid), "SIGINT");
  const [report, [code]] = await ended;
  expect({ code, report: JSON.parse(report) }).toMatchObject({
    code: 130,
    report: { interrupted: true, violations: [] },
  });
});

test("a run that ends does not wait for a node that cannot take part, and starts no further one", async () => {
  const ends: string[] = [];
  const nodeOf = (...command: string[]) =>
    new NodeProcess({ command, log: join(newFolder(), "log.txt"), onEnded: (how) => ends.push(how) });
  const silent = nodeOf(process.execPath, "-e", "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0)");
  onTestFinished(() => silent.end("SIGKILL"));
  const stop = new AbortController();
  const started = silent.start(stop.signal);
  stop.abort();
  await started;
  const missing = nodeOf("no-such-program");
  await missing.start(stop.signal);
  await missing.start(new AbortController().signal);
  expect(ends).toEqual([expect.stringMatching(/^does not start/)]);
});
