import { NodeClock, NodeStarts } from "@synod/actors/internal";
import { AppliedValues } from "@synod/driver/internal";
import { addressOf, clientOfNode, everyReplica, leaderAccess } from "@synod/protocol/internal";
import { encodeClose } from "@synod/replica";
import { clientsOfProcess, endpointOfNode, freePorts, NetworkTransport } from "@synod/transports/internal/network";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { AddressBook } from "../../src/network/address-book.ts";
import { Agreement } from "../../src/network/agreement.ts";
import { NodeLink } from "../../src/network/node-link.ts";

interface Own {
  readonly folder?: string;
  /** The port under which the node says that it is reached. */
  readonly advertised?: number;
  readonly applied?: AppliedValues;
  readonly clientUrl?: string;
}

/** The link of a node that was told of these others, by their ports. */
function newLink(
  node: number,
  port: number,
  others: Readonly<Record<number, number>>,
  { folder = newFolder(), advertised = port, applied, clientUrl }: Own = {},
) {
  const notices: string[] = [];
  const agreement = applied && new Agreement(applied);
  const link = new NodeLink({
    clock: new NodeClock(),
    node,
    protocol: "multi",
    cluster: "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11",
    machine: "key-value",
    folder,
    disk: `disk ${node}`,
    rejoins: false,
    access: leaderAccess([1, 2, 3]),
    listen: { host: "127.0.0.1", port },
    advertise: `127.0.0.1:${advertised}`,
    nodes: Object.fromEntries(Object.entries(others).map(([other, at]) => [other, `127.0.0.1:${at}`])),
    clientUrl,
    tls: undefined,
    tokens: [],
    outdated: ({ message }) => void notices.push(`outdated: ${message}`),
    differs: ({ message }) => void notices.push(`differs: ${message}`),
    starts: new NodeStarts(folder, node),
    ...(agreement && { endRound: async (...round) => agreement.endRound(...round) }),
    notice: (message, event) => void notices.push(`${event}: ${message}`),
    answer: async () => undefined,
    revoked: () => undefined,
  });
  link.isMigrating = false;
  onTestFinished(() => link.transport.close());
  return { link, notices };
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "synod-link-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A port on which no program listens during the test, because an outgoing connection uses it. */
async function silentPort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const holder = connect(port, "127.0.0.1");
  onTestFinished(() => {
    holder.destroy();
    server.close();
  });
  await once(holder, "connect");
  return holder.localPort ?? 0;
}

test("a node reports once for each other node that it cannot be reached, with its address", async () => {
  const first = await silentPort();
  const second = await silentPort();
  const { link, notices } = newLink(3, 0, { 1: first, 2: second });
  await link.open();
  await expect.poll(() => link.report().refused.failed).toBeGreaterThan(6);
  expect(notices.toSorted()).toEqual([
    `disconnected: node 1 at 127.0.0.1:${first} cannot be reached: nothing listens there (ECONNREFUSED): is it started?`,
    `disconnected: node 2 at 127.0.0.1:${second} cannot be reached: nothing listens there (ECONNREFUSED): is it started?`,
  ]);
});

test("the client URL of a node that is down outlasts a restart, reaches a new node, and changes only by its own word", async () => {
  const [first = 0, second = 0, third = 0] = await freePorts(3);
  const folders = [newFolder(), newFolder(), newFolder()];
  const start = async (node: number, clientUrl?: string) => {
    const own = { folder: folders[node - 1] ?? "", ...(clientUrl && { clientUrl }) };
    const { link } = newLink(node, [first, second, third][node - 1] ?? 0, { 1: first, 2: second }, own);
    await link.open();
    return link;
  };
  const one = await start(1, "http://one:2379");
  const two = await start(2, "http://two:2379");
  const both = { 1: "http://one:2379", 2: "http://two:2379" };
  await expect.poll(() => two.clientUrls.all).toEqual(both);
  one.close();
  two.close();

  await start(2, "http://two:2379");
  const three = await start(3);
  await expect.poll(() => three.clientUrls.all).toEqual(both);
  await start(1);
  await expect.poll(() => three.clientUrls.all).toEqual({ 2: "http://two:2379" });
});

