import { runPromise } from "@synod/actors";
import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { keysFromSecret } from "../src/certificates/secret.ts";
import { loadPeerConfig } from "../src/load-config/load-config.ts";
import { PeerKeys } from "../src/peers/peer-keys.ts";

function load(flags: Readonly<Record<string, string>>) {
  return runPromise(loadPeerConfig({ environment: {}, flags: { peers: "a,b,c", ...flags } }, "a secret for this test"));
}

test.each(["authority", "certificate"])(
  "a peer that cannot write a new %s starts with the keys of its last start",
  async (name) => {
    const data = mkdtempSync(join(tmpdir(), "synod-keys-"));
    onTestFinished(() => rmSync(data, { recursive: true }));
    const config = await load({ data });
    const { keys } = new PeerKeys(config);
    mkdirSync(join(data, "tls", `${name}.pem.new`));
    const again = new PeerKeys(config);
    expect(again.keys).toEqual(keys);
    expect(() => again.refresh()).toThrow("EISDIR");
  },
);

test("a peer whose folder is emptied while it runs makes its keys again", async () => {
  const data = mkdtempSync(join(tmpdir(), "synod-keys-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const keys = new PeerKeys(await load({ data }));
  expect(keys.refresh()).toBe(false);
  rmSync(join(data, "tls"), { recursive: true });
  expect(keys.refresh()).toBe(true);
  expect(readdirSync(join(data, "tls")).toSorted()).toEqual(["authority.pem", "certificate.pem", "key.pem"]);
  expect(statSync(join(data, "tls", "key.pem")).mode & 0o077).toBe(0);
});

test("an alias with a port is refused", async () => {
  await expect(load({ data: "data", aliases: "a.example:2379" })).rejects.toThrow("without a port");
});

test("a file may list aliases with commas, as it may list peers", async () => {
  const data = mkdtempSync(join(tmpdir(), "synod-keys-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const file = join(data, "peer.yaml");
  writeFileSync(file, "peers: a, b, c\ndata: data\naliases: one.test, two.test,");
  const { aliases } = await runPromise(loadPeerConfig({ environment: {}, file }, "a secret for this test"));
  expect(aliases).toEqual(["one.test", "two.test"]);
});

test("a secret gives the same authority, however its file was saved", () => {
  const secret = "a secret for this test";
  const saved = Buffer.from(`\ufeff${secret}\r\n\r\n`, "utf16le");
  const { subject } = new X509Certificate(keysFromSecret(secret).authority);
  for (const bytes of [saved, Buffer.from(`\ufeff${secret} \r\n`)])
    expect(new X509Certificate(keysFromSecret(bytes).authority).subject).toBe(subject);
  expect(() => keysFromSecret(saved.toString("utf8"))).toThrow("pass the bytes of the file");
});

test("a secret gives the same authority, however its accents are encoded", () => {
  const subjectOf = (secret: string): string => new X509Certificate(keysFromSecret(secret).authority).subject;
  expect(subjectOf("a secret for the cafe\u0301")).toBe(subjectOf("a secret for the caf\u00e9"));
});

test("the authority of a secret never changes, because peers of two releases run together", () => {
  const { subject } = new X509Certificate(keysFromSecret("a secret for this test").authority);
  expect(subject).toBe("CN=Synod peers ed18b9cfd1695b35");
});

test("each secret of a file must be long enough, because all are trusted", () => {
  expect(() => keysFromSecret("literal:a secret for this test\nshort")).toThrow(
    "line 2: expected a secret of at least 16 characters",
  );
});

test("a list of peers may have spaces, capitals and a comma at its end, but no peer twice", async () => {
  const { peers } = await load({ data: "data", peers: " A.example , b.example:4402," });
  expect(peers).toEqual([
    { host: "a.example", port: 4400 },
    { host: "b.example", port: 4402 },
  ]);
  await expect(load({ data: "data", peers: "a,b,A:4400" })).rejects.toThrow("a:4400 is listed twice");
});

test("a peer makes a new certificate when its clock is set back", async () => {
  const data = mkdtempSync(join(tmpdir(), "synod-keys-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const config = await load({ data });
  vi.setSystemTime(Date.now() + 3 * 86_400_000);
  onTestFinished(() => void vi.useRealTimers());
  const peer = new PeerKeys(config);
  const validFrom = (): number => Date.parse(new X509Certificate(peer.keys?.certificate ?? "").validFrom);
  vi.useRealTimers();
  expect(validFrom()).toBeGreaterThan(Date.now());
  expect(peer.refresh()).toBe(true);
  expect(validFrom()).toBeLessThan(Date.now());
});
