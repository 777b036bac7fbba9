/** A `NetworkTransport` with invalid keys. These tests are here because this package makes certificates. */
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { certificateFaultOf, endpointOfNode, keyIdOf, Trust } from "@synod/transports/internal/network";
import { NetworkTransport, type TlsKeys } from "@synod/transports/network";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import nodeTls, { createServer, getCACertificates, setDefaultCACertificates } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { readCrlFile } from "../src/certificates/crl-file.ts";
import { FileKeys } from "../src/certificates/renewable-keys.ts";
import { keysFromSecret } from "../src/index.ts";
import { newFile } from "./folders.ts";

const secret = "a secret that is long enough for these tests";
const keys = keysFromSecret(secret);
const others = keysFromSecret(`another one than ${secret}`);
const gate = { introduce: () => ({}), admit: () => ({ about: {} }), recognise: () => undefined };

async function pair(tls: TlsKeys) {
  const refusals: string[] = [];
  const faults: unknown[] = [];
  const events = {
    refused(_place: string, why: Error) {
      refusals.push(why.message);
      faults.push(certificateFaultOf(why));
    },
  };
  const listener = new NetworkTransport({ endpoint: endpointOfNode(1), instance: "1", tls: keys, gate });
  const caller = new NetworkTransport({ endpoint: endpointOfNode(2), instance: "2", tls, gate, events });
  onTestFinished(() => [listener, caller].forEach((end) => end.close()));
  const place = await listener.listen({ host: "127.0.0.1", port: 0 });
  return {
    listener,
    caller,
    place,
    refusals,
    faults,
    connected: () => expect.poll(() => caller.connected.size).toBe(1),
  };
}

test("an address is dialled again after an attempt with invalid keys", async () => {
  const { caller, place, connected } = await pair({ ...keys, key: others.key });
  expect(() => caller.dial(place)).toThrow("mismatch");
  caller.renew(keys);
  caller.dial(place);
  await connected();
});

test("a caller tells a server of another authority nothing, even if the process accepts all certificates", async () => {
  vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
  onTestFinished(() => void vi.unstubAllEnvs());
  const { caller, refusals } = await pair(keys);
  let receivedBytes = 0;
  await using stranger = createServer({ cert: others.certificate, key: others.key }, (socket) => {
    socket.on("error", () => undefined).on("data", ({ length }) => (receivedBytes += length));
  }).listen(0, "127.0.0.1");
  await once(stranger, "listening");
  caller.dial({ host: "127.0.0.1", port: (stranger.address() as AddressInfo).port });
  await expect.poll(() => refusals.length + receivedBytes).toBeGreaterThan(0);
  caller.close();
  expect(receivedBytes).toBe(0);
});

test.each([
  ["otherAuthority", others],
  ["invalid", { ...keysFromSecret(secret), authority: keys.authority }],
])("a caller learns the code %s, whichever end refuses a certificate", async (fault, tls) => {
  const { listener, caller, place, faults } = await pair(tls);
  listener.revoke([keyIdOf(new X509Certificate(tls.certificate ?? ""))]);
  caller.dial(place);
  await expect.poll(() => faults[0]).toBe(fault);
});

test("ends connect in a process that limits its other connections to TLS 1.2", async () => {
  const before = nodeTls.DEFAULT_MAX_VERSION;
  nodeTls.DEFAULT_MAX_VERSION = "TLSv1.2";
  onTestFinished(() => void (nodeTls.DEFAULT_MAX_VERSION = before));
  const { caller, place, connected } = await pair(keys);
  caller.dial(place);
  await connected();
});

test("keys with which no connection can succeed do not replace the present ones", async () => {
  const { listener, caller, place, connected } = await pair(keys);
  expect(() => listener.renew({ ...keys, authority: "authority.pem" })).toThrow("contains no certificate");
  expect(() => listener.renew({ ...keys, key: undefined })).toThrow("has no key");
  caller.dial(place);
  await connected();
});

test("an authority in the form that `openssl x509 -trustout` writes can be renewed", async () => {
  const tls = { ...keys, authority: keys.authority.replaceAll(" CERTIFICATE", " TRUSTED CERTIFICATE") };
  const { caller, place, connected } = await pair(tls);
  caller.renew(tls);
  caller.dial(place);
  await connected();
});

test("an empty authority does not stand for the public authorities", async () => {
  const usual = getCACertificates();
  onTestFinished(() => setDefaultCACertificates(usual));
  setDefaultCACertificates([keys.authority]);
  const { caller, place, refusals } = await pair({ ...keys, authority: "" });
  caller.dial(place);
  await expect.poll(() => refusals[0]).toContain("another authority");
});

test("a removed authority stays refused through later renewals, until it is trusted again", () => {
  const both = { ...keys, authority: `${keys.authority}${others.authority}` };
  const trust = new Trust(both);
  const chain = [new X509Certificate(others.certificate)];
  const isRefusedAfter = (tls: TlsKeys): boolean => {
    trust.renew(tls);
    return trust.objectionTo(chain) !== undefined;
  };
  expect([both, keys, keys, both].map(isRefusedAfter)).toEqual([false, true, true, false]);
});

test("an end whose key is revoked accepts nobody until it has a new one", async () => {
  const { listener, caller, place, refusals, connected } = await pair(keysFromSecret(secret));
  listener.revoke([keyIdOf(new X509Certificate(keys.certificate))]);
  caller.dial(place);
  await expect.poll(() => refusals[0]).toContain("give it a new key");
  listener.renew(keysFromSecret(secret));
  await connected();
});

/** A revocation list in DER with one certificate. Its signature is never checked. */
function listWith(certificate: string): Uint8Array {
  const { raw } = new X509Certificate(certificate);
  const { issuer, signature, serialNumber } = AsnConvert.parse(raw, asn1.Certificate).tbsCertificate;
  const thisUpdate = new asn1.Time(new Date());
  const revokedCertificates = [
    new asn1.RevokedCertificate({ userCertificate: serialNumber, revocationDate: thisUpdate }),
  ];
  const tbsCertList = new asn1.TBSCertList({ issuer, signature, thisUpdate, revokedCertificates });
  return new Uint8Array(AsnConvert.serialize(new asn1.CertificateList({ tbsCertList, signatureAlgorithm: signature })));
}

test("a client applies a revocation list that has changed since its configuration was loaded", async () => {
  const own = keysFromSecret(secret);
  const loaded = { ...own, crl: readCrlFile(newFile("crl", listWith(others.certificate))) };
  const files = { crl: newFile("crl", listWith(keys.certificate)) };
  const { caller, place, refusals } = await pair(new FileKeys(loaded, files, () => own));
  caller.dial(place);
  await expect.poll(() => caller.connected.size + refusals.length).toBeGreaterThan(0);
  expect(refusals[0]).toBe("it shows a certificate that its authority has revoked");
});
