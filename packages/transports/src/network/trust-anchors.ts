/**
 * Makes OpenSSL trust an intermediate authority without its root, as etcd does. Node's servers ignore the option
 * `allowPartialTrustChain`, so such an authority gets the trust settings that `openssl x509 -addtrust` writes.
 */
import { X509Certificate } from "node:crypto";

/** The object identifiers of serverAuth and clientAuth, and their DER (RFC 5280 §4.2.1.12). */
const uses = [
  ["1.3.6.1.5.5.7.3.1", Buffer.from("06082b06010505070301", "hex")],
  ["1.3.6.1.5.5.7.3.2", Buffer.from("06082b06010505070302", "hex")],
] as const;
const anyUse = "2.5.29.37.0";
const sequenceTag = 0x30;

/** The option `ca` for a text in PEM. For an empty text outside an array, Node would trust the public authorities. */
export function trustAnchorsOf(text: string): string[] {
  const all = [...readAsOpenSsl(text)];
  const withoutRoot = all.filter((each) => each.ca && ![each, ...all].some((issuer) => each.checkIssued(issuer)));
  // Of two copies of a certificate, OpenSSL keeps the first.
  return [...withoutRoot.flatMap(withTrustSettings), text];
}

/** OpenSSL ignores a certificate that does not begin a line, and all from the first damaged one on. */
function* readAsOpenSsl(text: string): Generator<X509Certificate, void> {
  for (const [block] of String(text).matchAll(
    /(?<=^\uFEFF?)-----BEGIN CERTIFICATE-----[^-]+(-----END CERTIFICATE-----)?/gm,
  )) {
    try {
      yield new X509Certificate(block);
    } catch (failure) {
      if (String(Object(failure).code).startsWith("ERR_OSSL")) return;
      throw failure;
    }
  }
}

/** OpenSSL checks neither the uses nor the dates of such a certificate, so this does. */
function withTrustSettings({ raw, keyUsage = [anyUse], validFrom, validTo }: X509Certificate): readonly string[] {
  const allowed = Buffer.concat(
    uses.flatMap(([id, der]) => (keyUsage.includes(id) || keyUsage.includes(anyUse) ? [der] : [])),
  );
  if (allowed.length === 0 || Date.now() < Date.parse(validFrom) || Date.parse(validTo) < Date.now()) return [];
  const head = Buffer.of(sequenceTag, allowed.length + 2, sequenceTag, allowed.length);
  const lines = Buffer.concat([raw, head, allowed])
    .toString("base64")
    .replaceAll(/.{1,64}/g, "$&\n");
  return [`-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`];
}
