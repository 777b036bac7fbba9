/** Settings that would silently leave a cluster with less protection than they seem to give. */
import * as Effect from "effect/Effect";
import { expect, test } from "vitest";
import { loadClientConfig } from "../src/load-config/client-config.ts";
import { loadNodeConfig, loadPeerConfig } from "../src/load-config/load-config.ts";
import { newFile } from "./folders.ts";

const secret = "a secret for this test";
const peer = "peers: a,b,c\ndata: data\n";
const node = "cluster: 0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10\nnode: 1\nnodes: { 1: 'a:1' }\ndata: data\n";
const loadPeer = (text: string, environment: Record<string, string>) =>
  Effect.runPromise(loadPeerConfig({ file: newFile("peer.yaml", peer + text), environment }, secret));

test.each([
  ["peer", loadPeerConfig, peer],
  ["node", loadNodeConfig, node],
  ["client", loadClientConfig, "endpoints: a:1\n"],
] as const)("a %s refuses a secret together with tls: plain, wherever they are written", async (_, load, text) => {
  const secretFile = newFile("secret", secret);
  const plains = [{ text: "tls: Plain\n" }, { environment: { SYNOD_TLS: "plain" } }, { flags: { tls: "plain" } }];
  const secrets = [
    { text: `secretFile: ${secretFile}\n` },
    { environment: { SYNOD_SECRET: secret } },
    { environment: { SYNOD_SECRET_FILE: secretFile } },
    { flags: { "secret-file": secretFile } },
  ];
  for (const plain of plains) {
    for (const given of secrets) {
      const loading: Effect.Effect<unknown, Error> = load({
        file: newFile("config.yaml", `${text}${plain.text ?? ""}${given.text ?? ""}`),
        environment: { ...plain.environment, ...given.environment },
        flags: { ...plain.flags, ...given.flags },
      });
      await expect(Effect.runPromise(loading)).rejects.toThrow("would protect nothing");
    }
  }
});

test("tokens are refused together with tls: plain", async () => {
  const tokens = `clients: { tokens: [{ name: a, may: read, sha256: ${"a".repeat(64)} }] }`;
  const file = newFile("node.yaml", `${node}tls: plain\n${tokens}`);
  await expect(Effect.runPromise(loadNodeConfig({ file, environment: {} }))).rejects.toThrow("all permissions");
});

test.each([
  ["", { SYNOD_BACKUP: "" }, "SYNOD_BACKUP: it is empty, so there would be no backup"],
  ["backup:", {}, "there would be no backup"],
  ["backup: { target: /b }", { SYNOD_BACKUP_KEY_FILE: " " }, "SYNOD_BACKUP_KEY_FILE: it is empty"],
  ["backup:\n  target: /b\n  keyFile:", {}, "peer.yaml:5: backup.keyFile: it is empty, so the backup would not be"],
  ["etcdTls: { certificate: c, key: k }", { SYNOD_ETCD_AUTHORITY: "" }, "clients of etcd would need no certificate"],
  ["tls: { certificate: c, key: k, authority: a, crl: }", {}, "revoked certificates would be accepted"],
])("an empty value turns no protection off: %j %j", async (text, environment, message) => {
  await expect(loadPeer(text, environment)).rejects.toThrow(message);
});

test("an empty variable is ignored if the file has the setting, or if there is nothing to protect", async () => {
  expect(await loadPeer("backup: { target: /b }", { SYNOD_BACKUP: "" })).toHaveProperty("backup.target");
  await loadPeer("", { SYNOD_BACKUP_KEY_FILE: "", SYNOD_CRL: "", SYNOD_ETCD_AUTHORITY: "" });
});
