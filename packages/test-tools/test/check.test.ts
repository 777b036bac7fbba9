/**
 * Tests the output and the exit codes of `synod check` and `synod replay`, and that a replay repeats a check.
 */
import { simulate } from "@synod/simulator";
import * as Effect from "effect/Effect";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { openPool } from "../src/check/pool.ts";
import { checkOn } from "../src/check/check.ts";
import type { CheckReport } from "../src/check/report.ts";
import type { ReplayReport } from "../src/check/replay.ts";
import { printedBy, printedWhenInterrupted } from "./interrupt.ts";
import { poolHere } from "./pool-here.ts";
import { linesOf, newFolder, Program } from "../../../apps/synod/test/program.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";

const parse = <Report>(stdout: string): Report => JSON.parse(stdout) as Report;

describe("check", () => {
  test("prints a summary, and fails if a requested kind of fault never happened", async () => {
    const words = ["check", "--protocol", "basic", "--seeds", "1..2", "--nodes", "1", "--faults", "partition,loss"];
    const { code, stdout, stderr } = await runHere(words);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^basic, seeds 1 to 2: no violation\n/);
    for (const text of [
      "per second and core",
      "times as fast",
      "faults that had an effect",
      "situations that the runs reached",
    ]) {
      expect(stdout).toContain(text);
    }
    expect(stderr).toMatch(/^\(error\) check: --faults: never injected in 2 seeds: .*partition.*\n$/);
  });

  test("runs without faults, and then no fault is missing", async () => {
    const target = { kind: "protocol", name: "basic" } as const;
    const seeds = { target, nodes: undefined, first: 1, last: 2, seconds: undefined };
    const printed = await printedBy(checkOn(poolHere, { ...seeds, faults: ["none"], json: true }));
    expect(parse<CheckReport>(printed)).toMatchObject({ seeds: 2, faults: {}, missing: [], violations: [] });
  });

  test("ends its threads when it is interrupted, and reports the runs until then", async () => {
    const target = { kind: "protocol", name: "basic" } as const;
    const plan = { target, nodes: 3, liars: undefined, faults: undefined, first: 1, last: 1_000_000 };
    const settings = { ...plan, seconds: undefined, json: true };
    const printed = await printedWhenInterrupted((hear) =>
      Effect.flatMap(openPool, (pool) => checkOn(pool, settings, hear)),
    );
    const report = parse<CheckReport>(printed);
    expect(report).toMatchObject({ protocol: "basic", firstSeed: 1, interrupted: true, violations: [] });
    expect(report.seeds).toBeGreaterThan(0);
    expect(report.events).toBeGreaterThan(0);
  });
});

describe("replay", () => {
  test("gives the same run each time, as text and as JSON", async () => {
    const expected = simulate({ seed: 5 });
    const { code, stdout, stderr } = await runHere(["replay", "5"]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toContain(`multi, seed 5: hash ${expected.hash}, ${expected.events} events`);
    expect(stdout).toContain("no violation");
    const again = parse<ReplayReport>((await runHere(["replay", "5", "--json"])).stdout);
    expect(again).toMatchObject({ protocol: "multi", seed: 5, hash: expected.hash, violations: [] });
    expect(again.schedule).toEqual(expected.schedule);
    expect(again).not.toHaveProperty("messages");
  });

  test("can leave out faults and clients", async () => {
    const expected = simulate({ protocol: "basic", seed: 7, only: [], clients: 1 });
    const { stdout } = await runHere([
      "replay",
      "7",
      "--protocol",
      "basic",
      "--only",
      "none",
      "--clients",
      "1",
      "--json",
    ]);
    expect(parse<ReplayReport>(stdout)).toMatchObject({ hash: expected.hash, schedule: [], faults: {} });
  });

  test("prints the messages, and writes the history of the clients", async () => {
    const expected = simulate({ seed: 4, protocol: "basic" });
    const file = join(newFolder(), "history.jsonl");
    const { stdout } = await runHere(["replay", "4", "--protocol", "basic", "--messages", "--history", file]);
    expect(linesOf(stdout)[0]).toMatch(/^0\.\d{6} s {2}\w+ \d+ -> \w+ \d+ {2}[A-Z]\w+ \{/);
    const events = linesOf(readFileSync(file, "utf8")).map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(events).toHaveLength(expected.history.length);
    for (const event of events) {
      expect(Object.keys(event).sort()).toEqual(["f", "key", "process", "time", "type", "value"]);
    }
  });

  test("ends when its output is closed", async () => {
    // This is more than a pipe holds.
    const program = new Program("replay", "1", "--messages");
    await program.line();
    program.closeOutput();
    const { code, stderr } = await program.ended;
    expect({ code, stderr }).toEqual({ code: 141, stderr: "" });
  });

  test("refuses a file that cannot be written, and a fault that the seed does not have", async () => {
    const unwritable = join(newFolder(), "none", "history.jsonl");
    const history = await runHere(["replay", "4", "--protocol", "basic", "--history", unwritable]);
    expect(history).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/^\(error\) replay: --history: .*ENOENT/),
    });
    const only = await runHere(["replay", "4", "--protocol", "basic", "--only", "100000"]);
    expect(only).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/^\(error\) replay: only: this seed has \d+ faults .* 100000\n$/),
    });
  });
});
