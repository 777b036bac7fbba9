/**
 * Reads certificate revocation lists (CRLs, RFC 5280, section 5.1). OpenSSL would apply them only to new connections, and would refuse
 * everybody once a list has expired, or if one authority has none.
 */
import type * as Schema from "@peculiar/asn1-schema";
import type * as X509 from "@peculiar/asn1-x509";
import type * as Ber from "asn1js";
import { X509Certificate } from "node:crypto";
import { createRequire } from "node:module";

/**
 * The serial numbers of revoked certificates by their issuer, because two authorities may use the same number. Parsing a long list takes
 * seconds, so the threads of a node get it in this form.
 */
export type RevocationLists = ReadonlyMap<string, ReadonlySet<bigint>>;

export function isListed(lists: RevocationLists, certificate: X509Certificate): boolean {
  const { serialNumber } = certificate;
  const serial = serialNumber.startsWith("-") ? -BigInt(`0x${serialNumber.slice(1)}`) : BigInt(`0x${serialNumber}`);
  return lists.get(issuerOf(certificate))?.has(serial) === true;
}

/** Some tools write the name of an authority into its lists with other types of strings, or in another order, than in its certificates. */
function issuerOf({ issuer = "" }: Partial<X509Certificate>): string {
  return issuer
    .toLowerCase()
    .split(/\n| \+ /)
    .sort()
    .join("\n");
}

/** A peer opens new connections in each round, and a list may be long. A process has one list for each of its two protocols. */
const recent: { readonly text: string; readonly lists: RevocationLists }[] = [];

/** @param crl one or more lists in PEM, or the result of an earlier call @throws RangeError if there is none, or one is damaged */
export function revocationListsIn(crl: string | RevocationLists): RevocationLists {
  if (crl instanceof Map) return crl;
  // Programs without types pass the Buffer of a file.
  const text = String(crl);
  const known = recent.find((each) => each.text === text);
  if (known !== undefined) return known.lists;
  const blocks = text.split("-----BEGIN X509 CRL-----").slice(1);
  if (blocks.length === 0) throw new RangeError("it contains no list");
  const lists = new Map<string, Set<bigint>>();
  try {
    for (const block of blocks) addLists(block, lists);
  } catch (cause) {
    throw new RangeError("it is incomplete or damaged", { cause });
  }
  if (recent.unshift({ text, lists }) > 2) recent.pop();
  return lists;
}

function addLists(block: string, lists: Map<string, Set<bigint>>): void {
  // Loading the parser takes longer than the rest of a thread's start, and most programs have no list.
  const require = createRequire(import.meta.url);
  const { fromBER } = require("asn1js") as typeof Ber;
  const { AsnConvert, AsnParser } = require("@peculiar/asn1-schema") as typeof Schema;
  const x509 = require("@peculiar/asn1-x509") as typeof X509;

  const end = block.indexOf("-----END X509 CRL-----");
  let der = Buffer.from(block.slice(0, Math.max(end, 0)), "base64");
  do {
    // The default limits would refuse a list of a few thousand certificates.
    const { result, offset } = fromBER(der, { maxNodes: der.length, maxContentLength: der.length });
    if (offset < 0) throw new RangeError(result.error);
    der = der.subarray(offset);
    const { issuer, signature, revokedCertificates = [] } = AsnParser.fromASN(result, x509.CertificateList).tbsCertList;

    // Node shows the name of an issuer only for a certificate, and `isListed` must find the same text.
    const blank = new x509.Certificate({ signatureAlgorithm: signature });
    const subjectPublicKeyInfo = new x509.SubjectPublicKeyInfo({ algorithm: signature });
    Object.assign(blank.tbsCertificate, {
      issuer,
      signature,
      subjectPublicKeyInfo,
      serialNumber: Uint8Array.of(1).buffer,
    });
    const name = issuerOf(new X509Certificate(Buffer.from(AsnConvert.serialize(blank))));

    const serials = lists.get(name) ?? new Set();
    lists.set(name, serials);
    for (const { userCertificate } of revokedCertificates) {
      // Some tools leave out the zero before a first byte above 127, in lists or in certificates. The number is then negative.
      const serial = BigInt(`0x${Buffer.from(userCertificate).toString("hex")}`);
      serials.add(serial).add(BigInt.asIntN(8 * userCertificate.byteLength, serial));
    }
  } while (der.length > 0);
}
