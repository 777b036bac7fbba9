/**
 * Nodes whose data folder was put back from a copy, as the gates of two nodes see them.
 */
import { leaderAccess } from "@synod/protocol";
import { endpointOfNode } from "@synod/transports/internal/network";
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { AddressBook } from "../../src/network/address-book.ts";
import { NodeGate } from "../../src/network/gate.ts";
import { Generation, readGeneration } from "../../src/network/generation.ts";
import { NodeStarts } from "@synod/actors/internal";

const low = 1;
const high = 2;
let root = "";

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "synod-starts-"));
  for (const node of [low, high]) mkdirSync(join(root, `data${node}`, `node-${node}`), { recursive: true });
  onTestFinished(() => rmSync(root, { recursive: true }));
});

const folderOf = (node: number): string => join(root, `data${node}`);
const startsOf = (node: number): NodeStarts => new NodeStarts(folderOf(node), node);

interface Life {
  readonly node: number;
  readonly gate: NodeGate;
  readonly starts: NodeStarts;
  /** Of an earlier release, which knows nothing of starts. */
  readonly isEarlier: boolean;
  readonly failures: string[];
}

function start(node: number, isEarlier = false): Life {
  if (!isEarlier) startsOf(node).begin();
  const starts = startsOf(node);
  const failures: string[] = [];
  const gate = new NodeGate({
    node,
    protocol: "multi",
    cluster: "orders",
    machine: "kv/1",
    folder: folderOf(node),
    disk: `disk ${node}`,
    rejoins: false,
    access: leaderAccess([low, high]),
    listen: { host: "127.0.0.1", port: 0 },
    advertise: `127.0.0.1:410${node}`,
    nodes: {},
    tls: undefined,
    tokens: [],
    book: new AddressBook({}),
    starts,
    outdated: ({ message }) => void failures.push(message),
  });
  return { node, gate, starts, isEarlier, failures };
}

/** The node with the higher number calls the other; each then says its latest start. */
function meet(caller: Life, called: Life): void {
  const peer = { certificate: undefined, address: "127.0.0.1:50000" };
  const aboutOf = ({ gate, isEarlier }: Life) => {
    const { starts, ...about } = gate.introduce();
    return isEarlier ? about : { ...about, starts };
  };
  const synod = { oldest: 1, newest: 1 };
  const hello = {
    synod,
    endpoint: endpointOfNode(caller.node),
    instance: `${caller.starts.latest}`,
    about: aboutOf(caller),
  };
  called.gate.admit(hello, peer, undefined);
  caller.gate.recognise({ synod: 1, endpoint: endpointOfNode(called.node), about: aboutOf(called) }, peer);
  for (const [one, other] of [
    [caller, called],
    [called, caller],
  ] as const) {
    if (!one.isEarlier && !other.isEarlier) other.gate.reportedStart(one.node, one.starts.latest);
  }
}

/** Puts the folder back as it was when this was called. */
function copyOf(node: number): () => void {
  const folder = folderOf(node);
  const copy = join(root, `copy${node}`);
  cpSync(folder, copy, { recursive: true });
  return () => {
    rmSync(folder, { recursive: true });
    cpSync(copy, folder, { recursive: true });
  };
}

