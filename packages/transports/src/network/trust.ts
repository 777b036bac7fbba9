/**
 * Decides whether a certificate that TLS has accepted still counts. TLS checks it only once, when the connection opens, and knows
 * nothing of revoked keys, or of authorities that were removed since.
 */
import { createHash, X509Certificate, type KeyObject } from "node:crypto";
import { isListed, revocationListsIn } from "./crl.ts";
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
  /** The objections to the issuers of each certificate, because checking their signatures is slow. */
  #toIssuers = new WeakMap<X509Certificate, Objection | undefined>();
  /** Parsed at the first use, so that invalid keys are reported where a connection is opened. */
  #own: readonly X509Certificate[] | undefined;
  #authorities: readonly X509Certificate[] | undefined;
  /** The sound authorities, for as long as the same ones are within their dates. */
  #sound: { readonly validity: string; readonly authorities: readonly X509Certificate[] } | undefined;

  constructor(tls: TlsKeys | undefined) {
    this.#tls = { authority: "", ...tls };
  }

  renew(tls: TlsKeys): void {
    const authorities = certificatesIn(tls.authority);
    const kept = authorities.map(keyIdOf);
    const isOneRemoved = certificatesIn(this.#tls.authority).some((each) => !kept.includes(keyIdOf(each)));
    if (isOneRemoved || this.#remaining !== undefined) this.#remaining = authorities;
    this.#toIssuers = new WeakMap();
    this.#tls = { ...tls };
    this.#own = this.#authorities = this.#sound = undefined;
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
    if (!this.#toIssuers.has(certificate)) this.#toIssuers.set(certificate, this.#objectionToIssuers(chain));
    return this.#toIssuers.get(certificate);
  }

  #objectionToIssuers(chain: readonly X509Certificate[]): Objection | undefined {
    if (this.#remaining !== undefined && !leadsTo(this.#remaining, chain))
      return { shown: "a certificate of an authority that was removed", isRevoked: false };
    if (this.#tls.crl !== undefined && !this.#isVerified(chain))
      return {
        shown: "a certificate whose file has an expired or unknown issuer, or the issuers in another order",
        isRevoked: false,
      };
    return undefined;
  }

  /**
   * Of several certificates for one issuer, Node shows only the first, while TLS may have used a revoked one after it. So the
   * issuers that are shown must lead to a sound authority by themselves.
   */
  #isVerified(chain: readonly X509Certificate[]): boolean {
    this.#authorities ??= certificatesIn(this.#tls.authority);
    const validity = this.#authorities.map(isValidNow).join();
    if (this.#sound?.validity !== validity)
      this.#sound = { validity, authorities: soundAmong(this.#authorities, (each) => this.#isListed([each])) };
    const end = chain.findIndex((each, index) => index > 0 && !isValidNow(each));
    return leadsTo(this.#sound.authorities, end === -1 ? chain : chain.slice(0, end));
  }

  #isListed(chain: readonly X509Certificate[]): boolean {
    if (this.#tls.crl === undefined) return false;
    const lists = revocationListsIn(this.#tls.crl);
    return chain.some((each) => isListed(lists, each));
  }

  /** The name of the authority that signed the certificate of this end. */
  get ownIssuer(): string | undefined {
    return certificatesIn(this.#tls.certificate ?? "")[0]?.issuer;
  }
}

/** The authorities that lead to a root through valid ones that are not revoked. One whose issuer is missing counts as a root. */
function soundAmong(
  authorities: readonly X509Certificate[],
  isRevoked: (authority: X509Certificate) => boolean,
): readonly X509Certificate[] {
  const isRoot = (each: X509Certificate): boolean =>
    each.checkIssued(each) || !authorities.some((other) => each.checkIssued(other));
  const usable = authorities.filter((each) => isValidNow(each) && !isRevoked(each));
  const sound = new Set(usable.filter(isRoot));
  // The loop also visits those that it adds.
  for (const issuer of sound) for (const each of usable) if (each.checkIssued(issuer)) sound.add(each);
  return [...sound];
}

function isValidNow({ validFrom, validTo }: X509Certificate): boolean {
  return Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo);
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
  const blocks = String(text).match(/-----BEGIN (TRUSTED )?CERTIFICATE-----[^-]+-----END \1CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}
