/** The first start of a recovered peer, beside another peer that only answers its questions. */
import type { Majority } from "@synod/protocol/internal";
import { freePorts, showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { expect, onTestFinished, test, vi } from "vitest";
import { Peer, writeNewCluster, type NewClusterOptions } from "../src/internal.ts";
import { askAll, listenForPeers } from "../src/peers/questions.ts";
import { loadReplayed, Replayer } from "../src/replay/replayer.ts";
import { newFolder } from "./folders.ts";
import { soon } from "./patience.ts";

const cluster = "6f1c1d4e-0b1a-8c8e-9a53-0a4f1e0f7b11";
const anyPort = { host: "127.0.0.1", port: 0 };
const settings = { protocol: "multi", tls: "plain", observe: anyPort, clients: { tokens: [] } } as const;

const { replica } = new Replayer((await loadReplayed({}))());
const backup = {
  about: { cluster, machine: replica.machine.name, slot: 0 },
  restoredSlot: 1000,
  state: () => replica.snapshot(),
};

interface Situation {
  /** The commands that have written the folder. Each knows generation 7. */
  readonly commands?: readonly NewClusterOptions[];
  readonly generation: number;
  readonly lacksLeader?: boolean;
  readonly majority?: Majority;
  readonly isListed?: boolean;
}

/** Returns what the peer has logged when it has decided, and the names with which it has answered before. */
async function start({ commands = [{}], generation, lacksLeader = false, majority, isListed = true }: Situation) {
  const [own = anyPort, other = anyPort] = (await freePorts(2)).map((port) => ({ ...anyPort, port }));
  const data = newFolder();
  for (const command of commands) {
    const options = { latestGeneration: 7, former: [showPlace(other)], ...command };
    await Effect.runPromise(writeNewCluster(backup, { peer: { data, tls: "plain" } }, options));
  }
  const heard: unknown[] = [];
  const listener = await listenForPeers(other, undefined, async () => {
    const [asked] = await askAll([own], undefined, () => ({ isSettled: true }));
    heard.push(Object(asked?.answer).name);
    return {
      ...{ token: "t", name: "b", instance: "1", address: showPlace(other), listed: [], node: 1 },
      founders: [{ name: "b", token: "t", recovered: { cluster, generation } }],
      view: { membership: 0, members: [1], highest: 1, met: [], lacksLeader, majority },
    };
  });
  onTestFinished(() => listener.close());
  const notices: string[] = [];
  const config = { ...settings, data, name: "a", listen: own, advertise: own, peers: isListed ? [own, other] : [own] };
  await using _peer = await Peer.start(config, { onNotice: (notice) => notices.push(notice) });
  const decision = await vi.waitUntil(() => notices.find((each) => /runs node 1|joins it/.test(each)), soon);
  return { decision, firstName: heard[0] };
}

test.each<[string, Situation]>([
  ["its own cluster, which works again", { generation: 7 }],
  ["a working cluster that its list lacks", { generation: 7, isListed: false }],
  ["another recovery, even without a leader", { generation: 8, lacksLeader: true }],
  ["another recovery, after its own was repeated", { commands: [{}, {}], generation: 8, lacksLeader: true }],
  ["a majority that is between two leaders", { generation: 7, lacksLeader: true, majority: "working" }],
  ["a majority that has just started", { generation: 7, lacksLeader: true, majority: "new" }],
  ["a working cluster, although it is forced", { commands: [{ mayReplaceRunning: true }], generation: 7 }],
])("a recovered peer gives way to %s", async (_, situation) => {
  const { decision, firstName } = await start(situation);
  expect(decision).toMatch(/so this peer joins it; the recovered data stays in .*before-recovery-\d/);
  // With a name, its answer would make the other peers leave their cluster.
  expect(firstName).toBe("");
});

test.each<[string, Situation]>([
  ["a cluster without a majority", { generation: 7, lacksLeader: true }],
  [
    "a later one that only its repeated recovery knew",
    { commands: [{}, { latestGeneration: 2000 }], generation: 2000, lacksLeader: true },
  ],
])("a recovered peer replaces %s", async (_, situation) => {
  expect((await start(situation)).decision).toContain("a runs node 1");
});
