/** Finds the permission in the certificate of a client of etcd. */
import { certificatesIn, identityOf, type TlsKeys } from "@synod/transports/internal/network";
import type { X509Certificate } from "node:crypto";

type Permission = "read" | "write" | "administer";

/**
 * What the certificates of clients allow, whichever authority the node accepts. A certificate that names a permission has
 * only that one. One of a foreign authority names none: as in etcd, only users and roles restrict its client.
 *
 * @param own the keys of the node; undefined for a cluster without TLS
 */
export function permissionsOf(own: TlsKeys | undefined): (certificate: X509Certificate) => Permission {
  // Checking a signature takes longer than a call.
  const known = new WeakMap<X509Certificate, Permission>();
  return (certificate) => {
    const identity = identityOf(certificate);
    if (identity !== undefined) return "node" in identity ? "administer" : identity.may;
    const permission = known.get(certificate) ?? (isSignedBy(own?.authority, certificate) ? "read" : "administer");
    known.set(certificate, permission);
    return permission;
  };
}

/** The text may contain the certificates of several authorities. */
function isSignedBy(authorities: string | undefined, certificate: X509Certificate): boolean {
  return certificatesIn(authorities ?? "").some(({ publicKey }) => certificate.verify(publicKey));
}
