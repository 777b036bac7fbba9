/** Makes certificates from a shared secret. All that know the secret derive the same key of an authority from it. */
import type { TlsKeys } from "@synod/transports/network";
import { createECDH, createHash, createPrivateKey, createPublicKey, scryptSync } from "node:crypto";
import { readSecrets, type Secret } from "../config/secret-text.ts";
import { authorityOf, newPeerCertificate, type CertifiedKey } from "./authority.ts";

/**
 * New keys for a peer or client.
 *
 * @param secrets one on each line, as text or as the bytes of a file in UTF-8 or UTF-16. The first one signs, and all are
 *   trusted, so that peers can change to a new one.
 * @throws RangeError if a line is neither a secret nor a comment
 */
export function keysFromSecret(secrets: string | Uint8Array, hosts: readonly string[] = []): TlsKeys & CertifiedKey {
  const [first, ...others] = readSecrets(secrets);
  const signer = authorityFrom(first);
  const authority = [signer, ...others.map(authorityFrom)].map(({ certificate }) => certificate).join("");
  return { authority, ...newPeerCertificate(signer, ["localhost", ...hosts]) };
}

function authorityFrom({ text }: Secret): CertifiedKey {
  const scalar = scryptSync(text.normalize(), "synod authority 1", 32);
  // The order of P-256 is a little below 2^256.
  scalar[0] = (scalar[0] ?? 0) & 0x7f;
  const curve = createECDH("prime256v1");
  curve.setPrivateKey(scalar);
  const point = curve.getPublicKey();
  const [d, x, y] = [scalar, point.subarray(1, 33), point.subarray(33)].map((part) => part.toString("base64url"));
  const privateKey = createPrivateKey({ format: "jwk", key: Object({ kty: "EC", crv: "P-256", d, x, y }) });
  const name = `Synod peers ${createHash("sha256").update(point).digest("hex").slice(0, 16)}`;
  return authorityOf(name, { privateKey, publicKey: createPublicKey(privateKey) });
}
