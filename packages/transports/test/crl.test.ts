import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { isListed, revocationListsIn } from "../src/network/crl.ts";

const [root = ""] = rootCertificates;
const bytesOf = (hex: string): ArrayBuffer => Uint8Array.from(Buffer.from(hex, "hex")).buffer;

type Attributes = Readonly<Record<string, Partial<asn1.AttributeValue>>>;
const commonName = "2.5.4.3";
const organization = "2.5.4.10";
const usual: Attributes = { [commonName]: { utf8String: "Root" } };

function nameOf(attributes: Attributes): asn1.Name {
  const all = Object.entries(attributes).map(([type, value]) => ({ type, value: new asn1.AttributeValue(value) }));
  return new asn1.Name(all.map((each) => new asn1.RelativeDistinguishedName([new asn1.AttributeTypeAndValue(each)])));
}

/** No signature is checked. */
function certificateOf(issuer: Attributes, serial: string): X509Certificate {
  const certificate = AsnConvert.parse(new X509Certificate(root).raw, asn1.Certificate);
  Object.assign(certificate.tbsCertificate, { issuer: nameOf(issuer), serialNumber: bytesOf(serial) });
  return new X509Certificate(Buffer.from(AsnConvert.serialize(certificate)));
}

/** A list in DER, without `nextUpdate`. */
function listOf(issuer: Attributes, ...serials: readonly string[]): Buffer {
  const signature = new asn1.AlgorithmIdentifier({ algorithm: "1.2.840.10045.4.3.2" });
  const thisUpdate = new asn1.Time(new Date());
  const revokedCertificates = serials.map(
    (serial) => new asn1.RevokedCertificate({ userCertificate: bytesOf(serial), revocationDate: thisUpdate }),
  );
  const tbsCertList = new asn1.TBSCertList({ issuer: nameOf(issuer), signature, thisUpdate, revokedCertificates });
  return Buffer.from(AsnConvert.serialize(new asn1.CertificateList({ tbsCertList, signatureAlgorithm: signature })));
}

/** As a thread gets them. */
function parsed(...lists: readonly Buffer[]) {
  const text = `-----BEGIN X509 CRL-----\n${Buffer.concat(lists).toString("base64")}\n-----END X509 CRL-----\n`;
  return structuredClone(revocationListsIn(text));
}

const digits: Attributes = { "1.2.643.3.131.1.1": { anyValue: bytesOf("12023432") } };

test.each<[string, Attributes, Attributes]>([
  ["in another case", usual, { [commonName]: { printableString: "ROOT" } }],
  ["in UTF-16", { [commonName]: { utf8String: "Zürich + Co" } }, { [commonName]: { bmpString: "Zürich + Co" } }],
  ["in Latin-1", { [commonName]: { utf8String: "Zürich" } }, { [commonName]: { teletexString: "Zürich" } }],
  [
    "in another order",
    { ...usual, [organization]: { utf8String: "O" } },
    { [organization]: { utf8String: "O" }, ...usual },
  ],
  ["with a rare type of string", digits, digits],
])("a list may name its issuer %s", (_, ofCertificate, ofList) => {
  expect(isListed(parsed(listOf(ofList, "07")), certificateOf(ofCertificate, "07"))).toBe(true);
});

test("serial numbers match with any sign, and only for their issuer", () => {
  const lists = parsed(listOf(usual, "00", "0081", "82", "83"), listOf(digits, "07"));
  const listed = ["00", "0081", "82", "0083", "07"].map((serial) => isListed(lists, certificateOf(usual, serial)));
  expect(listed).toEqual([true, true, true, true, false]);
  expect(isListed(lists, certificateOf(digits, "07"))).toBe(true);
});

test("a list may be longer than the parser allows by default", () => {
  const lists = parsed(listOf(usual, ...Array.from({ length: 3500 }, () => "01"), "02"));
  expect(isListed(lists, certificateOf(usual, "02"))).toBe(true);
});

test("a list that is cut anywhere is refused, and so is a certificate", () => {
  const list = listOf(usual, "01");
  for (const length of list.keys()) expect(() => parsed(list.subarray(0, length))).toThrow(RangeError);
  expect(() => parsed(list, list.subarray(0, -1))).toThrow(RangeError);
  expect(() => parsed(new X509Certificate(root).raw)).toThrow(RangeError);
});
