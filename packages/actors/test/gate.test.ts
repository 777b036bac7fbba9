import { leaderAccess } from "@synod/protocol";
import type { Hello } from "@synod/transports/network";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemberFacts } from "../src/member-facts.ts";
import { AddressBook } from "../src/network/address-book.ts";
import { NodeGate } from "../src/network/gate.ts";
import { KnownDisks, newDisk } from "../src/network/known-disks.ts";
import { NodeStarts } from "../src/node-starts.ts";

/** What an end of the first version of the wire said of itself. */
function saidInVersion1(name: string): Hello {
  return JSON.parse(readFileSync(new URL(`../../transports/test/wire-1/${name}`, import.meta.url), "utf8"));
}

test("a node accepts nodes and clients of the first wire version, and understands their greetings", () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-gate-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const book = new AddressBook({});
  const facts = new MemberFacts(undefined, 1);
  const gate = new NodeGate({
    facts,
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
    book,
    starts: new NodeStarts(folder, 1),
    outdated: (failure) => expect.unreachable(failure.message),
  });
  const peer = { certificate: undefined, address: "127.0.0.1:50000" };
  const told = { cluster: "orders", protocol: "multi", machine: "kv/1" };
  expect(gate.admit(saidInVersion1("node-hello.txt"), peer, undefined).about).toMatchObject(told);
  expect(book.nodes).toEqual({ 1: "127.0.0.1:4101", 2: "127.0.0.1:4102" });
  expect(gate.admit(saidInVersion1("client-hello.txt"), peer, undefined).about).toMatchObject({ may: "administer" });
  expect(gate.clientCount).toBe(1);
  // The node is identified by its disk, and is refused with another one.
  const hello = saidInVersion1("node-hello.txt");
  const elsewhere = { ...hello, about: { ...hello.about, disk: "another" } };
  expect(() => gate.admit(elsewhere, peer, undefined)).toThrow("disk");
  // Two that live at once have copies of one disk: the later one has to wait until the other has ended.
  const copy = { ...hello, instance: "another life" };
  expect(() => gate.admit(copy, peer, hello.instance)).toThrow("node 2 is connected from another process");
  gate.admit(hello, peer, hello.instance);
  gate.admit(copy, peer, undefined);
  // Its own greeting has the facts of this moment, which include failed migrations.
  vi.spyOn(facts, "greeting", "get").mockReturnValue({ failed: ["machine 2"] });
  expect(gate.introduce()).toMatchObject({ facts: { failed: ["machine 2"] } });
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
  const [first, second, anew] = [newDisk(), newDisk(), newDisk(true)];
  const disks = new KnownDisks({ folder, rejoins: true });
  disks.check(2, first);
  expect(() => disks.check(2, second)).toThrow("--joining true");
  disks.check(2, anew);
  for (const disk of [first, anew]) new KnownDisks({ folder, rejoins: true }).check(2, disk);
  expect(() => disks.check(2, second)).toThrow("another disk before");
  const others = new KnownDisks({ folder, rejoins: false });
  expect(() => others.check(2, newDisk(true))).toThrow("with a new number");
});
