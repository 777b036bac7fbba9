/**
 * Certificates as ends of a connection see them: over TLS on loopback.
 */
import { identityOf, leadsTo, type Identity } from "@synod/transports/internal/network";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { expect, test } from "vitest";
import { newAuthority, newCertificate, renewCertificate, type CertifiedKey } from "../src/certificates/authority.ts";
import { checkCertificateFiles, checkNodeFiles } from "../src/certificates/certificate-files.ts";
import { newFile } from "./folders.ts";

const cluster = "0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10";
const authority = newAuthority(cluster);
const made = new Date();
const names = ["127.0.0.1", "::1", "localhost", "db_1.example.com"];
const node = newCertificate(authority, { cluster, node: 1 }, names, made);
const dayMs = 24 * 60 * 60 * 1000;

/** The identity that the node sees: the client's name if its certificate is valid, and otherwise the reason. */
async function shownTo(server: CertifiedKey, client: CertifiedKey): Promise<Identity | string | undefined> {
  const options = { ca: authority.certificate, requestCert: true, rejectUnauthorized: false };
  const listener = createServer({ ...options, cert: server.certificate, key: server.key });
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const arrived = once(listener, "secureConnection") as Promise<[TLSSocket]>;
  // The usual check of host names, which Synod does not rely on, holds as well.
  const socket = connect({
    port,
    host: "127.0.0.1",
    ca: authority.certificate,
    cert: client.certificate,
    key: client.key,
  });
  try {
    const [[peer]] = await Promise.all([arrived, once(socket, "secureConnect")]);
    const certificate = peer.getPeerX509Certificate();
    return peer.authorized && certificate !== undefined ? identityOf(certificate) : String(peer.authorizationError);
  } finally {
    socket.destroy();
    listener.close();
  }
}

test("a node accepts only clients whose certificate its authority has signed", async () => {
  const client = { cluster, client: "billing", may: "write" } as const;
  expect(await shownTo(node, newCertificate(authority, client))).toEqual(client);
  expect(await shownTo(node, newCertificate(newAuthority(cluster), client))).toMatch(/SIGNATURE|UNABLE_TO_VERIFY/);
  // One that was signed by a holder in place of the authority.
  const forged = newCertificate(node, { cluster, node: 2 });
  expect(await shownTo(node, forged)).toMatch(/UNABLE_TO|INVALID/);
});

test("a client refuses a node of another authority", async () => {
  const stranger = newCertificate(newAuthority(cluster), { cluster, node: 1 }, ["127.0.0.1"]);
  const client = newCertificate(authority, { cluster, client: "a", may: "read" });
  await expect(shownTo(stranger, client)).rejects.toThrow(/signature|verify/i);
});

test("a host name with special characters cannot add other names to a certificate", () => {
  const hosts = [`a, URI:synod://${cluster}/node/2`, `b", URI:synod://${cluster}/node/3`, "c\u0000.example.com"];
  const { certificate } = newCertificate(authority, { cluster, node: 1 }, hosts);
  expect(identityOf(new X509Certificate(certificate))).toEqual({ cluster, node: 1 });
});

test.each(["10.0.0.1", "::1", "::ffff:10.0.0.1", "64:ff9b::192.0.2.33", "FD00:0:0::1"])(
  "the address %s is in the certificate",
  (address) => {
    const { certificate } = newCertificate(authority, { cluster, node: 1 }, [address]);
    expect(new X509Certificate(certificate).checkIP(address)).toBe(address);
  },
);

test("a common name has at most 64 characters, even if the client's name is longer", () => {
  const commonNameOf = (client: string): string | undefined => {
    const { certificate } = newCertificate(authority, { cluster, client, may: "read" });
    return /^CN=(.*)$/m.exec(new X509Certificate(certificate).subject)?.[1];
  };
  expect(["a", "b".repeat(57), "c".repeat(58), "d".repeat(64)].map(commonNameOf)).toEqual([
    "client a",
    `client ${"b".repeat(57)}`,
    "c".repeat(58),
    "d".repeat(64),
  ]);
});

