import { newDisk } from "@synod/actors/internal";
import { addressOf, leaderAccess } from "@synod/protocol";
import { clientsOfProcess, endpointOfNode, type Hello, type Peer } from "@synod/transports/internal/network";
import { createHash, type X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Greetings } from "../../src/network/greetings.ts";
import { AddressBook } from "../../src/network/address-book.ts";
import { NodeGate, type NodeGateOptions } from "../../src/network/gate.ts";
import { KnownDisks } from "../../src/network/known-disks.ts";
import { NodeStarts } from "@synod/actors/internal";

/** What an end of the first version of the wire said of itself. */
function saidInVersion1(name: string): Hello {
  return JSON.parse(readFileSync(new URL(`../../../transports/test/wire-1/${name}`, import.meta.url), "utf8"));
}

function newGate(changes: Partial<NodeGateOptions>): NodeGate {
  const folder = mkdtempSync(join(tmpdir(), "synod-gate-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return new NodeGate({
    node: 1,
    protocol: "multi",
    cluster: "orders",
    machine: "kv/1",
    folder,
    disk: "disk 1",
    rejoins: false,
    access: leaderAccess([1, 2, 3]),
    listen: { host: "127.0.0.1", port: 0 },
    advertise: "127.0.0.1:4101",
    nodes: {},
    tls: undefined,
    tokens: [],
    book: new AddressBook({}),
    starts: new NodeStarts(folder, 1),
    outdated: (failure) => expect.unreachable(failure.message),
    ...changes,
  });
}

test("a node accepts nodes and clients of the first wire version, and understands their greetings", () => {
  const book = new AddressBook({});
  const greetings = new Greetings();
  const gate = newGate({ book, greetings });
  const peer = { certificate: undefined, address: "127.0.0.1:50000" };
  const told = { cluster: "orders", protocol: "multi", machine: "kv/1" };
  const earlier = saidInVersion1("node-hello.txt");
  expect(() => gate.admit(earlier, peer, undefined)).toThrow("stores values differently");
  const hello = { ...earlier, about: { ...earlier.about, values: 2 } };
  expect(gate.admit(hello, peer, undefined).about).toMatchObject(told);
  expect(book.nodes).toEqual({ 1: "127.0.0.1:4101", 2: "127.0.0.1:4102" });
  expect(gate.admit(saidInVersion1("client-hello.txt"), peer, undefined).about).toMatchObject({ may: "administer" });
  expect(gate.clientCount).toBe(1);
  // The node is identified by its disk, and is refused with another one.
  const elsewhere = { ...hello, about: { ...hello.about, disk: "another" } };
  expect(() => gate.admit(elsewhere, peer, undefined)).toThrow("disk");
  // Two that live at once have copies of one disk: the later one has to wait until the other has ended.
  const copy = { ...hello, instance: "another life" };
  expect(() => gate.admit(copy, peer, hello.instance)).toThrow("node 2 is connected from another process");
  gate.admit(hello, peer, hello.instance);
  gate.admit(copy, peer, undefined);
  // Its own greeting has the facts of this moment.
  greetings.own = { backup: "/mnt" };
  expect(gate.introduce()).toMatchObject({ facts: { backup: "/mnt" } });
  greetings.own = { store: 3 };
  expect(() => gate.admit(copy, peer, undefined)).toThrow("node 2 runs an earlier release");
});

test("a witness with another disk is sent to synod recover, and another node to a replacement", () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-gate-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const disks = new KnownDisks({ folder, rejoins: false, access: { ...leaderAccess([1, 2]), witnesses: [3] } });
  for (const node of [2, 3]) disks.check(node, newDisk());
  expect(() => disks.check(2, newDisk())).toThrow("synod members replace");
  expect(() => disks.check(3, newDisk())).toThrow("synod recover");
});

test("if lost nodes may join again, a node may return with a declared new disk or an earlier one, but with no other", () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-gate-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const first = newDisk();
  const second = newDisk();
  const anew = newDisk(true);
  const disks = new KnownDisks({ folder, rejoins: true });
  disks.check(2, first);
  expect(() => disks.check(2, second)).toThrow("--joining true");
  disks.check(2, anew);
  for (const disk of [first, anew]) new KnownDisks({ folder, rejoins: true }).check(2, disk);
  expect(() => disks.check(2, second)).toThrow("another disk before");
  const others = new KnownDisks({ folder, rejoins: false });
  expect(() => others.check(2, newDisk(true))).toThrow("with a new number");
});

const cluster = "0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10";
const otherCluster = "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11";
const withTls = { cluster, tls: { authority: "" } };
const withoutCertificate = { certificate: undefined, address: "127.0.0.1:50000" };

/** The other end shows a certificate of the authority. The gate reads only its alternative names. */
function showing(subjectAltName: string): Peer {
  return { ...withoutCertificate, certificate: { subjectAltName } as X509Certificate };
}

const holder = (path: string, of = cluster): Peer => showing(`URI:synod://${of}/${path}`);
const withoutIdentity = showing("DNS:localhost");

function helloOf(endpoint: number, about: Hello["about"], instance = "first"): Hello {
  return { ...saidInVersion1("node-hello.txt"), endpoint, instance, about };
}

