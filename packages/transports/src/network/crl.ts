/**
 * Reads certificate revocation lists (CRLs, RFC 5280, section 5.1). OpenSSL would apply them only to new connections, and would refuse
 * everybody once a list has expired, or if one authority has none.
 */
import type * as Schema from "@peculiar/asn1-schema";
import type * as X509 from "@peculiar/asn1-x509";
import type { X509Certificate } from "node:crypto";
import { createRequire } from "node:module";

class RevocationLists {
  /** The serial numbers by their issuer, because two authorities may use the same number. */
  readonly #serials = new Map<string, Set<string>>();

  /** @param text one or more lists in PEM @throws RangeError if there is none, or one is incomplete */
  constructor(text: string) {
    const blocks = text.split("-----BEGIN X509 CRL-----").slice(1);
    if (blocks.length === 0) throw new RangeError("it contains no list");
    for (const block of blocks) {
      const end = block.indexOf("-----END X509 CRL-----");
      if (end < 0) throw incomplete();
      const { issuer, revokedCertificates = [] } = parse(
        Buffer.from(block.slice(0, end), "base64"),
        "CertificateList",
      ).tbsCertList;
      const serials = this.#serials.get(nameOf(issuer)) ?? new Set();
      this.#serials.set(nameOf(issuer), serials);
      for (const { userCertificate } of revokedCertificates) serials.add(serialOf(userCertificate));
    }
  }

  /** @throws RangeError if the certificate cannot be parsed */
  has(certificate: X509Certificate): boolean {
    const { issuer, serialNumber } = parse(certificate.raw, "Certificate").tbsCertificate;
    return this.#serials.get(nameOf(issuer))?.has(serialOf(serialNumber)) === true;
  }
}

/** Loads the parser only now, because that takes longer than the rest of a thread's start, and most nodes have no list. */
function parse<Type extends "Certificate" | "CertificateList">(
  der: Buffer,
  type: Type,
): InstanceType<(typeof X509)[Type]> {
  const require = createRequire(import.meta.url);
  const { AsnConvert } = require("@peculiar/asn1-schema") as typeof Schema;
  const types = require("@peculiar/asn1-x509") as Record<Type, new () => InstanceType<(typeof X509)[Type]>>;
  try {
    // The default limits would refuse a list of a few thousand certificates.
    return AsnConvert.parse(der, types[type], { berOptions: { maxNodes: der.length, maxContentLength: der.length } });
  } catch (cause) {
    throw incomplete({ cause });
  }
}

/** Some tools write the name of an authority into its lists with other types of strings, or in another order, than in its certificates. */
function nameOf(name: X509.Name): string {
  const attributes = [...name].flatMap((part) => [...part]);
  return attributes
    .map(({ type, value }) => `${type}=${value.toString().toLowerCase()}`)
    .sort()
    .join("\n");
}

function serialOf(serial: ArrayBuffer): string {
  return Buffer.from(serial).toString("hex").replace(/^0+/, "");
}

function incomplete(options?: ErrorOptions): RangeError {
  return new RangeError("it is incomplete or damaged", options);
}

/** A peer opens new connections in each round, and a list may be long. A process has one list for each of its two protocols. */
const recent: { readonly text: string; readonly lists: RevocationLists }[] = [];

/** @throws RangeError */
export function revocationListsIn(text: string): RevocationLists {
  const known = recent.find((each) => each.text === text);
  if (known !== undefined) return known.lists;
  const lists = new RevocationLists(text);
  if (recent.unshift({ text, lists }) > 2) recent.pop();
  return lists;
}