test("a node that has left is called less often, and a node that will join as often as all others", async () => {
  const ports = [await silentPort(), await silentPort(), await silentPort()] as const;
  const { link } = newLink(5, 0, { 1: ports[0], 2: ports[1], 4: ports[2] });
  await link.open();
  const dial = vi.spyOn(link.transport, "dial");
  link.setMembers([2, 3]);
  expect(dial.mock.calls.map(([{ port }, pauseMs]) => [port, pauseMs])).toEqual([
    [ports[0], 60_000],
    [ports[1], undefined],
    [ports[2], undefined],
  ]);
});

test("a main of cheap that is absent is called as often as a member", async () => {
  const port = await silentPort();
  const { link } = newLink(2, 0, { 1: port });
  await link.open();
  const dial = vi.spyOn(link.transport, "dial");
  link.setMembers([2, 3], [1]);
  expect(dial.mock.calls).toEqual([[{ host: "127.0.0.1", port }]]);
});

test("a member at the address of a node that has left is called as often as other members", async () => {
  const [port = 0, own = 0] = await freePorts(2);
  const { link } = newLink(3, own, { 1: port, 2: port });
  await link.open();
  const dial = vi.spyOn(link.transport, "dial");
  link.setMembers([1, 3]);
  expect(dial.mock.lastCall).toEqual([{ host: "127.0.0.1", port }]);
});

test("a node finds a node that joined later through the others", async () => {
  const [first = 0, second = 0, third = 0] = await freePorts(3);
  const one = newLink(1, first, {}).link;
  const late = newLink(2, second, { 1: first }).link;
  const joining = newLink(3, third, { 1: first }).link;
  await one.open();
  await joining.open();
  await expect.poll(() => joining.report().connectedNodes).toEqual([1]);
  await late.open();
  await expect.poll(() => joining.report().connectedNodes).toEqual([1, 2]);
});

test("a node that has moved is found at the address that others report", async () => {
  const [first = 0, second = 0, third = 0] = await freePorts(3);
  const one = newLink(1, first, {}).link;
  const moved = newLink(2, second, { 1: first }).link;
  const other = newLink(3, third, { 1: first, 2: await silentPort() }).link;
  for (const link of [one, moved, other]) await link.open();
  await expect.poll(() => other.report().connectedNodes.toSorted()).toEqual([1, 2]);
});

test("a member is called as often as before if another node is reported at its address", async () => {
  const [first = 0, fourth = 0] = await freePorts(2);
  const place = { host: "127.0.0.1", port: await silentPort() };
  const one = newLink(1, first, { 2: place.port }).link;
  const { link } = newLink(4, fourth, { 1: first, 2: await silentPort(), 3: place.port });
  const dial = vi.spyOn(link.transport, "dial");
  const takeHint = vi.spyOn(AddressBook.prototype, "takeHint");
  onTestFinished(() => takeHint.mockRestore());
  for (const each of [one, link]) await each.open();
  await expect.poll(() => takeHint.mock.results.map(({ value }) => value)).toContainEqual(place);
  expect(dial.mock.calls.findLast(([{ port }]) => port === place.port)).toEqual([place]);
});

test("nodes that joined later find each other when they all start at once and the first nodes have left", async () => {
  const [first = 0, second = 0, third = 0] = await freePorts(3);
  const folders = [newFolder(), newFolder()] as const;
  const one = newLink(1, first, {}).link;
  const before = [
    newLink(2, second, { 1: first }, { folder: folders[0] }).link,
    newLink(3, third, { 1: first }, { folder: folders[1] }).link,
  ];
  for (const link of [one, ...before]) await link.open();
  await expect.poll(() => before[1]?.report().connectedNodes.toSorted()).toEqual([1, 2]);
  for (const link of [one, ...before]) link.transport.close();
  const after = [
    newLink(2, second, { 1: first }, { folder: folders[0] }).link,
    newLink(3, third, { 1: first }, { folder: folders[1] }).link,
  ];
  for (const link of after) await link.open();
  await expect.poll(() => after[1]?.report().connectedNodes).toEqual([2]);
});