const ofNode = (node: number, changes: Hello["about"] = {}): Hello =>
  helloOf(endpointOfNode(node), {
    cluster,
    protocol: "multi",
    machine: "kv/1",
    values: 2,
    disk: `disk ${node}`,
    ...changes,
  });
const ofClient = (about: Hello["about"] = {}, instance?: string): Hello =>
  helloOf(addressOf("client", clientsOfProcess), about, instance);

test.each([
  { end: "calls", node: 3, meet: (gate: NodeGate, peer: Peer) => gate.admit(ofNode(3), peer, undefined) },
  { end: "is called", node: 1, meet: (gate: NodeGate, peer: Peer) => gate.recognise({ ...ofNode(1), synod: 1 }, peer) },
])("a node that $end needs the certificate for its number in this cluster", ({ node, meet }) => {
  const gate = newGate({ ...withTls, node: 2 });
  for (const peer of [withoutCertificate, withoutIdentity, holder("node/4"), holder("client/admin?may=administer")])
    expect(() => meet(gate, peer)).toThrow(`it claims to be node ${node}`);
  expect(() => meet(gate, holder(`node/${node}`, otherCluster))).toThrow(`belongs to the cluster ${otherCluster}`);
  meet(gate, holder(`node/${node}`));
});

test("a node refuses a node with another cluster, protocol or state machine, and a client of another cluster", () => {
  const gate = newGate({ cluster });
  const admit = (hello: Hello) => () => gate.admit(hello, withoutCertificate, undefined);
  for (const hello of [ofNode(2, { cluster: otherCluster }), ofClient({ cluster: otherCluster })])
    expect(admit(hello)).toThrow(`belongs to the cluster ${otherCluster}`);
  expect(admit(ofNode(2, { protocol: "cheap" }))).toThrow("runs the protocol cheap");
  expect(admit(ofNode(2, { machine: "kv/2" }))).toThrow("runs the state machine kv/2");
});

test("a client has the permission of its certificate, and only peers accept one without an identity", () => {
  const node = newGate(withTls);
  const peer = newGate({ ...withTls, isPeer: true });
  const mayOf = (gate: NodeGate, shown: Peer) => gate.admit(ofClient(), shown, undefined).about["may"];
  for (const gate of [node, peer]) {
    for (const may of ["read", "write", "administer"]) expect(mayOf(gate, holder(`client/a?may=${may}`))).toBe(may);
    expect(mayOf(gate, holder("node/2"))).toBe("administer");
    expect(() => mayOf(gate, holder("client/a?may=read", otherCluster))).toThrow("belongs to the cluster");
    expect(() => mayOf(gate, withoutCertificate)).toThrow("show a certificate");
  }
  expect(mayOf(peer, withoutIdentity)).toBe("administer");
  expect(() => mayOf(node, withoutIdentity)).toThrow("show a certificate");
});

test("a client without a certificate has the permission of its token", () => {
  const sha256Of = (token: string): string => createHash("sha256").update(token).digest("hex");
  const tokens = (["read", "write"] as const).map((may) => ({ name: may, may, sha256: sha256Of(`to ${may}`) }));
  const gate = newGate({ ...withTls, tokens });
  const mayOf = (token: string) => gate.admit(ofClient({ token }), withoutCertificate, undefined).about["may"];
  expect(["to read", "to write"].map(mayOf)).toEqual(["read", "write"]);
  for (const token of ["", "to administer", sha256Of("to read")]) expect(() => mayOf(token)).toThrow("not known");
});

test("a connected client keeps its numbers, and may connect again", () => {
  const gate = newGate({});
  gate.admit(ofClient(), withoutCertificate, "first");
  expect(() => gate.admit(ofClient({}, "second"), withoutCertificate, "first")).toThrow("already use these numbers");
});

test("only a client that may administer can stop a node by naming a later generation", () => {
  const replaced = vi.fn();
  const gate = newGate({ ...withTls, replaced });
  const admit = (may: string) => gate.admit(ofClient({ generation: 7 }), holder(`client/a?may=${may}`), undefined);
  admit("write");
  for (const generation of [Infinity, 0.5, "7"])
    gate.admit(ofClient({ generation }), holder("client/a?may=administer"), undefined);
  expect(replaced).not.toHaveBeenCalled();
  expect(() => admit("administer")).toThrow("recovered without this node");
  expect(replaced).toHaveBeenCalledOnce();
});

test("a peer port without TLS admits members and its owner, and others only while the client port does", () => {
  let isOpen = false;
  const gate = newGate({ ownerToken: "of the folder", admitsStrangers: () => isOpen });
  const peer = { certificate: undefined, address: "127.0.0.1:50000" };
  const greet = (about: Hello["about"]) => () =>
    gate.admit({ ...saidInVersion1("client-hello.txt"), about }, peer, undefined);
  for (const about of [{}, { token: "guessed" }, { token: "" }]) expect(greet(about)).toThrow("serves only members");
  expect(greet({ cluster: "guessed" })).toThrow("it belongs to the cluster guessed");
  for (const about of [{ cluster: "orders" }, { isPeer: true }, { token: "of the folder" }]) greet(about)();
  isOpen = true;
  expect(greet({})().about).toMatchObject({ may: "administer" });
});
