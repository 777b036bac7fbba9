/** Clients of etcd with certificates, for drills whose nodes serve them over TLS. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import { onTestFinished } from "vitest";
import { parsePlace, type TlsKeys } from "@synod/transports/internal/network";

export function keysIn(folder: string) {
  const read = (name: string): string => readFileSync(join(folder, `${name}.pem`), "utf8");
  return { authority: read("authority"), certificate: read("certificate"), key: read("key") };
}

function optionsOf({ authority: ca, certificate: cert = "", key = "" }: TlsKeys) {
  return { ca, cert, key, ALPNProtocols: ["h2"] };
}

/**
 * An address without TLS that leads to one with TLS. Each connection reads the folder again, as etcd's Go client does with its
 * certificate. The client for JavaScript cannot.
 */
export async function tunnelTo(address: string, folder: string): Promise<string> {
  const server = createServer((inner) => {
    const outer = connect({ ...parsePlace(address), ...optionsOf(keysIn(folder)) });
    inner.on("error", () => outer.destroy()).on("close", () => outer.destroy());
    outer.on("error", () => inner.destroy());
    inner.setNoDelay().pipe(outer.setNoDelay()).pipe(inner);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Opens a watch, which stays open until the node closes the connection. Resolves with undefined if the node refuses it. */
export async function watchAt(address: string, keys: TlsKeys): Promise<{ readonly isClosed: boolean } | undefined> {
  const session = connectHttp2(`https://${address}`, optionsOf(keys));
  onTestFinished(() => session.destroy());
  const watch = { isClosed: false };
  const { promise, resolve } = Promise.withResolvers<typeof watch | undefined>();
  session.on("error", () => resolve(undefined));
  session
    .request({ ":method": "POST", ":path": "/v3/watch" })
    .on("data", (text) => resolve(String(text).includes('"created":true') ? watch : undefined))
    .on("error", () => resolve(undefined))
    .on("close", () => ((watch.isClosed = true), resolve(undefined)))
    .end(JSON.stringify({ create_request: { key: "YQ==" } }));
  return promise;
}
