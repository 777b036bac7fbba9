/** Reads and checks the answer of a node to a client's greeting. */
import { leaderAccess, type Access } from "@synod/protocol";
import { Refused, type Peer, type Permission, type TlsKeys, type Welcome } from "@synod/transports/network";
import { endpointOfNode, identityOf, nameSaid } from "@synod/transports/internal/network";
import { X509Certificate } from "node:crypto";

/** What a node reports about its cluster. */
export interface Known {
  readonly cluster: string;
  readonly protocol: string;
  /** The name of its state machine, with the version of its commands' behaviour. */
  readonly machine: string;
  readonly access: Access;
  readonly may: Permission;
}

/** @throws Refused */
export function readKnown({ about }: Welcome): Known {
  const { cluster, protocol, machine, access, may } = about;
  if (typeof cluster !== "string" || typeof protocol !== "string" || typeof access !== "object" || access === null) {
    throw new Refused("it does not name its cluster");
  }
  // The properties of the protocol that this client knows.
  return {
    cluster,
    protocol,
    machine: nameSaid(machine),
    access: { ...leaderAccess([]), ...access },
    may: may === "read" || may === "write" ? may : "administer",
  };
}

/** A client must send its requests only to nodes of its own cluster. @throws Refused */
export function checkNode({ endpoint, about }: Welcome, cluster: string, { certificate }: Peer, own: TlsKeys): void {
  const identity = certificate && identityOf(certificate);
  if (certificate !== undefined && identity === undefined && about["isPeer"] === true && isOfPeers(own)) return;
  if (identity !== undefined && "node" in identity && identity.cluster === cluster) {
    if (endpointOfNode(identity.node) === endpoint) return;
  }
  throw new Refused("its certificate belongs to another node");
}

/** Whether these keys are for a cluster of peers, whose certificates name no node. */
function isOfPeers({ authority, certificate }: TlsKeys): boolean {
  if (certificate === undefined) return new X509Certificate(authority).subject.startsWith("CN=Synod peers");
  return identityOf(new X509Certificate(certificate)) === undefined;
}
