/** A peer whose disk or files fail while it joins. */
import { connect } from "@synod/client";
import { freePorts, NetworkTransport } from "@synod/transports/network";
import { isThere, lockFolder } from "@synod/storage/internal";
import { cpSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { keysFromSecret } from "../src/certificates/secret.ts";
import type { PeerConfig } from "../src/config/node-config.ts";
import { Peer } from "../src/internal.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { newFile, newFolder } from "./folders.ts";

const anyPort = { host: "127.0.0.1", port: 0 };
const settings = { protocol: "multi", tls: "plain", observe: anyPort, clients: { tokens: [] } } as const;

async function peersOf(count: number) {
  const peers = (await freePorts(count)).map((port) => ({ ...anyPort, port }));
  const notices: string[] = [];
  const start = async (index: number, more: Partial<PeerConfig> = {}): Promise<Peer> => {
    const own = peers[index] ?? anyPort;
    const config = { ...settings, data: newFolder(), name: `peer${index}`, listen: own, advertise: own, peers };
    const peer = await Peer.start({ ...config, ...more }, { onNotice: (notice) => void notices.push(notice) });
    onTestFinished(() => peer.close());
    return peer;
  };
  return { start, notices };
}

test("a peer waits for its disk, and takes only one number", async () => {
  const { start } = await peersOf(3);
  const first = await Promise.all([start(0), start(1), start(2)]);
  await Promise.all(first.map((peer) => peer.connection()));
  await first[2]?.close();

  const makeRoom = vi.spyOn(PeerFolder.prototype, "makeRoom");
  onTestFinished(() => makeRoom.mockRestore());
  for (const code of ["EIO", "ENOSPC", "ESTALE"]) {
    makeRoom.mockImplementationOnce(() => {
      throw Object.assign(new Error("the disk fails"), { code });
    });
  }
  const wiped = await start(2);
  await wiped.connection();
  expect(wiped.node).toBe(4);
  expect(makeRoom).toHaveBeenCalledTimes(4);
});

test("a peer waits with the start of its node while its key and certificate are replaced one at a time", async () => {
  const secret = "a secret for this test";
  const { authority, certificate, key } = keysFromSecret(secret);
  const next = keysFromSecret(secret);
  const tls = { authority: newFile("a", authority), certificate: newFile("c", certificate), key: newFile("k", key) };
  const { start, notices } = await peersOf(2);
  const peer = await start(0, { tls });
  writeFileSync(tls.key, next.key);
  await start(1, { tls: { secret } });
  await expect.poll(() => notices.join("\n")).toMatch(/peer0 waits: .*not the key of/);
  writeFileSync(tls.certificate, next.certificate);
  await peer.connection();
  expect(peer.node).toBe(1);
});

test("a peer replaces its node if a damaged file ends the node's thread at the start", async () => {
  const { start } = await peersOf(3);
  const data = newFolder();
  const first = await Promise.all([start(0), start(1), start(2, { data })]);
  await Promise.all(first.map((peer) => peer.connection()));
  await first[2].close();
  writeFileSync(join(data, "node-3", "disks.json"), "{");
  const again = await start(2, { data });
  await again.connection();
  expect(again.node).toBe(4);
});

test("a peer that has lost its node listens again after a lack of files", async () => {
  const { start } = await peersOf(3);
  const data = newFolder();
  const first = await Promise.all([start(0), start(1), start(2, { data })]);
  await Promise.all(first.map((peer) => peer.connection()));
  await first[2].close();
  rmSync(join(data, "node-3", "cluster.json"));
  const again = await start(2, { data });
  const listen = vi.spyOn(NetworkTransport.prototype, "listen");
  onTestFinished(() => listen.mockRestore());
  listen.mockRejectedValueOnce(Object.assign(new Error("listen: too many open files"), { code: "EMFILE" }));
  await again.connection();
  expect(again.node).toBe(4);
  expect(listen).toHaveBeenCalledTimes(2);
});

test("a peer whose folder is emptied while it runs locks it again, and replaces its node", async () => {
  const { start } = await peersOf(3);
  const data = newFolder();
  const tls = { secret: "a secret for this test" };
  const peers = await Promise.all([start(0, { tls }), start(1, { tls }), start(2, { tls, data })]);
  const connections = await Promise.all(peers.map((peer) => peer.connection()));
  await using cluster = await connect(connections[0] ?? { endpoints: [], tls: "plain" });
  const client = cluster.client();
  await client.put("key", "value");
  await expect.poll(() => new PeerFolder(data).metBy(3)).toHaveLength(2);
  for (const name of readdirSync(data)) rmSync(join(data, name), { recursive: true, maxRetries: 5 });
  await expect.poll(async () => (await client.put("key", "value"), peers[2]?.node), { timeout: 60_000 }).toBe(4);
  await peers[2]?.connection();
  expect(() => lockFolder(data)).toThrow("in use");
});

test("a peer waits while its folder is gone, and does not start from a copy that arrives meanwhile", async () => {
  const { start, notices } = await peersOf(1);
  const above = newFolder();
  const data = join(above, "data");
  const copy = join(above, "copy");
  const peer = await start(0, { data });
  const logged = (text: string) => expect.poll(() => notices.join("\n")).toContain(text);
  {
    await using cluster = await connect(await peer.connection());
    cpSync(data, copy, { recursive: true });
    await cluster.client().put("order", "paid");
    rmSync(data, { recursive: true, maxRetries: 5 });
    await expect(cluster.client().put("order", "shipped", { deadlineMs: 1000 })).rejects.toThrow();
  }
  await logged(`its data folder ${data} is gone`);
  renameSync(copy, data);
  await peer.close();
  await start(0, { data });
  await logged("this is an old copy of the folder");
});

test("a peer also waits if its folder goes in the middle of a round, and does not create it again", async () => {
  const { start, notices } = await peersOf(1);
  const data = newFolder();
  const { keep } = PeerFolder.prototype;
  const spy = vi.spyOn(PeerFolder.prototype, "keep").mockImplementation(function (this: PeerFolder, change) {
    if (change.isAlone === true) rmSync(data, { recursive: true, maxRetries: 5 });
    keep.call(this, change);
  });
  onTestFinished(() => spy.mockRestore());
  await start(0, { data, tls: { secret: "a secret for this test" } });
  await expect.poll(() => notices.join("\n")).toMatch(/is gone|has stopped: restart/);
  expect(notices.join("\n")).toContain(`its data folder ${data} is gone`);
  expect(isThere(data)).toBe(false);
});
