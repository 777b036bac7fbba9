/** A peer of 80e01a96 ran `seatsV1` with timers, and had jobs and a backup. It was killed, and has no snapshot with any of these. */
import { readBackup, writeNewCluster } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import { cpSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { patiently, Peers } from "./peers.ts";
import { run } from "./program.ts";
import { runHere } from "./run-here.ts";

const tests = join(import.meta.dirname, "../../../packages/cluster/test");
const code = ["--machines", join(tests, "released-machines.ts")];
const { seats } = await import(join(tests, "released-machines.ts"));
const named = ["--size", "1", "--name", "a"];

async function releasedPeer() {
  const peers = await Peers.of(1);
  cpSync(join(tests, "released/peer-with-machines"), peers.folder, { recursive: true });
  renameSync(join(peers.folder, "data"), peers.dataOf(0));
  const broken = join(peers.folder, "broken.mjs");
  writeFileSync(broken, 'throw new Error("it was edited");');
  return { peers, backup: ["--backup", join(peers.folder, "backup")], broken: ["--machines", broken] };
}

async function expectWhole(peers: Peers): Promise<void> {
  await peers.settled([0]);
  await using cluster = await peers.connect([0]);
  await expect.poll(() => cluster.clientOf(seats).held(), patiently).toEqual(["kept", "long", "last"]);
  await expect
    .poll(() => cluster.queue("mails").counts(), patiently)
    .toEqual({ waiting: 2, delayed: 1, active: 0, dead: 1 });
}

test("the peer needs its code once, and then neither its folder nor its backup does", async () => {
  const { peers, backup, broken } = await releasedPeer();
  peers.start(0, [0], [...named, ...backup]);
  await expect.poll(() => peers.logs[0], patiently).toContain("the machine seats cannot run: the log of an earlier");
  await peers.stop(0);

  peers.start(0, [0], [...named, ...backup, ...code]);
  await expectWhole(peers);
  await expect.poll(() => peers.logs[0], patiently).toContain("has backed up a snapshot");
  // The cluster may not have recorded a digest since.
  await expect.poll(() => run(["backup", "verify", ...backup, ...broken]), patiently).toMatchObject({ code: 0 });
  await peers.stop(0);
  expect(await run(["recover", "--data", peers.dataOf(0), "--dry-run"])).toMatchObject({ code: 0 });

  await peers.wipe(0);
  expect(await run(["backup", "restore", ...backup, "--data", peers.dataOf(0)])).toMatchObject({ code: 0 });
  peers.start(0, [0], [...named, ...code]);
  await expectWhole(peers);
});

test("its backup and its folder are replayed with the code, and ask for it", async () => {
  const { peers, backup, broken } = await releasedPeer();
  const verify = ["backup", "verify", ...backup];
  const recover = ["recover", "--data", peers.dataOf(0), "--dry-run"];
  expect((await run(verify)).stderr).toContain("name its modules with --machines");
  expect((await run([...recover, ...broken])).stderr).toContain("the import has failed: it was edited");
  expect(await run([...verify, ...code])).toMatchObject({ code: 0, stdout: expect.stringContaining("as recorded by") });
  expect(await run([...recover, ...code])).toMatchObject({ code: 0, stdout: expect.not.stringContaining("warning") });

  await peers.wipe(0);
  expect(await run(["backup", "restore", ...backup, ...code, "--data", peers.dataOf(0)])).toMatchObject({ code: 0 });
  peers.start(0, [0], [...named, ...code]);
  await expectWhole(peers);
});

/** 5ad77a58 wrote a seat, a job and a run named "first", then `single-file`, then the same named "last", and was killed. */
test.for(["folder", "recovery", "continuous backup", "single file"])("the %s of 5ad77a58 opens whole", async (way) => {
  const peers = await Peers.of(1);
  cpSync(join(tests, "released/peer-with-journals"), peers.folder, { recursive: true });
  const data = peers.dataOf(0);
  if (way === "folder" || way === "recovery") renameSync(join(peers.folder, "data"), data);
  if (way === "recovery") expect(await runHere(["recover", "--data", data])).toMatchObject({ code: 0 });
  if (way === "continuous backup") {
    const backup = ["--backup", join(peers.folder, "backup")];
    expect(await runHere(["backup", "verify", ...backup])).toMatchObject({ code: 0 });
    expect(await runHere(["backup", "restore", ...backup, "--data", data])).toMatchObject({ code: 0 });
  }
  if (way === "single file") {
    const file = readBackup(join(peers.folder, "single-file"));
    const writing = Effect.flatMap(file, (backup) => writeNewCluster(backup, { peer: { data, tls: "plain" } }));
    await Effect.runPromise(Effect.scoped(writing));
  }
  peers.start(0, [0], [...named, ...code]);
  await using cluster = await peers.settled([0]).then(() => peers.connect([0]));
  const names = way === "single file" ? ["first"] : ["first", "last"];
  expect(await cluster.clientOf(seats).held()).toEqual(names);
  expect(await cluster.queue("mails").counts()).toMatchObject({ waiting: names.length });
  for (const id of names) expect(await cluster.workflow("approval").get(id)).toMatchObject({ id, input: id });
  expect(JSON.parse(readFileSync(join(data, "node-1", "cluster.json"), "utf8"))).toMatchObject({ format: 6 });
});
