/** The client at the other end of a connection, according to its certificate. */
import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

/** Each connection has one object of its own. */
export interface Peer {
  /** Undefined for a client without a valid certificate. */
  readonly certificate: X509Certificate | undefined;
  readonly commonName: string | undefined;
}

/** The result for each connection is remembered, because parsing a certificate takes longer than a call. */
const known = new WeakMap<Socket, Peer>();

export function peerOf(socket: Socket): Peer {
  let peer = known.get(socket);
  if (peer === undefined) known.set(socket, (peer = readPeer(socket as Partial<TLSSocket>)));
  return peer;
}

function readPeer(socket: Partial<TLSSocket>): Peer {
  if (socket.authorized !== true) return { certificate: undefined, commonName: undefined };
  // With `getPeerX509Certificate`, Node would never free the certificates of the issuers.
  const { raw, subject } = socket.getPeerCertificate?.() ?? {};
  // As in etcd, the last of several common names counts.
  return { certificate: raw && new X509Certificate(raw), commonName: [subject?.CN].flat().at(-1) };
}