test("a node that reports a wrong address stays connected, and is found again once it reports the right one", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const own = { folder: newFolder(), advertised: await silentPort() };
  const wrong = newLink(1, first, {}, own).link;
  const { link, notices } = newLink(2, second, { 1: first });
  await wrong.open();
  await link.open();
  const silence = `node 1 at 127.0.0.1:${own.advertised} cannot be reached`;
  await expect.poll(() => notices.join()).toContain(silence);
  expect(link.report().connectedNodes).toEqual([1]);
  wrong.transport.close();
  await expect.poll(() => link.report().connectedNodes).toEqual([]);
  await newLink(1, first, {}, { folder: own.folder }).link.open();
  await expect.poll(() => link.report().connectedNodes).toEqual([1]);
});

test("a node that took the address of another one keeps its connections, and callers learn that the other has moved", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const two = newLink(2, second, { 1: first });
  const four = newLink(4, first, { 1: first, 2: second });
  for (const { link } of [four, two]) await link.open();
  for (const { link } of [two, four]) await expect.poll(() => link.report().refused.elsewhere).toBeGreaterThan(1);
  await expect.poll(() => [two, four].map(({ link }) => link.report().connectedNodes)).toEqual([[4], [2]]);
  expect(two.notices).toContain(
    `refused: node 1 at 127.0.0.1:${first} refused the connection: node 4 now has that address, and will call node 2 itself`,
  );
  for (const { link, notices } of [two, four]) {
    expect(link.report().refused.mismatch).toBe(0);
    expect(notices.filter((notice) => / node [24] is not connected/.test(notice))).toEqual([]);
  }
});

test("a member is called as often as before once the node that took its address has ended", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const two = newLink(2, second, { 1: first }).link;
  const three = newLink(3, first, { 2: second }).link;
  const dial = vi.spyOn(two.transport, "dial");
  const place = { host: "127.0.0.1", port: first };
  for (const link of [two, three]) await link.open();
  await expect.poll(() => two.report().connectedNodes).toEqual([3]);
  await expect.poll(() => dial.mock.lastCall).toEqual([place, 60_000]);
  dial.mockClear();
  three.close();
  await expect.poll(() => dial.mock.calls).toContainEqual([place]);
});

/** Like a name for which the DNS may still have an old address, which another node has got since. Resolves with its port. */
async function nameOf(target: () => number): Promise<number> {
  const name = createServer((socket) => {
    const onward = connect(target(), "127.0.0.1");
    for (const each of [socket, onward]) each.on("error", () => each.destroy());
    socket.pipe(onward).pipe(socket);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void name.close());
  await once(name, "listening");
  return (name.address() as AddressInfo).port;
}

test("a member is called again after its address has led to another member for a while", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  let target = second;
  const advertised = await nameOf(() => target);
  await newLink(2, second, {}).link.open();
  const { link, notices } = newLink(3, 0, { 1: advertised, 2: second });
  await link.open();
  await expect.poll(() => notices).toContain("connected: node 2 is connected");
  await newLink(1, first, {}, { advertised }).link.open();
  target = first;
  await expect.poll(() => link.report().connectedNodes.toSorted()).toEqual([1, 2]);
});

