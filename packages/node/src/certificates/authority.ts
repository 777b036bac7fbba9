/**
 * The certificate authority of a cluster, and the certificates that it signs: X.509 according to RFC 5280, with keys on
 * the curve P-256.
 */
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { identityOf, identityUri, type Identity } from "@synod/transports/internal/network";
import { createHash, createPrivateKey, generateKeyPairSync, randomBytes, sign, X509Certificate } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { isIP } from "node:net";

/** A certificate and its key, in PEM. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

const dayMs = 24 * 60 * 60 * 1000;
const authorityDays = 3650;
const holderDays = 730;

/** A new authority, which signs its own certificate. It is valid for ten years. */
export function newAuthority(cluster: string, now = new Date()): CertifiedKey {
  return authorityOf(`Synod cluster ${cluster}`, newKeys(), now);
}

/** The authority that follows another one. It has a name of its own, because programs find an issuer by its name. */
export function nextAuthority(cluster: string): CertifiedKey {
  return authorityOf(`Synod cluster ${cluster} ${randomBytes(4).toString("hex")}`, newKeys());
}

/** Authorities with the same name and keys accept each other's certificates. */
export function authorityOf(name: string, keys: KeyPair, now = new Date()): CertifiedKey {
  const subject = nameOf(name);
  const { keyCertSign, cRLSign } = asn1.KeyUsageFlags;
  const extensions = [
    extension(asn1.id_ce_basicConstraints, new asn1.BasicConstraints({ cA: true, pathLenConstraint: 0 })),
    extension(asn1.id_ce_keyUsage, new asn1.KeyUsage(keyCertSign | cRLSign)),
  ];
  const issuer = { name: subject, ...keys, until: new Date(now.getTime() + authorityDays * dayMs) };
  return { certificate: certify({ subject, publicKey: keys.publicKey, extensions }, issuer, now), key: pemOf(keys) };
}

/**
 * A certificate for a node or a client. It is valid for two years, or until the authority's own certificate ends.
 *
 * @param hosts names and addresses of the holder, for programs that check them; Synod checks only the identity
 * @throws RangeError for an invalid identity
 */
export function newCertificate(
  authority: CertifiedKey,
  identity: Identity,
  hosts: readonly string[] = [],
  now = new Date(),
): CertifiedKey {
  const uri = new asn1.GeneralName({ uniformResourceIdentifier: identityUri(identity) });
  return certifyNewKey(authority, subjectOf(identity), [uri], hosts, now);
}

/** A certificate without an identity. Peers give its holder all permissions. */
export function newPeerCertificate(
  authority: CertifiedKey,
  hosts: readonly [string, ...string[]],
  now = new Date(),
): CertifiedKey {
  return certifyNewKey(authority, nameOf("peer"), [], hosts, now);
}

function certifyNewKey(
  authority: CertifiedKey,
  subject: asn1.Name,
  uris: readonly asn1.GeneralName[],
  hosts: readonly string[],
  now: Date,
): CertifiedKey {
  const names = hosts.map(
    (host) => new asn1.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: plainAddress(host) }),
  );
  const bothEnds = new asn1.ExtendedKeyUsage([asn1.id_kp_serverAuth, asn1.id_kp_clientAuth]);
  const extensions = [
    extension(asn1.id_ce_basicConstraints, new asn1.BasicConstraints()),
    extension(asn1.id_ce_keyUsage, new asn1.KeyUsage(asn1.KeyUsageFlags.digitalSignature)),
    extension(asn1.id_ce_extKeyUsage, bothEnds, false),
    extension(asn1.id_ce_subjectAltName, new asn1.SubjectAlternativeName([...uris, ...names]), false),
  ];
  const keys = newKeys();
  const certificate = certify({ subject, publicKey: keys.publicKey, extensions }, issuerOf(authority), now);
  return { certificate, key: pemOf(keys) };
}

/** The same certificate with a new period of validity. The key stays the same, so only this file must be replaced. */
export function renewCertificate(authority: CertifiedKey, certificate: string, now = new Date()): string {
  return certifyAgain(authority, certificate, new X509Certificate(certificate).publicKey, now);
}

/** A certificate for the same holder, with a new key. */
export function replaceKey(authority: CertifiedKey, certificate: string): CertifiedKey {
  const keys = newKeys();
  return { certificate: certifyAgain(authority, certificate, keys.publicKey, new Date()), key: pemOf(keys) };
}

