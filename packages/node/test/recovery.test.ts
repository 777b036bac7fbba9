/** Recovers from logs that are written by hand, so that the expected state follows from the rules of Paxos. */
import { encodeSectionCommand, revisionTimes, writeTime } from "@synod/node-state/internal";
import { addressOf, encodeMembership, leaderAccess, majority, membershipOf, unchanged } from "@synod/protocol/internal";
import type { Entry } from "@synod/protocol/multi";
import { encodeCheck, encodeDue } from "@synod/replica/internal";
import { FileSnapshots, lockFolder, nodeFiles } from "@synod/storage";
import { encodePut } from "@synod/store";
import { endpointOfNode, freePorts, NetworkTransport, showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import fs, { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { planRecovery, writeNewCluster, type NodeConfig } from "../src/internal.ts";
import { readGeneration, writeGeneration } from "../src/network/generation.ts";
import { revokedFile, writeRevokedFile } from "../src/network/revoked-file.ts";
import { isLater } from "../src/peers/generations.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { withCluster } from "../src/peers/peer-node.ts";
import { lineageOf } from "../src/data-folder/peer-state.ts";
import { listenForPeers } from "../src/peers/questions.ts";
import { beginSwap, commitSwap, finishInterruptedSwap } from "../src/data-folder/folder-swap.ts";
import { clusterOfTarget, keysOf } from "../src/recovery/target.ts";
import { loadReplayed, Replayer } from "../src/replay/replayer.ts";
import { failFiles } from "./failing-files.ts";
import { newFolder } from "./folders.ts";
import { runInTest } from "./run-in-test.ts";
import { cluster, configuredNodeWith, logOf, nodeWith, place } from "./written-nodes.ts";

const put = (key: string) => encodeDue(addressOf("learner", 1), [(command) => encodePut(command, key, "")]);
const accept = (slot: number, ballot: number, key: string, commitPoint = 0): Entry => ({
  ...{ kind: "Accept", slot, ballot, commitPoint },
  value: put(key),
});

const plan = (...nodes: [NodeConfig, ...NodeConfig[]]) => runInTest(planRecovery({ nodes }));

async function unconfirmedKeys(...nodes: [NodeConfig, ...NodeConfig[]]) {
  return (await plan(...nodes)).findings.unconfirmed?.map(({ key }) => key);
}

test("one survivor gives all that it accepted, and names what it does not know to be chosen", async () => {
  const { findings } = await plan(await nodeWith(3, [accept(1, 1, "a"), accept(2, 1, "b", 1), accept(3, 1, "c", 1)]));
  expect(findings).toMatchObject({ isComplete: false, lostNodes: [1, 2], gaps: [], confirmed: { slot: 1 } });
  expect(findings.unconfirmed?.map(({ kind, key }) => `${kind} ${key}`)).toEqual(["put b", "put c"]);
});

test("several survivors fill each other's gaps, and the highest ballot wins in any order", async () => {
  const one = await nodeWith(1, [accept(1, 1, "a"), accept(2, 1, "outvoted"), accept(4, 1, "d")]);
  const two = await nodeWith(2, [accept(2, 2, "b"), accept(3, 2, "c")]);
  expect((await plan(one)).findings.gaps).toEqual([[3, 3]]);
  expect(await unconfirmedKeys(one, two)).toEqual(["a", "b", "c", "d"]);
  expect(await unconfirmedKeys(two, one)).toEqual(["a", "b", "c", "d"]);
  expect((await plan(one, two)).findings).toMatchObject({ isComplete: true, lostNodes: [3], gaps: [] });
});

test("a value that was learned as chosen wins against a vote with a higher ballot than its own", async () => {
  const chosen: Entry = { kind: "Chosen", from: 2, values: [{ value: put("chosen") }], trimmedThrough: 0 };
  const learned = await nodeWith(1, [accept(3, 9, "c"), chosen]);
  const voted = await nodeWith(2, [accept(1, 1, "a"), accept(2, 1, "outvoted")]);
  expect(await unconfirmedKeys(voted, learned)).toEqual(["a", "chosen", "c"]);
});

test("a state that differs from the recorded digests is reported, unless a gap explains that", async () => {
  const check = { step: "compare", node: 2, slot: 0, digest: 0 } as const;
  const later = [check, { ...check, step: "digest", slot: 3, digest: 1 } as const].map((each, at) => ({
    ...accept(3 + at, 1, "", 2 + at),
    value: encodeCheck(each),
  }));
  const warningsAfter = async (...entries: Entry[]) =>
    (await plan(await nodeWith(1, [...entries, ...later]))).findings.warnings;
  expect(await warningsAfter(accept(1, 1, "a"), accept(2, 1, "b"))).toEqual([
    expect.stringContaining("after slot 3, the restored state differs from that of node 2"),
  ]);
  expect(await warningsAfter(accept(1, 1, "a"))).toEqual([]);
});

test("the time of a recovered state counts the time in the log", async () => {
  const value = encodeDue(addressOf("learner", 1), [
    (command) =>
      encodeSectionCommand(command, { section: revisionTimes.name, name: "mark", input: { revision: 1, atMs: 5 } }),
    (command) => writeTime(command, { wallClock: () => 1_234_567 }),
  ]);
  const { findings } = await plan(await nodeWith(1, [{ kind: "Accept", slot: 1, ballot: 1, commitPoint: 0, value }]));
  expect(findings.last.atMs).toBe(1_234_567);
});

/** Changes the text of a key in the log of a node. */
function damage(node: NodeConfig, key: string): void {
  for (const path of readdirSync(logOf(node)).map((name) => join(logOf(node), name)))
    writeFileSync(path, readFileSync(path, "latin1").replace(key, key.toUpperCase()), "latin1");
}

test("a damaged log does not count for a quorum, because its lost vote may have chosen a value", async () => {
  const damaged = await nodeWith(1, [accept(1, 1, "a"), accept(2, 1, "lost")], []);
  damage(damaged, "lost");
  const { findings } = await plan(damaged, await nodeWith(2, [accept(1, 1, "a")]));
  expect(findings).toMatchObject({ isComplete: false, gaps: [] });
});

test("an old copy does not count for a quorum", async () => {
  const copy = await nodeWith(1, [accept(1, 1, "a")]);
  writeFileSync(join(copy.data, "node-1.start"), "1.0123456789abcdef.1\n");
  const { findings } = await plan(copy, await nodeWith(2, [accept(1, 1, "a")]));
  expect(findings).toMatchObject({ isComplete: false, warnings: [expect.stringContaining("an old copy")] });
});

test("the folder of a node that runs is not read as a survivor", async () => {
  const node = await nodeWith(1, [accept(1, 1, "a")]);
  const lock = lockFolder(node.data);
  onTestFinished(() => lock.release());
  await expect(plan(node)).rejects.toThrow("in use by");
});

test("the log of the store is not replayed on another state machine", async () => {
  const machine = { url: new URL("../../cluster/test/machines.ts", import.meta.url).href, factory: "newCounter" };
  const node = await nodeWith(1, [accept(1, 1, "a")]);
  await expect(plan({ ...node, machine })).rejects.toThrow(`${node.data} has the state of`);
});

test("a quorum of survivors promises nothing if their log has a gap", async () => {
  const entries = [accept(1, 1, "a"), accept(3, 1, "c")];
  const { findings } = await plan(await nodeWith(1, entries), await nodeWith(2, entries));
  expect(findings).toMatchObject({ isComplete: false, gaps: [[2, 2]] });
});

test("survivors must also be a quorum of the members that they may have chosen", async () => {
  const change = encodeMembership(membershipOf([1, 3, 4], majority(3), { number: 1 }));
  const entries = [accept(1, 1, "a"), { ...accept(2, 1, ""), value: change }];
  const one = await nodeWith(1, entries);
  const two = await nodeWith(2, entries);
  const three = await nodeWith(3, entries);
  expect((await plan(one, two)).findings.isComplete).toBe(false);
  expect((await plan(one, three)).findings.isComplete).toBe(true);
});

test("a majority of survivors may lack writes that needed only one vote", async () => {
  const survivor = (node: number) =>
    configuredNodeWith({ node, quorums: { phase1: 3, phase2: 1 } }, [accept(1, 1, "a")]);
  expect((await plan(await survivor(1), await survivor(2))).findings.isComplete).toBe(false);
});

test("survivors that have heard of a later recovery lack its writes", async () => {
  const nodes = [await nodeWith(1, [accept(1, 1, "a")]), await nodeWith(2, [accept(1, 1, "a")])] as const;
  writeGeneration(nodes[1].data, { generation: 0, isReplaced: true });
  expect((await plan(...nodes)).findings).toMatchObject({ isComplete: false, isOutdated: true });
});

test("the logs of two clusters are not mixed", async () => {
  const own = await nodeWith(1, [accept(1, 1, "a")]);
  const other = await configuredNodeWith({ node: 2, cluster: cluster.replace("6", "7") }, [accept(2, 1, "b")]);
  const recovering = runInTest(planRecovery({ nodes: [own] }, { from: [own.data, other.data] }));
  await expect(recovering).rejects.toThrow(`${other.data} belongs to another cluster than ${own.data}`);
});

test("keys stay revoked that only a survivor or only the replaced folder knows", async () => {
  const survivor = await nodeWith(1, [accept(1, 1, "a")]);
  const replaced = await nodeWith(2);
  const keys = [survivor, replaced].map(({ node, data }) => {
    const key = { key: String(node).repeat(64), name: `client ${node}`, atMs: 1 };
    writeRevokedFile(data, [key]);
    return key;
  });
  const { backup, target } = await runInTest(planRecovery({ nodes: [replaced] }, { from: [survivor.data] }));
  await Effect.runPromise(writeNewCluster(backup, target));
  expect(JSON.parse(readFileSync(join(replaced.data, revokedFile), "utf8"))).toEqual(keys);
});

test("a damaged segment is named, and the later ones are still taken", async () => {
  const node = await nodeWith(1, [accept(1, 1, "a")], [accept(2, 1, "lost", 1)], [accept(3, 1, "c", 2)]);
  const file = readdirSync(logOf(node))
    .map((name) => join(logOf(node), name))
    .find((path) => readFileSync(path).includes("lost"));
  writeFileSync(file ?? "", readFileSync(file ?? "", "latin1").replace("lost", "LOST"), "latin1");
  const { findings } = await plan(node, await nodeWith(2, [accept(1, 1, "a")]));
  expect(findings).toMatchObject({
    isComplete: false,
    gaps: [[2, 2]],
    warnings: [expect.stringContaining(file ?? "")],
  });
  expect(findings.unconfirmed?.map(({ key }) => key)).toEqual(["a", "c"]);
});

test.each(["last", "older"])(
  "entries behind damage in the %s segment fill the gaps of another survivor",
  async (which) => {
    const keys = ["first", "second", "third", "fourth", "fifth", "sixth"];
    const entries = keys.map((key, index) => accept(index + 1, 1, key));
    const damagedAt = async (number: number, lost: readonly string[]): Promise<NodeConfig> => {
      const node = await nodeWith(number, entries, ...(which === "older" ? [[]] : []));
      for (const key of lost) damage(node, key);
      return node;
    };
    const one = await damagedAt(1, ["second", "fourth", "fifth"]);
    const two = await damagedAt(2, ["first", "third"]);
    expect((await plan(one)).findings).toMatchObject({
      gaps: [
        [2, 2],
        [4, 5],
      ],
      warnings: [expect.stringContaining("damaged")],
    });
    expect((await plan(one, two)).findings.gaps).toEqual([]);
    expect(await unconfirmedKeys(one, two)).toEqual(keys);
  },
);

test("folders in which no node has run are no quorum", async () => {
  const { findings } = await plan(await nodeWith(1), await nodeWith(2), await nodeWith(3, [accept(1, 1, "a")]));
  expect(findings).toMatchObject({ isComplete: false, lostNodes: [1, 2] });
  expect(findings.warnings).toEqual([1, 2].map((node) => expect.stringContaining(`if node ${node} ran on a copy`)));
});

test("survivors from before an earlier recovery lack the writes since then", async () => {
  const nodes = [await nodeWith(1, [accept(1, 1, "a")]), await nodeWith(2, [accept(1, 1, "a")])] as const;
  const { backup, target, findings } = await plan(...nodes);
  expect(findings).toMatchObject({ isComplete: true, isOutdated: false });
  const latestGeneration = backup.restoredSlot + 1;
  const { folders, generation } = await Effect.runPromise(writeNewCluster(backup, target, { latestGeneration }));
  expect(generation).toBeGreaterThan(latestGeneration);
  const again = await runInTest(planRecovery(target, { from: folders.flatMap(({ kept }) => kept ?? []) }));
  expect(again.findings).toMatchObject({ isComplete: false, isOutdated: true });
  const next = await plan(...nodes);
  expect(next.findings).toMatchObject({ isComplete: false, isOutdated: false, lostNodes: [1, 2] });
  expect(next.latestGeneration).toBe(generation);
});

test("the state begins with the newest snapshot of any survivor", async () => {
  const survivor = async (node: number, slot: number) => {
    const config = await nodeWith(node, [{ kind: "Trim", slot, memberships: unchanged }]);
    const { replica } = new Replayer((await loadReplayed({}))());
    for (let next = 1; next <= slot; next++) replica.apply(next, put("a"), () => undefined);
    const snapshots = new FileSnapshots(join(config.data, `node-${node}`, "learner", "snapshots"), nodeFiles());
    const file = snapshots.begin(slot);
    // The length of the history of memberships comes first.
    for (const part of [new Uint8Array(4), ...replica.snapshot()]) file.append(part);
    file.commit(() => undefined);
    snapshots.close();
    return config;
  };
  const { findings } = await plan(await survivor(1, 2), await survivor(2, 5));
  expect(findings).toMatchObject({ gaps: [], last: { slot: 5 } });
});

test("a survivor without the beginning of the state is refused", async () => {
  const node = await nodeWith(1, [{ kind: "Trim", slot: 5, memberships: unchanged }, accept(6, 1, "f")]);
  await expect(plan(node)).rejects.toThrow("neither a snapshot nor the beginning of the log");
});

test("of two peers that begin with copies of one recovered folder, exactly one gives way", () => {
  const founder = (name: string, generation: number) => [{ name, token: "t", recovered: { cluster, generation } }];
  expect(isLater(founder("a", 7), founder("b", 7))).not.toBe(isLater(founder("b", 7), founder("a", 7)));
  expect(isLater(founder("a", 7), founder("a", 7))).toBe(false);
  expect([isLater(founder("a", 8), founder("b", 7)), isLater(founder("b", 7), founder("a", 8))]).toEqual([true, false]);
  expect(isLater(founder("a", 8), [{ name: "a", token: "of another cluster" }])).toBe(false);
});

test("copies of a recovered folder begin different generations, and each replaces a copy that has not begun", async () => {
  const { backup } = await plan(await nodeWith(1, [accept(1, 1, "a")]));
  const data = newFolder();
  await Effect.runPromise(writeNewCluster(backup, { peer: { data, tls: "plain" } }));
  const [founder = { name: "", token: "" }] = new PeerFolder(data).record.founders ?? [];
  const generations = ["a", "b", "c"].map((name) => {
    const copy = newFolder();
    cpSync(data, copy, { recursive: true });
    new PeerFolder(copy).beginRecovered(founder, name, []);
    const { founders = [] } = new PeerFolder(copy).record;
    expect([isLater(founders, [founder]), isLater([founder], founders)]).toEqual([true, false]);
    expect(readGeneration(join(copy, "node-1"))?.generation).toBe(lineageOf(founders).generation);
    return lineageOf(founders).generation;
  });
  expect(new Set(generations).size).toBeGreaterThan(1);
});

test("a peer still knows after a restart that its data was set aside", () => {
  const data = newFolder();
  new PeerFolder(data).setAside();
  expect(new PeerFolder(data).record).toMatchObject({ hasOldData: true, isSetAside: true });
});

test("a peer reads the mark with which an earlier release has set its data aside", () => {
  const data = newFolder();
  writeFileSync(join(data, "peer.json"), '{"token":"t","hasOldData":true,"isReplaced":true}');
  expect(new PeerFolder(data).record).toMatchObject({ hasOldData: true, isSetAside: true });
});

test("the client of an old peer does not follow the addresses of its node into the recovered cluster", async () => {
  const start = async (node: number, generation: number, nodes = {}) => {
    const about = { cluster, protocol: "multi", access: leaderAccess([node]), generation, nodes };
    const gate = { introduce: () => ({}), admit: () => ({ about }), recognise: () => undefined };
    const transport = new NetworkTransport({ endpoint: endpointOfNode(node), instance: "first", tls: undefined, gate });
    onTestFinished(() => transport.close());
    return transport.listen(place);
  };
  const recovered = await start(1, 306, { 7: `127.0.0.1:${(await freePorts(1))[0]}` });
  const old = await start(4, 0, { 2: showPlace(recovered) });
  const known = await withCluster([{ name: "a", token: "t" }], [old], undefined, async ({ nodes }) => [
    ...nodes.keys(),
  ]);
  expect(known).toEqual([2]);
});

test("a restored peer is refused while the other peers run a cluster that they have formed since", async () => {
  const { backup } = await plan(await nodeWith(1, [accept(1, 1, "a")]));
  const [port = 0] = await freePorts(1);
  const other = { host: "127.0.0.1", port };
  const state = {
    token: "t",
    name: "b",
    instance: "1",
    address: "",
    listed: [],
    node: 1,
    founders: [{ name: "b", token: "t" }],
  };
  const listener = await listenForPeers(other, undefined, async () => state);
  onTestFinished(() => listener.close());
  const restore = () =>
    Effect.runPromise(writeNewCluster(backup, { peer: { data: newFolder(), peers: [other], tls: "plain" } }));
  await expect(restore()).rejects.toThrow(`another cluster runs at 127.0.0.1:${port}`);
  listener.close();
  expect(await restore()).toMatchObject({ cluster });
});

test("survivors are not recovered into the folder of a peer of another cluster", async () => {
  const survivor = await nodeWith(1, [accept(1, 1, "a")]);
  const { backup } = await plan(survivor);
  const target = { peer: { data: newFolder(), tls: "plain" } } as const;
  const other = cluster.replace("6", "7");
  await Effect.runPromise(writeNewCluster({ ...backup, about: { ...backup.about, cluster: other } }, target));
  const recovering = runInTest(planRecovery(target, { from: [survivor.data] }));
  await expect(recovering).rejects.toThrow(`${target.peer.data} to ${other}; empty the data folders`);
});

test("revisions continue above those of the old cluster, even if these were ahead of the clock", async () => {
  const node = await nodeWith(1, [accept(1, 1, "a")]);
  const { backup, target } = await plan(node);
  const highestRevision = backup.restoredSlot + 10 ** 15;
  await Effect.runPromise(writeNewCluster(backup, target, { highestRevision }));
  expect((await plan(node)).findings.last.revision).toBeGreaterThan(highestRevision);
});

test("a recovery that fails leaves no copy of the state", async () => {
  const node = await nodeWith(1, [accept(1, 1, "a")]);
  const { backup, target } = await plan(node);
  const before = readdirSync(node.data);
  const failing = { ...backup, state: () => JSON.parse("{") };
  await expect(Effect.runPromise(writeNewCluster(failing, target))).rejects.toThrow("JSON");
  expect(readdirSync(node.data)).toEqual(before);
});

test("a recovered cluster still knows which nodes were removed, so a second recovery leaves them out too", async () => {
  const nodes = [await nodeWith(1, [accept(1, 1, "a")]), await nodeWith(2), await nodeWith(3)] as const;
  const { backup } = await plan(...nodes);
  await Effect.runPromise(writeNewCluster(backup, { nodes, highest: 4 }));
  const removed = { ...nodes[0], node: 4, data: join(newFolder(), "data") };
  const { target } = await runInTest(planRecovery({ nodes: [...nodes, removed] }, { dropsRemoved: true }));
  expect(target).toMatchObject({ nodes, highest: 4 });
});

test("a recovery that was interrupted between two nodes can be repeated, and each generation is later", async () => {
  const nodes = [await nodeWith(1), await nodeWith(2, [accept(1, 1, "a")]), await nodeWith(3)] as const;
  const recover = async () => {
    const { backup, target, findings } = await plan(...nodes);
    // A clock that was set back must not matter.
    const made = await Effect.runPromise(writeNewCluster({ ...backup, restoredSlot: 1000 }, target));
    return { ...made, findings };
  };
  const first = await recover();
  const { data } = nodes[0];
  renameSync(data, `${data}-new`);
  cpSync(join(`${data}-new`, "before-recovery-1"), data, { recursive: true });
  mkdirSync(join(data, "recovery.new", "node-1"), { recursive: true });
  const second = await recover();
  expect(second.findings.survivors.map(({ node }) => node)).toEqual([2, 3]);
  expect(second.findings.last.revision).toBeGreaterThan(first.findings.last.revision ?? Infinity);
  expect(second.generation).toBeGreaterThan(first.generation);
  expect(second.folders[1]?.kept).toBe(join(nodes[1].data, "before-recovery-2"));
});

test.each([
  ["before the first move", ["cluster.json", "node-1", "recovery.ready/old/"], ["cluster.json", "node-1"]],
  ["among the old files", ["node-1", "recovery.ready/old/cluster.json"], ["cluster.json", "node-1"]],
  ["among the new files", ["before-recovery-1/cluster.json", "before-recovery-1/node-1"], ["node-1"]],
])("a swap of folders that a crash has stopped %s is finished at the next start", (_when, old, waiting) => {
  const data = newFolder();
  const write = (path: string, text: string): void => {
    mkdirSync(join(data, `${path}x`, ".."), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(data, path), text);
  };
  const names = ["cluster.json", "node-1"];
  for (const path of old) write(path, "old");
  for (const name of names) write(waiting.includes(name) ? `recovery.ready/${name}` : name, "new");
  finishInterruptedSwap(data);
  const read = (folder: string) => names.map((name) => readFileSync(join(data, folder, name), "utf8"));
  expect([...read(""), ...read("before-recovery-1")]).toEqual(["new", "new", "old", "old"]);
  expect(readdirSync(data)).not.toContain("recovery.ready");
});

test("each step of a swap of folders is durable before the next one begins", () => {
  const data = newFolder();
  for (const folder of [data, beginSwap(data)]) writeFileSync(join(folder, "cluster.json"), "");
  const { openSync: open, renameSync: rename } = fs;
  const unsynced = new Set<string>();
  // A folder is opened only to sync it.
  using _opens = vi.spyOn(fs, "openSync").mockImplementation((path, flags) => {
    unsynced.delete(String(path));
    return open(path, flags);
  });
  using renames = vi.spyOn(fs, "renameSync").mockImplementation((from, to) => {
    if (process.platform !== "win32") expect([...unsynced]).toEqual([]);
    for (const path of [from, to]) unsynced.add(dirname(String(path)));
    rename(from, to);
  });
  commitSwap(data);
  expect(renames).toHaveBeenCalled();
  if (process.platform !== "win32") expect([...unsynced]).toEqual([]);
});

const reads = [
  ["a log", "openSync", /\.log$/],
  ["a snapshot", "openSync", /\.snapshot$/],
  ["a survivor", "readFileSync", /places$/],
] as const;
const readErrors = ["EMFILE", "EIO", "EACCES"].flatMap((code) => reads.map((read) => [code, ...read] as const));

test.each(readErrors)("%s does not leave %s out", async (code, _, name, paths) => {
  const node = await nodeWith(1, [accept(1, 1, "a")]);
  const snapshots = join(node.data, "node-1", "learner", "snapshots");
  mkdirSync(snapshots, { recursive: true });
  writeFileSync(join(snapshots, "0000000000000001.snapshot"), "");
  failFiles(name, paths, code);
  // The refusal for a lack of usable data would quote the code too.
  await expect(plan(node)).rejects.toThrow(new RegExp(`^(?!.*(is lost|is left out)).*${code}`));
});

test("a segment that stays unreadable counts as lost in a copy without it", async () => {
  const node = await nodeWith(1, [accept(1, 1, "a")], [accept(2, 1, "b")], [accept(3, 1, "c")]);
  failFiles("openSync", /data.node-1.*02\.log$/, "EIO");
  await expect(plan(node)).rejects.toThrow("name a copy of the folder");
  const data = join(newFolder(), "copy");
  cpSync(node.data, data, { recursive: true, filter: (path) => !path.endsWith("02.log") });
  const { findings } = await runInTest(planRecovery({ nodes: [node] }, { from: [data] }));
  expect(findings).toMatchObject({ isComplete: false, gaps: [[2, 2]] });
});

test("a read error does not make a target look as if it had no data, or no keys", async () => {
  const { data } = await nodeWith(1, []);
  expect(keysOf({ peer: { data } })).toBeUndefined();
  for (const name of ["openSync", "readFileSync"] as const) failFiles(name, /(places|key\.pem)$/, "EIO");
  await expect(Effect.runPromise(clusterOfTarget({ peer: { data } }))).rejects.toThrow("EIO");
  expect(() => keysOf({ peer: { data } })).toThrow("EIO");
});
