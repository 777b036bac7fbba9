/** A server must not leave the issuers of its callers to Node, which would never free them. */
import { chainOf, keepChain } from "@synod/transports/internal/network";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { keysFromSecret } from "../src/certificates/secret.ts";

const { authority: ca, certificate: cert, key } = keysFromSecret("a secret for this test");

/** The server's end of a new connection. */
async function accepted(shown: { cert?: string | undefined; key?: string | undefined }): Promise<TLSSocket> {
  const server = createServer({ ca, cert, key, requestCert: true, rejectUnauthorized: false });
  server.on("keylog", (_, socket) => keepChain(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: "127.0.0.1", port, ca, ...shown, checkServerIdentity: () => undefined });
  const [socket] = (await once(server, "secureConnection")) as [TLSSocket];
  onTestFinished(() => void [client.destroy(), socket.destroy(), server.close()]);
  return socket;
}

test("a caller is authorized without the method of Node that loses its issuers", async () => {
  const handle: object = Reflect.get(await accepted({}), "_handle");
  const losing = vi.spyOn(Object.getPrototypeOf(handle), "getPeerX509Certificate");
  onTestFinished(() => losing.mockRestore());
  expect(chainOf(await accepted({ cert, key }))).toHaveLength(2);
  expect(losing).not.toHaveBeenCalled();
});

test("a caller without a certificate, or with one of another authority, is not authorized", async () => {
  const other = keysFromSecret("the secret of another cluster");
  for (const shown of [{}, { cert: other.certificate, key: other.key }]) {
    expect((await accepted(shown)).authorized).toBe(false);
  }
});