test("calls for a member whose address leads to another one do not replace the connection to that one", async () => {
  const [second = 0] = await freePorts(1);
  const old = await nameOf(() => second);
  await newLink(2, second, {}).link.open();
  const { link, notices } = newLink(3, 0, { 2: second });
  await link.open();
  await expect.poll(() => link.report().connectedNodes).toEqual([2]);
  const sentBytes = (): number => link.transport.progressOf(endpointOfNode(2))?.sentBytes ?? 0;
  link.transport.say(endpointOfNode(2), " ".repeat(10_000));
  link.locate({ 1: `127.0.0.1:${old}` });
  await expect.poll(() => link.report().refused.elsewhere).toBeGreaterThan(1);
  expect(sentBytes()).toBeGreaterThan(10_000);
  expect(notices.filter((notice) => notice.includes("node 1"))).toEqual([
    `refused: node 1 at 127.0.0.1:${old} refused the connection: that address leads to node 2, which is already connected`,
  ]);
});

test("two members that have swapped their addresses are both found", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  await newLink(2, first, { 1: second }).link.open();
  const { link } = newLink(3, 0, { 1: first, 2: second });
  await link.open();
  await expect.poll(() => link.report().connectedNodes).toEqual([2]);
  await newLink(1, second, {}).link.open();
  await expect.poll(() => link.report().connectedNodes.toSorted()).toEqual([1, 2]);
});

test("nodes find out that they have applied different values, and stop if no majority agrees with them", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const applied = [new AppliedValues(), new AppliedValues()] as const;
  applied.forEach((values, node) => values.add(1, Uint8Array.of(node)));
  const both = [
    newLink(1, first, {}, { applied: applied[0] }),
    newLink(2, second, { 1: first }, { applied: applied[1] }),
  ];
  for (const { link } of both) await link.open();
  const seen = (): readonly boolean[] =>
    both.map(({ link, notices }) => {
      void link.exchangeDigests();
      return notices.some((notice) => notice.startsWith("differs")) && link.report().differentNodes.length === 1;
    });
  await expect.poll(seen).toEqual([true, true]);
  expect(both[1]?.notices).toContain("different: node 1 has applied other commands in slots 1 to 1 than node 2");
});

test("two members that agree continue when the replacement of the third one connects, and forget it once it has left", async () => {
  const ports = await freePorts(4);
  const places = (below: number) => Object.fromEntries(ports.slice(0, below - 1).map((port, at) => [at + 1, port]));
  const all = ports.map((port, at) => {
    const applied = new AppliedValues();
    if (at < 3) applied.add(1, Uint8Array.of(at === 2 ? 1 : 0));
    return newLink(at + 1, port, places(at + 1), { applied });
  });
  for (const { link } of all) await link.open();
  const [first] = all;
  await expect.poll(() => all.map(({ link }) => link.connectedNodes.length)).toEqual([3, 3, 3, 3]);
  const hasStopped = (each: typeof first) => each?.notices.some((notice) => notice.startsWith("differs"));
  const round = () => Promise.all(all.map(({ link }) => link.exchangeDigests()));
  await expect.poll(() => round().then(() => first?.link.report().differentNodes)).toEqual([3]);
  for (let count = 0; count < 3; count++) await round();
  expect(hasStopped(first)).toBe(false);
  first?.link.setMembers([1, 2, 4]);
  await round();
  expect(first?.link.report().differentNodes).toEqual([]);
});

test("a client's request must be one whole command, because a leader joins it with those of others", async () => {
  const [port = 0] = await freePorts(1);
  const { link } = newLink(1, port, {});
  await link.open();
  const client = addressOf("client", clientsOfProcess);
  const gate = { introduce: () => ({}), admit: () => ({ about: {} }), recognise: () => undefined };
  const transport = new NetworkTransport({ endpoint: client, instance: "a client", tls: undefined, gate });
  onTestFinished(() => transport.close());
  transport.dial({ host: "127.0.0.1", port });
  await expect.poll(() => link.report().clients).toBe(1);
  const whole = encodeClose({ client, replyTo: everyReplica }, 1);
  const commands = [whole, whole.subarray(1), whole.subarray(0, -1), Buffer.concat([whole, whole]), new Uint8Array(0)];
  expect(commands.map((command) => link.admits(client, { kind: "Request", command }))).toEqual([
    true,
    false,
    false,
    false,
    false,
  ]);
  // While the store is converted, only plain messages and the sessions of nodes pass.
  link.isMigrating = true;
  expect(link.admits(client, { kind: "Request", command: whole })).toBe(false);
  expect(link.admits(client, { kind: "Publish" })).toBe(true);
  expect(link.admits(addressOf("client", clientOfNode(2, 0)), { kind: "Request", command: whole })).toBe(true);
  transport.close();
  await expect.poll(() => link.report().clients).toBe(0);
});

