/**
 * Checks the files of a certificate: whether they belong together, whether they are valid now, and whose certificate it
 * is.
 */
import { certificatesIn, identityOf, leadsTo, type Identity, type TlsKeys } from "@synod/transports/internal/network";
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { CertificateFiles } from "../config/node-config.ts";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { readCrlFile } from "./crl-file.ts";

/** The faulty file, a message, and the error if the file could not be read. */
export type FileFault = readonly [file: keyof CertificateFiles, message: string, cause?: unknown];

type PemFile = Exclude<keyof CertificateFiles, "crl">;
type Texts = Partial<Record<PemFile, string>> & { crl?: TlsKeys["crl"] };

export interface CheckedFiles {
  /** The contents of the files when they were checked; they may change at any time. */
  readonly texts: Readonly<Texts>;
  /** Undefined when there is no readable certificate, or when it names no identity. */
  readonly identity: Identity | undefined;
  readonly faults: readonly FileFault[];
}

/** Checks the files that are given. */
export function checkCertificateFiles(files: Partial<CertificateFiles>, now = new Date()): CheckedFiles {
  const faults: FileFault[] = [];
  const texts: Texts = {};
  const read = <Content>(name: PemFile, what: string, parse: (text: string) => Content) => {
    const file = files[name];
    try {
      return file === undefined ? undefined : parse((texts[name] = readTextFile(file)));
    } catch (cause) {
      faults.push([name, `${file}: expected ${what} in PEM: ${showCause(cause)}`, cause]);
      return undefined;
    }
  };
  const authorities = read("authority", "the certificate of the authority", readCertificates);
  const certificate = read(
    "certificate",
    "a certificate",
    (text) => certificatesIn(text)[0] ?? new X509Certificate(text),
  );
  const key = read("key", "a private key without a passphrase", createPrivateKey);
  try {
    if (files.crl !== undefined) texts.crl = readCrlFile(files.crl);
  } catch (failure) {
    faults.push(["crl", showCause(failure), failure]);
  }
  if (certificate === undefined) return { texts, identity: undefined, faults };

  if (key !== undefined && !certificate.checkPrivateKey(key)) {
    faults.push(["key", `${files.key}: not the key of ${files.certificate}`]);
  }
  if (authorities !== undefined && !isSignedBy(texts.certificate ?? "", authorities)) {
    faults.push(["certificate", `${files.certificate}: it was not signed by ${files.authority}`]);
  }
  for (const { validFrom, validTo } of intermediatesOf(texts.certificate ?? "", authorities ?? [])) {
    if (now < new Date(validFrom) || now > new Date(validTo))
      faults.push([
        "certificate",
        `${files.certificate}: an authority in it is valid only from ${validFrom} to ${validTo}`,
      ]);
  }
  if (now > new Date(certificate.validTo)) {
    faults.push([
      "certificate",
      `${files.certificate}: expired on ${certificate.validTo}; renew it with synod certificate renew`,
    ]);
  }
  if (now < new Date(certificate.validFrom)) {
    faults.push(["certificate", `${files.certificate}: valid only from ${certificate.validFrom}; is the clock right?`]);
  }
  return { texts, identity: identityOf(certificate), faults };
}

/** @throws Error that names all faults */
export function keysIn({ texts, faults }: CheckedFiles): TlsKeys {
  if (faults.length > 0) throw new Error(faults.map(([, message]) => message).join("; "), { cause: faults[0]?.[2] });
  return { authority: "", ...texts };
}

/** Like `checkCertificateFiles`, but the certificate must also belong to this node. */
export function checkNodeFiles(
  files: CertificateFiles,
  { cluster, node }: { readonly cluster: string | undefined; readonly node: number | undefined },
): CheckedFiles {
  const checked = checkCertificateFiles(files);
  const { identity, faults } = checked;
  if (cluster === undefined || node === undefined || faults.length > 0) return checked;
  if (identity !== undefined && "node" in identity && identity.node === node && identity.cluster === cluster) {
    return checked;
  }
  const message = `${files.certificate}: expected the certificate of node ${node} of ${cluster}; it is ${showIdentity(identity)}`;
  return { ...checked, faults: [["certificate", message]] };
}

function showIdentity(identity: Identity | undefined): string {
  if (identity === undefined) return "a certificate without an identity in a Synod cluster";
  return `the certificate of ${"node" in identity ? `node ${identity.node}` : `the client ${identity.client}`} of ${identity.cluster}`;
}

/**
 * All certificates in a file. While an authority is being replaced, there are two. Each is parsed, because OpenSSL
 * would silently ignore a truncated one.
 */
function readCertificates(text: string): readonly X509Certificate[] {
  const [first = "", ...others] = text.split(/(?=-----BEGIN )/);
  const blocks = first.startsWith("-----BEGIN ") || others.length === 0 ? [first, ...others] : others;
  return blocks.map((block) => new X509Certificate(block));
}

/** The certificates after the first one that are needed to reach an authority. */
function intermediatesOf(text: string, authorities: readonly X509Certificate[]): readonly X509Certificate[] {
  const chain = certificatesIn(text);
  return chain.slice(1, 1 + chain.findIndex((each) => leadsTo(authorities, [each])));
}

/** The file of a certificate may continue with intermediate authorities. */
function isSignedBy(text: string, authorities: readonly X509Certificate[]): boolean {
  const chain = certificatesIn(text);
  return leadsTo(
    authorities.filter((authority) => chain.some((each) => each.checkIssued(authority))),
    chain,
  );
}
