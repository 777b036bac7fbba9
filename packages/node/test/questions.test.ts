import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { connect, createServer, type AddressInfo } from "node:net";
import timers from "node:timers";
import { freePorts } from "@synod/transports/network";
import { expect, onTestFinished, test, vi } from "vitest";
import { askAll, listenForPeers } from "../src/peers/questions.ts";

test("a distant peer may take two seconds to open the connection, and two more to answer", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  vi.spyOn(timers, "setTimeout").mockImplementation(setTimeout);
  vi.spyOn(timers, "clearTimeout").mockImplementation(clearTimeout);
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    vi.useRealTimers();
    syncBuiltinESMExports();
  });
  const host = "127.0.0.1";
  const [port = 0] = await freePorts(1);
  const peer = await listenForPeers({ host, port }, undefined, async () => {
    vi.advanceTimersByTime(2000);
    return { token: "t", name: "far", instance: "i", address: "far:4400", listed: [] };
  });
  onTestFinished(() => peer.close());
  await using relay = createServer((socket) => {
    vi.advanceTimersByTime(2000);
    const onward = connect(port, host);
    for (const each of [socket, onward]) each.on("error", () => undefined);
    socket.pipe(onward).pipe(socket);
  }).listen(0, host);
  await once(relay, "listening");
  const entry = { host, port: (relay.address() as AddressInfo).port };
  expect(await askAll([entry], undefined, () => ({ isSettled: true }))).toMatchObject([{ answer: { name: "far" } }]);
});