function certifyAgain(authority: CertifiedKey, certificate: string, publicKey: KeyObject, now: Date): string {
  const { raw } = new X509Certificate(certificate);
  const { subject: old, extensions = [] } = AsnConvert.parse(raw, asn1.Certificate).tbsCertificate;
  const identity = identityOf(new X509Certificate(certificate));
  const subject = identity === undefined ? old : subjectOf(identity);
  const ofKeys = [asn1.id_ce_subjectKeyIdentifier, asn1.id_ce_authorityKeyIdentifier];
  const kept = [...extensions].filter(({ extnID }) => !ofKeys.includes(extnID));
  return certify({ subject, publicKey, extensions: kept }, issuerOf(authority), now);
}

/** A common name has at most 64 characters (RFC 5280, appendix A.1), and a client's name alone may be that long. */
function subjectOf(identity: Identity): asn1.Name {
  if ("node" in identity) return nameOf(`node ${identity.node}`);
  const name = `client ${identity.client}`;
  return nameOf(name.length > 64 ? identity.client : name);
}

/** An IPv6 address without a zone, and without the notation that embeds an IPv4 address, which the encoder misreads. */
function plainAddress(address: string): string {
  const [plain = ""] = address.split("%");
  return isIP(plain) === 4 ? plain : new URL(`http://[${plain}]`).hostname.slice(1, -1);
}

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

function newKeys(): KeyPair {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function pemOf({ privateKey }: KeyPair): string {
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

interface Issuer extends KeyPair {
  readonly name: asn1.Name;
  /** When the issuer's certificate ends. The certificates that it signs end at this time at the latest. */
  readonly until: Date;
}

function issuerOf({ certificate, key }: CertifiedKey): Issuer {
  const { raw, publicKey, validTo } = new X509Certificate(certificate);
  const { subject: name } = AsnConvert.parse(raw, asn1.Certificate).tbsCertificate;
  return { name, publicKey, privateKey: createPrivateKey(key), until: new Date(validTo) };
}

interface Subject {
  readonly subject: asn1.Name;
  readonly publicKey: KeyObject;
  readonly extensions: readonly asn1.Extension[];
}

/** Signs a certificate, and returns it in PEM. */
function certify({ subject, publicKey, extensions }: Subject, issuer: Issuer, now: Date): string {
  const ecdsaWithSha256 = new asn1.AlgorithmIdentifier({ algorithm: "1.2.840.10045.4.3.2" });
  const issuerKey = new asn1.AuthorityKeyIdentifier({ keyIdentifier: new asn1.KeyIdentifier(keyIdOf(issuer)) });
  const isOwn = publicKey.equals(issuer.publicKey);
  const until = isOwn ? issuer.until : new Date(Math.min(now.getTime() + holderDays * dayMs, issuer.until.getTime()));
  const tbsCertificate = new asn1.TBSCertificate({
    version: asn1.Version.v3,
    serialNumber: newSerialNumber(),
    signature: ecdsaWithSha256,
    issuer: issuer.name,
    // The certificate is valid from yesterday, in case another machine's clock is behind.
    validity: new asn1.Validity({ notBefore: new Date(now.getTime() - dayMs), notAfter: until }),
    subject,
    subjectPublicKeyInfo: AsnConvert.parse(derOf(publicKey), asn1.SubjectPublicKeyInfo),
    extensions: new asn1.Extensions([
      ...extensions,
      extension(asn1.id_ce_subjectKeyIdentifier, new asn1.SubjectKeyIdentifier(keyIdOf({ publicKey })), false),
      extension(asn1.id_ce_authorityKeyIdentifier, issuerKey, false),
    ]),
  });
  const signature = sign("sha256", new Uint8Array(AsnConvert.serialize(tbsCertificate)), issuer.privateKey);
  const signatureValue = bytesOf(signature);
  const signed = new asn1.Certificate({ tbsCertificate, signatureAlgorithm: ecdsaWithSha256, signatureValue });
  return new X509Certificate(new Uint8Array(AsnConvert.serialize(signed))).toString();
}

/** @param critical whether a program that does not understand the extension must refuse the certificate */
function extension(extnID: string, value: object, critical = true): asn1.Extension {
  return new asn1.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function nameOf(text: string): asn1.Name {
  const value = new asn1.AttributeValue({ utf8String: text });
  const commonName = new asn1.AttributeTypeAndValue({ type: "2.5.4.3", value });
  return new asn1.Name([new asn1.RelativeDistinguishedName([commonName])]);
}

function derOf(publicKey: KeyObject): Uint8Array {
  return publicKey.export({ type: "spki", format: "der" });
}

function keyIdOf({ publicKey }: Pick<KeyPair, "publicKey">): ArrayBuffer {
  return bytesOf(createHash("sha256").update(derOf(publicKey)).digest().subarray(0, 20));
}

/** A random positive number without leading zeroes. */
function newSerialNumber(): ArrayBuffer {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytesOf(bytes);
}

function bytesOf(buffer: Uint8Array): ArrayBuffer {
  return new Uint8Array(buffer).buffer;
}
