import { expect, onTestFinished, test, vi } from "vitest";
import { program } from "../program.ts";
import { all, Drill, patiently } from "./drill.ts";
import { tillFlags, tillOf } from "./till-client.ts";

const code = tillFlags.join(" ");
const why = "apply of the state machine till/1 failed: Maximum call stack size exceeded";

const outputOfFailed = (drill: Drill, line: string): Promise<string> =>
  drill.run(line).then(
    () => Promise.reject(new Error(`${line} has succeeded`)),
    ({ stdout, stderr }) => stdout + stderr,
  );

test("a cluster that a command has halted continues with the corrected code", { timeout: 600_000 }, async () => {
  const drill = await Drill.of("init", tillFlags);
  drill.flags = ["--backup", "backup"];
  await drill.startAll();
  await using cluster = await drill.connect();
  const till = tillOf(cluster);
  expect(await till.command(1)).toBe(1);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);

  await expect(till.command({ depth: 1e9 }, { deadlineMs: 3000 })).rejects.toThrow();
  for (const index of all) await drill.logged(index, why);
  const diagnosis = await outputOfFailed(drill, "synod doctor --config D/client/synod.yaml");
  expect(diagnosis).toContain("Keep its data");
  expect(diagnosis).not.toContain("replace the node");
  const time = await vi.waitFor(async () => {
    const said = await outputOfFailed(drill, `synod backup verify --backup backup ${code}`);
    expect(said).toContain(why);
    return /--time (\S+)/.exec(said)?.[1];
  }, patiently);

  await drill.stop(all, "SIGTERM");
  await drill.run(`synod backup restore --backup backup --dir D ${code} --time ${time} --dry-run`);
  expect(await outputOfFailed(drill, `synod recover --dir D --from D/node1/data ${code} --dry-run`)).toContain(
    'follow "A command has halted the replicas"',
  );
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("TILL_MAX_DEPTH", "1000");
  await drill.follow("A command has halted the replicas");
  await expect(till.command({ depth: 1e9 })).rejects.toThrow("it is too deep");
  expect(await till.command(2)).toBe(3);
  // The cluster may not have recorded a digest yet.
  await vi.waitFor(() => drill.run(`synod backup verify --backup backup ${code}`), patiently);
});

test("a command that only the nodes have enough stack for is replayed as the message says", async () => {
  const depth = 25_000;
  const drill = await Drill.of("init", tillFlags);
  drill.flags = ["--backup", "backup"];
  await drill.startAll();
  await using cluster = await drill.connect();
  await tillOf(cluster).command(1);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);
  expect(await tillOf(cluster).command({ depth })).toBe(depth);

  const runWithMoreStack = async (words: string): Promise<string> => {
    const said = await vi.waitFor(() => outputOfFailed(drill, `synod ${words} ${code}`), patiently);
    const [, flag, path] = /node (--stack-size=\d+) (\S+) \.\.\./.exec(said) ?? [];
    const options = program().slice(0, -1).join(" ");
    return drill.run(`'${process.execPath}' ${options} ${flag} ${path} ${words} ${code}`);
  };
  await runWithMoreStack("backup restore --backup backup --dir D --dry-run");
  await drill.stop(all);
  await runWithMoreStack("recover --dir D --from D/node1/data --from D/node2/data --dry-run");
});
