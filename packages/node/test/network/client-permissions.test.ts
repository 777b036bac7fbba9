import { encodeCommand, encodeRemoval } from "@synod/machines/internal";
import { encodeSectionCommand, peerNames, revisionTimes, revokedKeys, writeTime } from "@synod/node-state/internal";
import { addressOf } from "@synod/protocol";
import { encodeCheck, encodeRead, QueryWriter, RequestWriter } from "@synod/replica/internal";
import { encodePut, encodeAccounts, encodeSetQuota, encodeStatus, storeMachine } from "@synod/store/internal";
import { permissions } from "@synod/transports/internal/network";
import type { ByteWriter } from "@synod/wire";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { answerAboutCertificates, type CertificateHolder } from "../../src/network/certificate-questions.ts";
import { maySend, type ClientMessage } from "../../src/network/client-permissions.ts";

type Write = (call: ByteWriter) => void;
const sender = { client: addressOf("client", 7), replyTo: 1 };
const put: Write = (command) => encodePut(command, "a", "1");
const accounts: Write = (query) => encodeAccounts(query, undefined);

/** The command follows a put, so that a check of only the first one would miss it. */
function requestOf(write: Write): ClientMessage {
  const writer = new RequestWriter();
  writer.begin({ ...sender, session: 1, sequence: 1, acknowledged: 1 });
  for (const each of [put, write]) writer.add(each);
  return { kind: "Request", command: writer.take() };
}

function queryOf(write: Write): Uint8Array {
  const writer = new QueryWriter();
  writer.begin(1);
  writer.add(write);
  return writer.take();
}

const inLog = (write: Write): ClientMessage => ({ kind: "Request", command: encodeRead(sender, queryOf(write)) });
const commandFor = (machine: string): ClientMessage =>
  requestOf((command) => encodeCommand(command, { machine, version: 1, name: "add", input: [] }));
const sectionCommand = (section: string): ClientMessage =>
  requestOf((command) => encodeSectionCommand(command, { section, name: "add", input: [] }));
const check = encodeCheck({ step: "compare", node: 1, slot: 0, digest: 0 });

test.each<[what: string, allowed: string, message: ClientMessage]>([
  ["a read", "read write administer", { kind: "Read", query: queryOf(encodeStatus) }],
  ["a stale read", "read write administer", { kind: "StaleRead", query: queryOf(encodeStatus) }],
  ["a read through the log", "read write administer", inLog(encodeStatus)],
  ["a request for messages", "read write administer", { kind: "Follow" }],
  ["a put", "write administer", requestOf(put)],
  ["a command for a machine of the user", "write administer", commandFor("counter")],
  // The replica tells its sender to upgrade.
  ["a command of an earlier client for a machine", "write administer", requestOf((command) => command.u8(30))],
  ["a plain message", "write administer", { kind: "Publish" }],
  ["a change of members", "administer", { kind: "Reconfigure" }],
  ["a change of the leader", "administer", { kind: "Transfer" }],
  ["a new quota", "administer", requestOf((command) => encodeSetQuota(command, 1, true))],
  ["the removal of a machine", "administer", requestOf((command) => encodeRemoval(command, "counter"))],
  ["a read of the accounts", "administer", { kind: "Read", query: queryOf(accounts) }],
  ["a read of the accounts through the log", "administer", inLog(accounts)],
  ["a command for the revoked keys", "administer", sectionCommand(revokedKeys.name)],
  ["a command for the names of peers", "administer", sectionCommand(peerNames.name)],
  ["a command for the times of revisions", "administer", sectionCommand(revisionTimes.name)],
  ["the time of the log", "nobody", requestOf((command) => writeTime(command, { wallClock: () => 1 }))],
  ["a comparison of replicas", "nobody", { kind: "Request", command: check }],
  ["a message of a role", "nobody", { kind: "Accept" }],
])("%s is accepted from: %s", (_, allowed, message) => {
  expect(permissions.filter((may) => maySend(may, message, storeMachine)).join(" ") || "nobody").toBe(allowed);
});

test("a node shows its certificate only to an administrator, and without a key that is in the same file", () => {
  const certificate = new X509Certificate(rootCertificates[0] ?? "").toString();
  const key = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" });
  const tls = { certificate: `${key}${certificate}`, authority: `${certificate}${key}` };
  const answers = permissions.map((may) => {
    const holder = {
      node: 1,
      transport: { tls, certificateOf: () => undefined },
      gate: { clients: [], clientAt: () => ({ may }) },
      revocations: { all: [] },
    } as unknown as CertificateHolder;
    return JSON.parse(answerAboutCertificates({ ask: "certificates" }, sender.client, holder) ?? "");
  });
  const refusal = { refused: expect.stringContaining("`administer`") };
  expect(answers).toMatchObject([refusal, refusal, { answer: { certificate, authority: certificate } }]);
});
