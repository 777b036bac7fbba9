import { fileURLToPath } from "node:url";
import { expect, test, vi } from "vitest";
import { all, Drill, patiently } from "./drill.ts";
import { tree } from "./endless-tree.ts";

const [endless, corrected] = ["endless", "corrected"].map((name) =>
  fileURLToPath(new URL(`${name}-tree.ts`, import.meta.url)),
);
const why = "the command link of the state machine tree failed: Maximum call stack size exceeded";

test("a cluster that a command has halted continues with the corrected code", { timeout: 600_000 }, async () => {
  const drill = await Drill.of("init");
  const outputOfFailed = (line: string): Promise<string> =>
    drill.run(line).then(
      () => Promise.reject(new Error(`${line} has succeeded`)),
      ({ stdout, stderr }) => stdout + stderr,
    );
  drill.flags = ["--backup", "backup", "--machines", `${endless}`];
  await drill.startAll();
  await using cluster = await drill.connect();
  const [store, machine] = [cluster.client(), cluster.clientOf(tree)];
  await store.put("city", "Vienna");
  expect(await machine.link(["branch", "root"])).toBe(1);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);

  await expect(machine.link(["leaf", "leaf"], { deadlineMs: 3000 })).rejects.toThrow();
  for (const index of all) await drill.logged(index, why);
  const diagnosis = await outputOfFailed("synod doctor --config D/client/synod.yaml");
  expect(diagnosis).toContain("Keep its data");
  expect(diagnosis).not.toContain("replace the node");
  const time = await vi.waitFor(async () => {
    const said = await outputOfFailed(`synod backup verify --backup backup --machines ${endless}`);
    expect(said).toContain(why);
    return /--time (\S+)/.exec(said)?.[1];
  }, patiently);

  await drill.stop(all, "SIGTERM");
  await drill.run(`synod backup restore --backup backup --dir D --machines ${endless} --time ${time} --dry-run`);
  expect(await outputOfFailed(`synod recover --dir D --from D/node1/data --machines ${endless} --dry-run`)).toContain(
    "name the corrected code",
  );
  drill.flags = ["--backup", "backup", "--machines", `${corrected}`];
  await drill.follow("A command has halted the replicas");
  expect(await store.get("city")).toBe("Vienna");
  await expect(machine.link(["leaf", "leaf"])).rejects.toThrow("it would be its own parent");
  expect(await machine.link(["leaf", "branch"])).toBe(2);
  // The cluster may not have recorded a digest yet.
  await vi.waitFor(() => drill.run(`synod backup verify --backup backup --machines ${corrected}`), patiently);
});
