import { freePorts, showPlace } from "@synod/transports/internal/network";
import { expect, test } from "vitest";
import { Peer } from "../src/internal.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { newFolder } from "./folders.ts";
import { soon } from "./patience.ts";

test("the only announced member works although its advertised address does not lead back to it", async () => {
  const anyPort = { host: "127.0.0.1", port: 0 };
  const [listen = anyPort, advertise = anyPort] = (await freePorts(2)).map((port) => ({ ...anyPort, port }));
  const peerUrls = [`http://${showPlace(advertise)}`];
  const config = {
    ...{ data: newFolder(), name: "one", listen, advertise, peers: [advertise], size: 1, observe: anyPort },
    ...({ protocol: "multi", tls: "plain", clients: { tokens: [] } } as const),
  };
  const announced = { listed: new Map([["one", peerUrls]]), peerUrls, clientUrls: [] };
  await using _peer = await Peer.start(config, { announced, onNotice: () => undefined });
  // It stores these after it has read them from the log, as a client of its own node.
  await expect.poll(() => new PeerFolder(config.data).record.memberAddresses, soon).toEqual([showPlace(advertise)]);
});
