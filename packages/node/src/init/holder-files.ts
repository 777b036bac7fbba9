/**
 * Creates the files for a node or a client: its configuration, its certificate, and the certificate of the authority.
 */
import type { ClientIdentity, Place } from "@synod/transports/internal/network";
import { newCertificate, type CertifiedKey } from "../certificates/authority.ts";
import type { Signer } from "./authority-folder.ts";
import { certificateNames, clientText, nodeText, type ClusterSettings } from "./config-text.ts";
import type { Files } from "./folders.ts";
import { listeningAt } from "./places.ts";

/** The name of a node's configuration file. */
export const nodeFile = "node.yaml";

export function nodeFiles(authority: Signer, shared: ClusterSettings, node: number, advertise: Place): Files {
  const own = { node, joining: !shared.nodes.has(node), listen: listeningAt(advertise), advertise };
  const holder = newCertificate(authority, { cluster: shared.cluster, node }, [advertise.host]);
  return { [nodeFile]: nodeText(shared, own), ...certificateFiles(authority, holder) };
}

/** @param endpoints addresses of nodes that the client tries first */
export function clientFiles(authority: Signer, client: ClientIdentity, endpoints: Iterable<Place>): Files {
  const holder = newCertificate(authority, client);
  return { "synod.yaml": clientText(client.client, endpoints), ...certificateFiles(authority, holder) };
}

function certificateFiles(authority: Signer, { certificate, key }: CertifiedKey): Files {
  return {
    [certificateNames.certificate]: certificate,
    [certificateNames.key]: key,
    [certificateNames.authority]: authority.trusted ?? authority.certificate,
  };
}
