/**
 * Tests that `synod bench` runs and reports with every kind of protocol. No test depends on the measured speed.
 */
import { protocols } from "@synod/actors";
import * as Effect from "effect/Effect";
import { describe, expect, test, vi } from "vitest";
import type { BenchReport } from "../src/bench/bench.ts";
import { measure } from "../src/bench/goals/measure-goals.ts";
import { Meter } from "../src/bench/measure.ts";
import { linesOf, run, type Ended } from "../../../apps/synod/test/program.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";

/** One protocol for each kind of service. */
const loaded = await Promise.all(Array.from(protocols.values(), (load) => load()));
const oneOfEach = [...new Map(loaded.map(({ service, name }) => [service, name])).values()];

/** Even `--seconds 1` keeps all cores busy for three seconds. Here each round ends when it has as many answers as clients. */
async function runBriefly(words: readonly string[]): Promise<Ended> {
  const { round } = Meter.prototype;
  using _ = vi.spyOn(Meter.prototype, "round").mockImplementation(function (this: Meter, seconds, connectWith) {
    return round.call(this, seconds / 25, connectWith);
  });
  return await runHere(words);
}

describe("bench", () => {
  test.each(oneOfEach)("%s with the default number of clients", async (protocol) => {
    const { code, stdout, stderr } = await runBriefly(["bench", "--protocol", protocol, "--seconds", "1", "--json"]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    const report = JSON.parse(stdout) as BenchReport;
    expect(report).toMatchObject({ protocol, durable: true });
    expect(report.messagesPerCommand).toBeGreaterThan(0);
    expect(report.syncsPerSecond).toBeGreaterThan(0);
  });

  test.each([
    { operation: "get", ignored: [], notices: [] },
    { operation: "workflow", ignored: ["--keys", "9"], notices: ["--keys has no effect with --operation workflow"] },
    { operation: "table", ignored: ["--keys", "9"], notices: [] },
    {
      operation: "command",
      ignored: ["--payload", "100000", "--keys", "9", "--kills", "1"],
      notices: ["--payload has no effect with --operation command", "--kills has no effect without --networked"],
    },
  ])(
    "--operation $operation is measured, and names flags without an effect",
    async ({ operation, ignored, notices }) => {
      const asked = ["bench", "--operation", operation, "--clients", "8", ...ignored];
      // The machine of `command` has a bundle of its own in the built program.
      const start = operation === "command" || operation === "table" ? run : runBriefly;
      const { code, stdout, stderr } = await start([...asked, "--seconds", "1", "--volatile", "--json"]);
      expect([code, linesOf(stderr)]).toEqual([0, notices]);
      expect(JSON.parse(stdout)).toMatchObject({
        operation,
        clients: 8,
        payloadBytes: 16,
        operations: expect.toSatisfy((count) => count > 0),
      });
    },
  );

  test("plain messages with a certain number of senders", async () => {
    const words = [
      "bench",
      "--protocol",
      "derecho",
      "--operation",
      "send",
      "--senders",
      "2",
      "--seconds",
      "1",
      "--volatile",
    ];
    const { code, stdout } = await run([...words, "--json"]);
    expect(code).toBe(0);
    const isSome = expect.toSatisfy((count) => count > 0);
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({ nodes: 3, senders: 2, clients: 2, operations: isSome, ratioToFloor: isSome });
    expect(report).toMatchObject({ opsPerSecond: report.messagesPerSecond, messagesPerCommand: isSome });
    const refused = await runHere([...words, "--nodes", "1"]);
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("--senders 2: there are only 1 members"),
    });
  });

  test("an operation of the store is refused if the protocol has no store", async () => {
    const { code, stderr } = await runHere(["bench", "--protocol", "commit", "--operation", "get"]);
    expect(code).toBe(1);
    expect(stderr).toContain("commit has no key-value store");
  });

  test("--commands reports the protocol, each tenth of the run, and the restart", async () => {
    const { code, stdout } = await run(["bench", "--protocol", "cheap", "--commands", "2000"]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/ 200 clients/);
    expect(stdout).toMatch(/^cheap, 3 nodes/);
    expect(stdout).toMatch(/2000 commands\n/);
    expect(stdout).toMatch(/a restart answers after \d+ ms\n$/);
  });

  test.each([
    ["low load", ["firstPercent", "idleMegabytes", "idlePercent", "laterPercent"]],
    ["1 client", ["firstToLater"]],
  ] as const)("--goals measures %s in a process of its own", async (name, wanted) => {
    const figures = await Effect.runPromise(measure({ name, placement: "cluster", data: undefined, seconds: 1 }));
    expect(Object.keys(figures).sort()).toEqual(wanted);
    expect(Object.values(figures).every((measured) => measured > 0)).toBe(true);
  });
});
