import { runPromise } from "@synod/actors";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadPeerConfig } from "../src/config/load-peer-config.ts";
import { PeerKeys } from "../src/peers/peer-keys.ts";

function load(flags: Readonly<Record<string, string>>) {
  return runPromise(loadPeerConfig({ environment: {}, flags: { peers: "a,b,c", ...flags } }, "a secret for this test"));
}

test("a peer that cannot write a new certificate starts with that of its last start", async () => {
  const data = mkdtempSync(join(tmpdir(), "synod-keys-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const config = await load({ data });
  const { keys } = new PeerKeys(config);
  mkdirSync(join(data, "tls", "authority.pem.new"));
  const again = new PeerKeys(config);
  expect(again.keys).toEqual(keys);
  expect(() => again.refresh()).toThrow("EISDIR");
});

test("an alias with a port is refused", async () => {
  await expect(load({ data: "data", aliases: "a.example:2379" })).rejects.toThrow("without a port");
});
