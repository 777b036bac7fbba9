import { freePorts } from "@synod/transports/network";
import type { KeyValueClient } from "@synod/client";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { patiently, Peers } from "./peers.ts";
import { runHere } from "./run-here.ts";

const rounds = Number(process.env["SYNOD_TEST_ROUNDS"] ?? 1);
const timeout = 300_000 * rounds;
const deadlineMs = patiently.timeout;

/** Writes up to ten numbers a second until it is stopped. A watch must report each of them once, in order. */
function load(client: KeyValueClient): () => Promise<void> {
  const over = new AbortController();
  const seen: number[] = [];
  let written = 0;
  let isStopped = false;
  const writing = (async () => {
    const from = await client.revision({ deadlineMs });
    void (async () => {
      for await (const { changes } of client.changes({ prefix: "load/", from, signal: over.signal })) {
        seen.push(...changes.map(({ record: { key } }) => Number(Buffer.from(key).subarray(5).toString())));
      }
    })();
    const write = () => client.put(`load/${written++}`, "", { deadlineMs });
    await vi.waitUntil(() => write().then(() => isStopped), { timeout, interval: 100 });
  })();
  return async () => {
    isStopped = true;
    await writing;
    await vi.waitFor(() => expect(seen).toEqual(Array.from({ length: written }, (_, index) => index)), patiently);
    over.abort();
    expect(await client.count("load/", { deadlineMs })).toBe(written);
    expect(written).toBeGreaterThan(0);
  };
}

async function formed(count = 3): Promise<Peers> {
  const peers = await Peers.of(count);
  for (const peer of [2, 0, 1]) peers.start(peer);
  expect((await peers.settled()).toSorted()).toEqual([1, 2, 3]);
  return peers;
}

test(
  "each peer in turn returns with an empty folder under load, and two wiped ones form no second cluster",
  { timeout },
  async () => {
    const peers = await formed();
    await using cluster = await peers.connect();
    const stopLoad = load(cluster.client());
    for (let turn = 0; turn < 3 * rounds; turn++) {
      await peers.wipe(turn % 3);
      peers.start(turn % 3);
      await vi.waitFor(() => expect(peers.logs[turn % 3]).toContain(`runs node ${4 + turn} `), patiently);
      await peers.settled();
    }
    await stopLoad();

    await peers.stop(2);
    for (const peer of [0, 1]) await peers.wipe(peer);
    for (const peer of [0, 1]) peers.start(peer);
    await vi.waitFor(
      async () => expect(await peers.readiness(0)).toContain("a new cluster needs every listed peer"),
      patiently,
    );
    peers.start(2);
    await vi.waitFor(() => expect(peers.logs[0]).toContain("only 1 of its 3 members run"), patiently);
    for (const peer of [0, 1])
      expect(readdirSync(peers.dataOf(peer)).filter((name) => name.startsWith("node-"))).toEqual([]);
  },
);

test(
  "a peer replaces a node with an old copy or a damaged folder, and lists grow and shrink the cluster",
  { timeout },
  async () => {
    const peers = await formed(4);
    await using cluster = await peers.connect();
    await cluster.client().put("kept", "all the time", { deadlineMs });
    const restart = async (peer: number, meanwhile: () => void, listed?: number[]): Promise<void> => {
      await peers.stop(peer, "SIGTERM");
      meanwhile();
      peers.start(peer, listed);
    };
    const copy = join(peers.folder, "copy");
    await restart(0, () => cpSync(peers.dataOf(0), copy, { recursive: true }));
    const [, second] = await peers.settled();
    await restart(0, () => {
      rmSync(peers.dataOf(0), { recursive: true });
      cpSync(copy, peers.dataOf(0), { recursive: true });
    });
    await vi.waitFor(() => expect(peers.logs[0]).toMatch(/old copy[^]*node 4 has replaced/), patiently);
    await restart(1, () => writeFileSync(join(peers.dataOf(1), `node-${second}`, "cluster.json"), "damaged"));
    await vi.waitFor(() => expect(peers.logs[1]).toContain(`node 5 has replaced node ${second}`), patiently);

    const all = [0, 1, 2, 3];
    peers.start(3, all);
    await vi.waitFor(() => expect(peers.logs[3]).toContain("when most members have it in their list"), patiently);
    for (const peer of [0, 1]) await restart(peer, () => undefined, all);
    await peers.settled(all);
    for (const peer of [0, 1, 3]) await restart(peer, () => undefined, [0, 1, 3]);
    await peers.settled([0, 1, 3]);
    expect(await cluster.client().get("kept", { deadlineMs })).toBe("all the time");
  },
);

