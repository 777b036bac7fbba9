import { readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test, vi } from "vitest";
import { account } from "./account.ts";
import { all, Drill, patiently } from "./drill.ts";
import { Load } from "./load.ts";

const timeout = 600_000;
const deadlineMs = patiently.timeout;
const machines = fileURLToPath(new URL("account.ts", import.meta.url));

/** The files of a node's roles, with their contents. */
function contentsOf(folder: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  return files.map(({ parentPath, name }) => `${name} ${readFileSync(join(parentPath, name), "base64")}`).toSorted();
}

/** Loses processes 0 and 1 under load. Their data is kept as `lost-N`. Every acknowledged write needs process 2 by then. */
async function loseTwo(drill: Drill, load: Load): Promise<void> {
  for (const index of [0, 1]) {
    await drill.stop([index]);
    renameSync(drill.dataOf(index), drill.path(`lost-${index}`));
    if (index === 0) await load.advance();
  }
}

test("nodes from synod init continue with the data of one survivor, and stop lost nodes", { timeout }, async () => {
  const drill = await Drill.of("init");
  drill.flags = ["--machines", machines, "--snapshot-bytes", "4000"];
  await drill.startAll();
  const load = await Load.on(drill);
  await pay(drill, 5);
  const before = await numbersOf(drill);
  await loseTwo(drill, load);
  await drill.stop([2]);
  renameSync(drill.dataOf(2), drill.path("survivor"));
  const source = contentsOf(drill.path("survivor/node-3"));

  const said = await drill.follow("Nodes from synod init");
  expect(said).toMatch(/may be missing: writes after revision \d+ .* reached only node 1 and node 2/);
  expect(contentsOf(drill.path("survivor/node-3"))).toEqual(source);
  await load.expectIn(load.cluster);
  await load.advance();
  expect(await pay(drill, 2)).toBe(7);
  const after = await numbersOf(drill);
  for (const [index, number] of after.entries()) expect(number).toBeGreaterThan(before[index] ?? Infinity);

  // The lost nodes are a majority of the old cluster, and never call node 3 by themselves.
  await load.pause();
  await drill.stop([0, 1]);
  for (const index of [0, 1]) drill.start(index, [...drill.flags, "--data", `lost-${index}`]);
  for (const index of [0, 1]) await drill.logged(index, "recovered without this node");
});

test("peers join one survivor again, also one that returns with its old data", { timeout }, async () => {
  const drill = await Drill.of("peers");
  await drill.startAll();
  const load = await Load.on(drill);
  const before = await numbersOf(drill);
  await loseTwo(drill, load);
  drill.start(0);
  await drill.logged(0, "run `synod recover --data FOLDER`");
  await drill.stop([2]);
  renameSync(drill.path("lost-1"), drill.dataOf(1));

  await drill.follow("Peers", { "/var/lib/synod": drill.dataOf(2) });
  await vi.waitFor(async () => expect(await membersOf(drill)).toBe(3), patiently);
  await load.expectIn(load.cluster);
  await load.advance();
  const after = await numbersOf(drill);
  for (const [index, number] of after.entries()) expect(number).toBeGreaterThan(before[index] ?? Infinity);
  for (const index of [1, 2]) expect(readdirSync(drill.dataOf(index))).toContain("before-recovery-1");

  await drill.stop([2]);
  await load.advance();
  await load.expectIn(load.cluster);
});

async function pay(drill: Drill, cents: number): Promise<number> {
  await using cluster = await drill.connect();
  return await cluster.clientOf(account).pay(cents, { deadlineMs });
}

/** A revision, a lease id and a lock token. */
async function numbersOf(drill: Drill): Promise<readonly (number | bigint)[]> {
  await using cluster = await drill.connect();
  const client = cluster.client();
  await using lock = await client.lock("drill");
  const lease = await client.grantLease({ ttlSeconds: 60 });
  return [await client.revision({ deadlineMs }), lease.id, lock.token];
}

async function membersOf(drill: Drill): Promise<number> {
  await using cluster = await drill.connect(all);
  const { leader, roles } = await cluster.status();
  const status = roles.find(({ node, role }) => node === leader && role === "proposer")?.report?.status;
  return String(status?.["members"]).split(",").length;
}