const old = expect.stringMatching(/node-\d: this is an old copy of the folder, which lacks the node's later promises$/);

test.each([low, high])(
  "node %i learns from the other one that its folder is an old copy, and stops for good",
  (node) => {
    const other = node === low ? high : low;
    const meeting = (one: Life, two: Life): void => (one.node > two.node ? meet(one, two) : meet(two, one));
    meeting(start(node), start(other));
    const putBack = copyOf(node);
    const before = start(node);
    meeting(before, start(other));
    expect(before.failures).toEqual([]);
    putBack();
    const forgetful = start(node);
    meeting(forgetful, start(other));
    expect(forgetful.failures).toEqual([old]);
    // Also where the others are down, and however often it is started.
    for (let again = 0; again < 3; again++) expect(start(node).starts.failure?.message).toEqual(old);
    const refused = start(node);
    meeting(refused, start(other));
    expect(refused.failures).toEqual([]);
    expect(refused.starts.latest).toBeUndefined();
  },
);

test("a node is recognized after many starts while the others were down or ran an earlier release", () => {
  meet(start(high), start(low));
  for (let times = 0; times < 3; times++) start(high);
  meet(start(high), start(low, true));
  meet(start(high, true), start(low));
  const caller = start(high);
  const called = start(low);
  meet(caller, called);
  expect([caller, called].flatMap(({ failures }) => failures)).toEqual([]);
});

test("a copy made while the node ran is old once the node has recorded that it still runs", async () => {
  const running = start(high);
  const other = start(low);
  meet(running, other);
  const putBack = copyOf(high);
  await running.starts.recordRunning();
  other.gate.reportedStart(high, running.starts.latest);
  await other.gate.keepStarts();
  meet(running, start(low));
  expect(running.failures).toEqual([]);
  putBack();
  const forgetful = start(high);
  meet(forgetful, start(low));
  expect(forgetful.failures).toEqual([old]);
});

test("a running node does not write its mark into an old copy that has replaced its folder", async () => {
  const { starts } = start(high);
  const putBack = copyOf(high);
  await starts.recordRunning();
  putBack();
  await expect(starts.recordRunning()).rejects.toThrow("an old copy has replaced this folder");
});

test("a copy from before the upgrade is old, too", () => {
  meet(start(high, true), start(low));
  const putBack = copyOf(high);
  meet(start(high), start(low));
  putBack();
  const forgetful = start(high);
  meet(forgetful, start(low));
  expect(forgetful.failures).toEqual([old]);
});

test("an invalid start mark does not make a folder look old", () => {
  const life = start(high);
  for (const said of [undefined, null, 7, {}, "", "9", "9.zz.0", `${"9".repeat(40)}.0123456789abcdef.0`])
    life.starts.addRemembered(said);
  expect(life.starts.failure).toBeUndefined();
});

test("a crash while a start is recorded does not make a folder look old, and the rest of a lost folder is refused", () => {
  const beside = join(folderOf(high), `node-${high}.start`);
  startsOf(high).begin();
  cpSync(beside, join(root, "before"));
  startsOf(high).begin();
  cpSync(join(root, "before"), beside);
  expect(startsOf(high).failure).toBeUndefined();
  startsOf(high).begin();
  rmSync(join(folderOf(high), `node-${high}`, "starts"));
  startsOf(high).begin();
  expect(startsOf(high).failure).toMatchObject({ reason: "corrupt" });
  startsOf(high).beginAsNewMember();
  expect(startsOf(high).failure).toBeUndefined();
});

test("an old copy stops even if its disk cannot record that", () => {
  const putBack = copyOf(high);
  meet(start(high), start(low));
  putBack();
  const forgetful = start(high);
  mkdirSync(join(folderOf(high), `node-${high}.start.new`));
  expect(() => meet(forgetful, start(low))).toThrow("EISDIR");
  meet(forgetful, start(low));
  expect(forgetful.failures).toEqual([old]);
});

test("a node that a recovery has replaced stops at once, and records that when its disk works again", () => {
  const replaced = vi.fn();
  const generation = new Generation(root, false, replaced);
  mkdirSync(join(root, "generation.json.new"));
  for (const said of [7, undefined]) expect(() => generation.hear(said)).toThrow("cannot be recorded");
  rmSync(join(root, "generation.json.new"), { recursive: true });
  expect(() => generation.hear(undefined)).toThrow("recovered without this node");
  expect(replaced).toHaveBeenCalledOnce();
  expect(readGeneration(root)).toMatchObject({ generation: 0, isReplaced: true });
});