test("a renewed certificate has the same key and identity, and is valid for longer", () => {
  const later = new Date(made.getTime() + 700 * dayMs);
  const renewed = renewCertificate(authority, node.certificate, later);
  const old = new X509Certificate(node.certificate);
  const young = new X509Certificate(renewed);
  expect(young.subjectAltName).toBe(old.subjectAltName);
  expect(young.publicKey.equals(old.publicKey)).toBe(true);
  expect(young.serialNumber).not.toBe(old.serialNumber);
  expect(Date.parse(young.validTo) - Date.parse(old.validTo)).toBe(700 * dayMs);
  // Nothing outlives its authority.
  const last = renewCertificate(authority, node.certificate, new Date(Date.now() + 3600 * dayMs));
  expect(new X509Certificate(last).validTo).toBe(new X509Certificate(authority.certificate).validTo);
});

test("the files of a certificate are checked against each other", () => {
  const files = {
    certificate: newFile("certificate.pem", node.certificate),
    key: newFile("key.pem", `\ufeff${node.key.replaceAll("\n", "\r\n")}`),
    authority: newFile("authority.pem", `${newAuthority(cluster).certificate}${authority.certificate}`),
  };
  const faultsOf = (changes: Partial<typeof files>, now?: Date): readonly string[] =>
    checkCertificateFiles({ ...files, ...changes }, now).faults.map(([file, why]) => `${file}: ${why}`);

  expect(checkCertificateFiles(files)).toMatchObject({ identity: { cluster, node: 1 }, faults: [] });
  const other = newCertificate(authority, { cluster, node: 2 });
  expect(faultsOf({ key: newFile("key.pem", other.key) })).toEqual([expect.stringContaining("not the key of")]);
  const stranger = newFile("authority.pem", newAuthority(cluster).certificate);
  expect(faultsOf({ authority: stranger })).toEqual([expect.stringContaining("it was not signed by")]);
  expect(faultsOf({ certificate: files.key, authority: files.key })).toEqual([
    expect.stringMatching(/^authority: .*expected the certificate of the authority in PEM/),
    expect.stringMatching(/^certificate: .*expected a certificate in PEM/),
  ]);
  const whole = authority.certificate;
  for (const damaged of [
    "",
    "\n",
    whole.slice(0, 300),
    `${whole}${whole.slice(0, 300)}`,
    `${whole.slice(0, 300)}${whole}`,
  ]) {
    expect(faultsOf({ authority: newFile("authority.pem", damaged) })).toEqual([
      expect.stringMatching(/^authority: .*expected the certificate of the authority in PEM/),
    ]);
  }
  expect(faultsOf({ authority: newFile("authority.pem", `Subject: Synod\n${whole}`) })).toEqual([]);
  expect(faultsOf({ key: "/nowhere.pem" })).toEqual([expect.stringContaining("there is no such file")]);
  expect(faultsOf({}, new Date(Date.now() + 731 * dayMs))).toEqual([expect.stringContaining("expired on")]);
  expect(faultsOf({}, new Date(Date.now() - 2 * dayMs))).toEqual([expect.stringContaining("is the clock right?")]);
});

test("the files of a node must have the certificate for its number in its cluster", () => {
  const files = {
    certificate: newFile("certificate.pem", node.certificate),
    key: newFile("key.pem", node.key),
    authority: newFile("authority.pem", authority.certificate),
  };
  expect(checkNodeFiles(files, { cluster, node: 1 }).faults).toEqual([]);
  for (const other of [
    { cluster, node: 2 },
    { cluster: cluster.replace("0", "1"), node: 1 },
  ]) {
    const expected = `expected the certificate of node ${other.node} of ${other.cluster}`;
    expect(checkNodeFiles(files, other).faults).toEqual([["certificate", expect.stringContaining(expected)]]);
  }
});

test("a chain leads to the authority only if each issuer is an authority and has signed the certificate before it", () => {
  const chainOf = (...all: readonly CertifiedKey[]) => all.map(({ certificate }) => new X509Certificate(certificate));
  const trusted = chainOf(authority);
  expect(leadsTo(trusted, chainOf(node, authority))).toBe(true);
  expect(leadsTo(trusted, chainOf(newCertificate(node, { cluster, node: 2 }), node))).toBe(false);
  expect(leadsTo(trusted, chainOf(newCertificate(newAuthority(cluster), { cluster, node: 2 }), authority))).toBe(false);
});
