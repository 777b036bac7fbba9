import { Cluster } from "@synod/cluster";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { EtcdServer } from "../src/index.ts";
import { Listener } from "../src/server/listener.ts";

test("an idle connection of HTTP/1.1 has no time limit, so that it cannot close during the next request", async () => {
  const limit = Promise.withResolvers<number | undefined>();
  const listener = await Listener.open({
    host: "127.0.0.1",
    port: 0,
    onStream: () => undefined,
    // Node sets the limit when the answer is complete.
    onRequest: ({ socket }, response) => response.once("close", () => limit.resolve(socket.timeout)).end(),
  });
  onTestFinished(() => listener.close());
  const [answer] = (await once(get(`http://127.0.0.1:${listener.port}/`), "response")) as [IncomingMessage];
  answer.resume();
  expect(await limit.promise).toBe(0);
  expect(answer.headers.connection).toBe("keep-alive");
  expect(answer.headers["keep-alive"]).toBeUndefined();
});

test("a connection that never begins its TLS handshake does not keep the listener from closing", async () => {
  const ignore = (): void => undefined;
  const tls = { cert: "", key: "" };
  const listener = await Listener.open({ host: "127.0.0.1", port: 0, tls, onStream: ignore, onRequest: ignore });
  const silent = connect(listener.port, "127.0.0.1");
  const other = connect(listener.port, "127.0.0.1");
  // The listener accepts connections in order, so it has the first one when it has refused the second.
  await once(other.end("no handshake").resume(), "close");
  await Promise.all([listener.close(), once(silent.resume(), "close")]);
  expect(listener.port).toBeGreaterThan(0);
}, 60_000);

test("an address that opens while the server closes does not stay open", async () => {
  await using nodes = await Cluster.start({ nodes: 1, placement: "cluster" });
  const view = async () => ({ leader: 1n, term: 1, index: 1, appliedIndex: 1, storedBytes: 0 });
  const address = { host: "127.0.0.1", port: 0 };
  const cluster = { clusterId: 1n, memberId: 1n, view };
  const server = await EtcdServer.start({ store: nodes.client(), cluster, ...address });
  await Promise.all([expect(server.listen(address)).rejects.toThrow("the server is closed"), server.close()]);
});

test("a misspelled option of an address gives a warning, because the address would lack TLS", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using nodes = await Cluster.start({ nodes: 1, placement: "cluster" });
  const view = async () => ({ leader: 1n, term: 1, index: 1, appliedIndex: 1, storedBytes: 0 });
  const address = { host: "127.0.0.1", port: 0, tsl: {}, isPlain: false, flag: "--etcd" };
  const cluster = { clusterId: 1n, memberId: 1n, view };
  await using server = await EtcdServer.start({ store: nodes.client(), cluster, ...address });
  await server.listen(address);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    "EtcdServer.start: there is no option tsl; did you mean tls?",
    "listen: there is no option tsl; did you mean tls?",
  ]);
});
