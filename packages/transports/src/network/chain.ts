/** The certificate of the other end of a connection, with those of its issuers. They are checked again when trust changes. */
import { constants, X509Certificate } from "node:crypto";
import type { Duplex } from "node:stream";
import { TLSSocket, type DetailedPeerCertificate } from "node:tls";

/** Options for TLS. A resumed session would lack the issuers, and a second handshake could change the certificate unnoticed. */
export const oneFullHandshake = { secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION };

const chains = new WeakMap<Duplex, readonly X509Certificate[]>();

/** The certificate of the other end, followed by those of its issuers; empty unless the authority signed it. */
export function chainOf(socket: Duplex): readonly X509Certificate[] {
  return socket instanceof TLSSocket && socket.authorized ? readChain(socket) : [];
}

/**
 * A server must call this for its event `keylog`, the only one that has the socket during the handshake. Node 24 removes the issuers
 * from the socket before it hands over the connection (nodejs/node#65579). Afterwards, `getPeerX509Certificate` must not be used.
 */
export function keepChain(socket: TLSSocket): void {
  socket.off("secure", readOwnChain).prependListener("secure", readOwnChain);
}

function readOwnChain(this: TLSSocket): void {
  const [certificate] = readChain(this);
  // Node also never frees the issuers that it removes, which are 5 KB for each connection. It calls this method only to
  // learn whether there is a certificate.
  Object.assign(Reflect.get(this, "_handle") ?? {}, { getPeerX509Certificate: () => certificate });
}

function readChain(socket: TLSSocket): readonly X509Certificate[] {
  const known = chains.get(socket);
  if (known !== undefined) return known;
  // The last certificate is its own issuer. A socket that has closed has none.
  const seen = new Set<DetailedPeerCertificate>();
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  for (; next?.raw !== undefined && !seen.has(next); next = next.issuerCertificate) seen.add(next);
  const chain = Array.from(seen, ({ raw }) => new X509Certificate(raw));
  chains.set(socket, chain);
  return chain;
}