test("a copy from the time of a single member does not run beside the cluster that has replaced its node", async () => {
  const peers = await Peers.of(3);
  const copy = join(peers.folder, "copy");
  peers.start(0, [0]);
  await peers.settled([0]);
  await peers.stop(0, "SIGTERM");
  cpSync(peers.dataOf(0), copy, { recursive: true });
  for (const peer of [0, 1, 2]) peers.start(peer);
  await peers.settled();
  await using cluster = await peers.connect([1, 2]);
  await peers.wipe(0);
  await cluster.replace(1, 0);
  cpSync(copy, peers.dataOf(0), { recursive: true });
  peers.logs[0] = "";
  for (const peer of [1, 2]) await peers.stop(peer);
  peers.start(0);
  await vi.waitFor(async () => expect(await peers.readiness(0)).toContain("may be an old copy"), patiently);
  for (const peer of [1, 2]) peers.start(peer);
  await peers.settled();
  expect(peers.logs[0]).not.toContain("runs node 1 ");
});

test("what starts at the address of a dead peer serves nobody, and leaves the working cluster alone", async () => {
  const peers = await formed();
  await using cluster = await peers.connect();
  await cluster.client().put("orders", "1", { deadlineMs });
  await peers.stop(2);
  const trial = join(peers.folder, "trial");
  expect(await runHere(["recover", "--data", trial, "--from", peers.dataOf(2)])).toMatchObject({ code: 0 });
  await cluster.client().put("orders", "2", { deadlineMs });
  const waitsWith = async (flags: readonly string[], reason: string): Promise<void> => {
    peers.start(2, [2], flags);
    await vi.waitFor(async () => expect(await peers.readiness(2)).toContain(reason), patiently);
    await peers.stop(2);
  };
  await waitsWith(["--data", join(peers.folder, "empty"), "--size", "1"], "its folder is empty, but the cluster at");
  // Like a restore, it knows no former addresses.
  const path = join(trial, "node-1", "generation.json");
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), former: [] }));
  await waitsWith(["--data", trial], "so this peer does not serve");
  await cluster.client().append("orders", "3", { deadlineMs });
  expect(await cluster.client().get("orders", { deadlineMs })).toBe("23");
});

test("a recovered peer does not begin while a listed peer has another secret", async () => {
  const peers = await Peers.of(2);
  peers.start(0, [0]);
  await peers.settled([0]);
  {
    await using before = await peers.connect([0]);
    await before.client().put("kept", "by the recovery");
  }
  await peers.stop(0, "SIGTERM");
  expect(await runHere(["recover", "--data", peers.dataOf(0)])).toMatchObject({ code: 0, stderr: "" });
  const otherSecret = join(peers.folder, "other secret");
  writeFileSync(otherSecret, "the secret that the other peers have by now");
  peers.start(1, [1], ["--secret-file", otherSecret]);
  // Its port is closed while its node starts.
  await vi.waitFor(async () => expect(await peers.readiness(1)).toBe("ready\n"), patiently);
  peers.start(0, [0, 1]);
  await vi.waitFor(async () => expect(await peers.readiness(0)).toContain("the old cluster may still run"), patiently);
  await peers.stop(1);
  await peers.settled([0]);
  await using recovered = await peers.connect([0]);
  expect(await recovered.client().get("kept")).toBe("by the recovery");
});

test("a peer is ready only once it serves clients of etcd", async () => {
  const peers = await Peers.of(1);
  const [port] = await freePorts(1);
  peers.start(0, [0], ["--etcd", `127.0.0.1:${port}`, "--etcd-tls", "plain"]);
  await expect.poll(() => peers.readiness(0), { timeout: 60_000, interval: 1 }).toBe("ready\n");
  expect((await fetch(`http://127.0.0.1:${port}/version`)).status).toBe(200);
});
