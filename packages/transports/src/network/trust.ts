/**
 * Decides whether a certificate that TLS has accepted still counts. TLS checks it only once, when the connection opens, and knows
 * nothing of revoked keys, or of authorities that were removed since.
 */
import { createHash, X509Certificate, type KeyObject } from "node:crypto";
import { revocationListsIn } from "./crl.ts";
import type { TlsKeys } from "./sockets.ts";

/** Why a certificate does not count. */
export interface Objection {
  /** Describes the certificate, for example "a certificate whose key was revoked". */
  readonly shown: string;
  /** False if only its authority was removed. Its holder may have a new certificate for the next connection. */
  readonly isRevoked: boolean;
}

export class Trust {
  readonly #revokedKeys = new Set<string>();
  /** A copy, because the keys may be renewed in place. */
  #tls: TlsKeys;
  /** The present authorities, once one was removed. Until then, the check of TLS is enough. */
  #remaining: readonly X509Certificate[] | undefined;
  /** Whether a certificate leads to one of them. */
  #isSigned = new WeakMap<X509Certificate, boolean>();
  /** Parsed at the first use, so that invalid keys are reported where a connection is opened. */
  #own: readonly X509Certificate[] | undefined;

  constructor(tls: TlsKeys | undefined) {
    this.#tls = { authority: "", ...tls };
  }

  renew(tls: TlsKeys): void {
    const authorities = certificatesIn(tls.authority);
    const kept = authorities.map(keyIdOf);
    const isOneRemoved = certificatesIn(this.#tls.authority).some((each) => !kept.includes(keyIdOf(each)));
    if (isOneRemoved || this.#remaining !== undefined) this.#remaining = authorities;
    this.#isSigned = new WeakMap();
    this.#tls = { ...tls };
    this.#own = undefined;
  }

  /** @param keys as from `keyIdOf` */
  revoke(keys: Iterable<string>): void {
    for (const key of keys) this.#revokedKeys.add(key);
  }

  /** Whether the certificate of this end was revoked. Then it must serve nobody, because it gets no news from the others. */
  get isOwnRevoked(): boolean {
    this.#own ??= certificatesIn(this.#tls.certificate ?? "");
    return this.objectionTo(this.#own)?.isRevoked === true;
  }

  /** @param chain a certificate, followed by those of its issuers; empty for a connection without one */
  objectionTo(chain: readonly X509Certificate[]): Objection | undefined {
    const [certificate] = chain;
    if (certificate === undefined) return undefined;
    if (this.#revokedKeys.size > 0 && this.#revokedKeys.has(keyIdOf(certificate)))
      return { shown: "a certificate whose key was revoked", isRevoked: true };
    if (this.#isListed(chain)) return { shown: "a certificate that its authority has revoked", isRevoked: true };
    if (this.#remaining === undefined) return undefined;
    const isSigned = this.#isSigned.get(certificate) ?? leadsTo(this.#remaining, chain);
    this.#isSigned.set(certificate, isSigned);
    return isSigned ? undefined : { shown: "a certificate of an authority that was removed", isRevoked: false };
  }

  #isListed(chain: readonly X509Certificate[]): boolean {
    if (this.#tls.crl === undefined) return false;
    const lists = revocationListsIn(this.#tls.crl);
    try {
      return chain.some((each) => lists.has(each));
    } catch (failure) {
      if (!(failure instanceof RangeError)) throw failure;
      // OpenSSL also accepts certificates that are not in strict DER. Such a certificate cannot be looked up.
      return true;
    }
  }

  /** The name of the authority that signed the certificate of this end. */
  get ownIssuer(): string | undefined {
    return certificatesIn(this.#tls.certificate ?? "")[0]?.issuer;
  }
}

/** The other end chose the issuers in its chain, so each signature on the way is checked. */
export function leadsTo(authorities: readonly X509Certificate[], chain: readonly X509Certificate[]): boolean {
  for (const [index, certificate] of chain.entries()) {
    if (authorities.some(({ publicKey }) => certificate.verify(publicKey))) return true;
    const issuer = chain[index + 1];
    if (issuer?.ca !== true || !certificate.verify(issuer.publicKey)) return false;
  }
  return false;
}

/** A node checks thousands of connections at once, and exporting a key is slow. */
const keyIds = new WeakMap<X509Certificate | KeyObject, string>();

/**
 * The SHA-256 of a public key, in hexadecimal. It stays the same when the certificate is renewed.
 */
export function keyIdOf(holder: X509Certificate | KeyObject): string {
  const key = holder instanceof X509Certificate ? holder.publicKey : holder;
  const id =
    keyIds.get(holder) ??
    createHash("sha256")
      .update(key.export({ type: "spki", format: "der" }))
      .digest("hex");
  keyIds.set(holder, id);
  return id;
}

/** All certificates in a text in PEM. @throws Error of OpenSSL for a damaged one */
export function certificatesIn(text: string): readonly X509Certificate[] {
  // Programs without types pass the Buffer of a file, which TLS accepts as well.
  const blocks = String(text).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}