test("a node stops its roles when it finds an old copy in place of its folder", async () => {
  const folder = newFolder();
  mkdirSync(join(folder, "node-1"));
  const { link, notices } = newLink(1, 0, {}, { folder });
  await link.open();
  const starts = join(folder, "node-1", "starts");
  const copy = readFileSync(starts);
  await link.recordRunning();
  expect(notices).toEqual([]);
  writeFileSync(starts, copy);
  await link.recordRunning();
  expect(notices).toEqual([expect.stringMatching(/^outdated: .*an old copy has replaced this folder/)]);
});

const leaked = { key: "ab".repeat(32), name: "client billing", atMs: 1 };

/** Connects as a client. The result asks a question after these texts, and resolves with the only answer. */
async function clientOf(port: number) {
  const gate = { introduce: () => ({}), admit: () => ({ about: {} }), recognise: () => undefined };
  const answers: unknown[] = [];
  const events = {
    said: (_: number, text: string) => void ("id" in JSON.parse(text) && answers.push(JSON.parse(text))),
  };
  const endpoint = addressOf("client", clientsOfProcess);
  const transport = new NetworkTransport({ endpoint, instance: "a client", tls: undefined, gate, events });
  onTestFinished(() => transport.close());
  transport.dial({ host: "127.0.0.1", port });
  await expect.poll(() => transport.connected.size).toBe(1);
  return async (question: object, ...before: readonly string[]): Promise<unknown> => {
    for (const text of [...before, JSON.stringify({ id: 1, ...question })]) transport.say(endpointOfNode(1), text);
    await expect.poll(() => answers.length).toBe(1);
    return answers.pop();
  };
}

test("a question whose id is nested too deeply to be repeated is ignored, and the node answers the next one", async () => {
  const [port = 0] = await freePorts(1);
  await newLink(1, port, {}).link.open();
  const ask = await clientOf(port);
  const nested = `{"ask":"certificates","id":${"[".repeat(100_000)}${"]".repeat(100_000)}}`;
  expect(await ask({ ask: "certificates" }, nested)).toMatchObject({ id: 1, answer: { revoked: [] } });
});

test("a node that cannot store a revoked key says so, refuses the key, and stores it later", async () => {
  const [port = 0] = await freePorts(1);
  const folder = newFolder();
  const { link } = newLink(1, port, {}, { folder });
  await link.open();
  const revoke = vi.spyOn(link.transport, "revoke");
  const ask = await clientOf(port);
  const question = { ask: "revoke", revoked: [leaked] };
  mkdirSync(join(folder, "revoked.json.new"));
  expect(await ask(question)).toMatchObject({ refused: expect.stringContaining("cannot store them yet") });
  expect(revoke).toHaveBeenLastCalledWith([leaked.key]);
  rmSync(join(folder, "revoked.json.new"), { recursive: true });
  await expect.poll(() => ask(question)).toMatchObject({ answer: true });
  expect(JSON.parse(readFileSync(join(folder, "revoked.json"), "utf8"))).toEqual([leaked]);
});

test("a node refuses the keys in its folder from its start, and tells a node that was down", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const folder = newFolder();
  writeFileSync(join(folder, "revoked.json"), JSON.stringify([leaked]));
  const links = [newLink(1, first, {}, { folder }).link, newLink(2, second, { 1: first }).link];
  for (const link of links) {
    const revoke = vi.spyOn(link.transport, "revoke");
    link.revocations.load();
    await link.open();
    await expect.poll(() => revoke.mock.lastCall).toEqual([[leaked.key]]);
  }
});
