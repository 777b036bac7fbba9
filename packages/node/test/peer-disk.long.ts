/** A peer whose disk fails while it joins. */
import { freePorts } from "@synod/transports/network";
import { expect, onTestFinished, test, vi } from "vitest";
import { Peer } from "../src/internal.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { newFolder } from "./folders.ts";

const anyPort = { host: "127.0.0.1", port: 0 };
const settings = { protocol: "multi", tls: "plain", observe: anyPort, clients: { tokens: [] } } as const;

test("a peer waits for its disk, and takes only one number", async () => {
  const peers = (await freePorts(3)).map((port) => ({ ...anyPort, port }));
  const start = async (index: number): Promise<Peer> => {
    const own = peers[index] ?? anyPort;
    const config = { ...settings, data: newFolder(), name: `peer${index}`, listen: own, advertise: own, peers };
    const peer = await Peer.start(config, { onNotice: () => undefined });
    onTestFinished(() => peer.close());
    return peer;
  };
  const first = await Promise.all([0, 1, 2].map(start));
  await Promise.all(first.map((peer) => peer.connection()));
  await first[2]?.close();

  const makeRoom = vi.spyOn(PeerFolder.prototype, "makeRoom");
  onTestFinished(() => makeRoom.mockRestore());
  for (const code of ["EIO", "ENOSPC", "ESTALE"]) {
    makeRoom.mockImplementationOnce(() => {
      throw new Error(`${code}: the disk fails`);
    });
  }
  const wiped = await start(2);
  await wiped.connection();
  expect(wiped.node).toBe(4);
  expect(makeRoom).toHaveBeenCalledTimes(4);
});
