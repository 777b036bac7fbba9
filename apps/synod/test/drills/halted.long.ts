import { fileURLToPath } from "node:url";
import { expect, test, vi } from "vitest";
import { program } from "../program.ts";
import { all, Drill, patiently } from "./drill.ts";
import { tree } from "./endless-tree.ts";

const [endless, corrected] = ["endless", "corrected"].map((name) =>
  fileURLToPath(new URL(`${name}-tree.ts`, import.meta.url)),
);
const why = "the command link of the state machine tree failed: Maximum call stack size exceeded";

const outputOfFailed = (drill: Drill, line: string): Promise<string> =>
  drill.run(line).then(
    () => Promise.reject(new Error(`${line} has succeeded`)),
    ({ stdout, stderr }) => stdout + stderr,
  );

test("a cluster that a command has halted continues with the corrected code", { timeout: 600_000 }, async () => {
  const drill = await Drill.of("init");
  drill.flags = ["--backup", "backup", "--machines", `${endless}`];
  await drill.startAll();
  await using cluster = await drill.connect();
  const [store, machine] = [cluster.client(), cluster.clientOf(tree)];
  await store.put("city", "Vienna");
  expect(await machine.link(["branch", "root"])).toBe(1);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);

  await expect(machine.link(["leaf", "leaf"], { deadlineMs: 3000 })).rejects.toThrow();
  for (const index of all) await drill.logged(index, why);
  const diagnosis = await outputOfFailed(drill, "synod doctor --config D/client/synod.yaml");
  expect(diagnosis).toContain("Keep its data");
  expect(diagnosis).not.toContain("replace the node");
  const time = await vi.waitFor(async () => {
    const said = await outputOfFailed(drill, `synod backup verify --backup backup --machines ${endless}`);
    expect(said).toContain(why);
    return /--time (\S+)/.exec(said)?.[1];
  }, patiently);

  await drill.stop(all, "SIGTERM");
  await drill.run(`synod backup restore --backup backup --dir D --machines ${endless} --time ${time} --dry-run`);
  expect(
    await outputOfFailed(drill, `synod recover --dir D --from D/node1/data --machines ${endless} --dry-run`),
  ).toContain('follow "A command has halted the replicas"');
  drill.flags = ["--backup", "backup", "--machines", `${corrected}`];
  await drill.follow("A command has halted the replicas");
  expect(await store.get("city")).toBe("Vienna");
  await expect(machine.link(["leaf", "leaf"])).rejects.toThrow("it would be its own parent");
  expect(await machine.link(["leaf", "branch"])).toBe(2);
  // The cluster may not have recorded a digest yet.
  await vi.waitFor(() => drill.run(`synod backup verify --backup backup --machines ${corrected}`), patiently);
});

test("a command that only the nodes have enough stack for is replayed as the message says", async () => {
  const depth = 25_000;
  const drill = await Drill.of("init");
  drill.flags = ["--backup", "backup", "--machines", `${endless}`];
  await drill.startAll();
  await using cluster = await drill.connect();
  const machine = cluster.clientOf(tree);
  await machine.link(["branch", "root"]);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);
  const patient = { deadlineMs: 60_000 };
  await Promise.all(Array.from({ length: depth }, (_, at) => machine.link([`${at}`, `${at + 1}`], patient)));
  expect(await machine.link(["leaf", "0"])).toBe(depth + 1);

  const runWithMoreStack = async (words: string): Promise<string> => {
    const said = await vi.waitFor(() => outputOfFailed(drill, `synod ${words} --machines ${endless}`), patiently);
    const [, flag, path] = /node (--stack-size=\d+) (\S+) \.\.\./.exec(said) ?? [];
    const options = program().slice(0, -1).join(" ");
    return drill.run(`'${process.execPath}' ${options} ${flag} ${path} ${words} --machines ${endless}`);
  };
  await runWithMoreStack("backup restore --backup backup --dir D --dry-run");
  await drill.stop(all);
  await runWithMoreStack("recover --dir D --from D/node1/data --from D/node2/data --dry-run");
});
