/** Answers the questions of `synod certificate`. The consensus thread does so itself, because it has the connections. */
import type { RevokedKey } from "@synod/node-state/internal";
import type { Endpoint } from "@synod/transports";
import { certificatesIn, keyIdOf } from "@synod/transports/internal/network";
import type { NetworkTransport } from "@synod/transports/network";
import type { NodeGate } from "./gate.ts";
import type { Revocations } from "./revocations.ts";

/** The answer to the question "certificates". */
export interface NodeCertificates {
  /** The certificate that the node shows, and those of the authorities that it trusts, in PEM; empty without TLS. */
  readonly certificate: string;
  readonly authority: string;
  readonly revoked: readonly RevokedKey[];
  /** The names of the connected clients that have a certificate, each with the name of its issuer. */
  readonly clients: readonly (readonly [name: string, issuer: string])[];
  /** The SHA-256 of the key with which the caller is connected; undefined if it has a token. */
  readonly callerKey: string | undefined;
}

export interface CertificateHolder {
  readonly node: number;
  readonly transport: NetworkTransport;
  readonly gate: NodeGate;
  readonly revocations: Revocations;
}

/** Undefined for any other question. */
export function answerAboutCertificates(
  { id, ask, revoked }: Readonly<Record<string, unknown>>,
  caller: Endpoint,
  { node, transport, gate, revocations }: CertificateHolder,
): string | undefined {
  if (ask !== "certificates" && ask !== "revoke") return undefined;
  const refuse = (why: string): string => JSON.stringify({ id, refused: `node ${node} ${why}` });
  if (gate.clientAt(caller)?.may !== "administer")
    return refuse("shows and revokes certificates only for clients with the `administer` permission");
  if (ask === "revoke") {
    const why = revocations.revoke(revoked);
    return why === undefined ? JSON.stringify({ id, answer: true }) : refuse(why);
  }
  const { certificate = "", authority = "" } = transport.tls ?? {};
  // The file of a certificate may also contain its key.
  const shown = { certificate: certificatesIn(certificate).join(""), authority: certificatesIn(authority).join("") };
  const clients = new Map<string, readonly [string, string]>();
  for (const endpoint of gate.clients) {
    const name = gate.clientAt(endpoint)?.name;
    const issuer = transport.certificateOf(endpoint)?.issuer;
    if (name !== undefined && issuer !== undefined) clients.set(`${name} ${issuer}`, [name, issuer]);
  }
  const ofCaller = transport.certificateOf(caller);
  const answer: NodeCertificates = {
    ...shown,
    revoked: revocations.all,
    clients: [...clients.values()],
    callerKey: ofCaller && keyIdOf(ofCaller),
  };
  return JSON.stringify({ id, answer });
}
