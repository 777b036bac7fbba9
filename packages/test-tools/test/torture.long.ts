import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkHistory, keyValueModel, readHistory } from "@synod/linearizability";
import { expect, test } from "vitest";
import type { TortureReport } from "../src/torture/report.ts";
import { newFolder, run } from "../../../apps/synod/test/program.ts";

test("real processes that are killed, paused and cut off lose nothing, and serve again", async () => {
  const folder = newFolder();
  const faults = ["--faults", "kill,pause,cut", "--loopback"];
  const words = ["torture", "--minutes", "0.05", "--seed", "7", ...faults, "--data", folder, "--json"];
  const { code, stdout, stderr } = await run(words);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  const report: unknown = JSON.parse(stdout);
  const struck = { kill: 1, pause: 1, cut: 1 };
  expect(report).toMatchObject({ violations: [], undecidedKeys: [], faults: struck, impossible: {}, rounds: 1 });
  const history = readHistory(readFileSync(join(folder, "history.jsonl"), "utf8"));
  expect(checkHistory(history, keyValueModel)).toMatchObject({ outcome: "linearizable" });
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
