/**
 * Decides whether a certificate that TLS has accepted still counts. TLS checks it only once, when the connection opens, and knows
 * nothing of revoked keys.
 */
import { createHash, X509Certificate, type KeyObject } from "node:crypto";
import type { TlsKeys } from "./sockets.ts";

/** Why a certificate does not count. */
export interface Objection {
  /** Describes the certificate, for example "a certificate whose key was revoked". */
  readonly shown: string;
  readonly isRevoked: boolean;
}

export class Trust {
  readonly #revokedKeys = new Set<string>();
  #tls: TlsKeys | undefined;
  /** Parsed at the first use, so that invalid keys are reported where a connection is opened. */
  #own: readonly X509Certificate[] | undefined;

  constructor(tls: TlsKeys | undefined) {
    this.#tls = tls;
  }

  renew(tls: TlsKeys): void {
    this.#tls = tls;
    this.#own = undefined;
  }

  /** @param keys as from `keyIdOf` */
  revoke(keys: Iterable<string>): void {
    for (const key of keys) this.#revokedKeys.add(key);
  }

  /** Whether the certificate of this end was revoked. Then it must serve nobody, because it gets no news from the others. */
  get isOwnRevoked(): boolean {
    this.#own ??= certificatesIn(String(this.#tls?.certificate));
    return this.objectionTo(this.#own)?.isRevoked === true;
  }

  /** @param chain a certificate, followed by those of its issuers; empty for a connection without one */
  objectionTo(chain: readonly X509Certificate[]): Objection | undefined {
    const [certificate] = chain;
    if (certificate === undefined) return undefined;
    if (this.#revokedKeys.size > 0 && this.#revokedKeys.has(keyIdOf(certificate)))
      return { shown: "a certificate whose key was revoked", isRevoked: true };
    return undefined;
  }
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
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}
