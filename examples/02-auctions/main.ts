// A state machine of your own in place of the key-value store: a bank ledger, with its data in a folder.
// Run it with `npx node examples/02-ledger/main.ts`.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cluster, jsonCodec } from "synod";
import type { Command } from "./ledger.ts";

const data = await mkdtemp(join(tmpdir(), "synod-ledger-"));
const machine = { url: new URL("./ledger.ts", import.meta.url), factory: "newLedger" };
{
  const cluster = await Cluster.start({ nodes: 3, data, machine });
  const bank = cluster.machineClient(jsonCodec<Command, number, string, number>());
  await bank.command({ kind: "deposit", account: "ada", cents: 500 });
  await bank.command({ kind: "transfer", from: "ada", to: "bob", cents: 120 });
  await assert.rejects(bank.command({ kind: "transfer", from: "bob", to: "ada", cents: 500 }), /not enough money/);
  await cluster.close();
}
{
  // The same folder again: all accounts are still there.
  const cluster = await Cluster.start({ nodes: 3, data, machine });
  const bank = cluster.machineClient(jsonCodec<Command, number, string, number>());
  assert.equal(await bank.query("ada"), 380);
  console.log(`ada has ${await bank.query("ada")} cents, bob has ${await bank.query("bob")}`);
  await cluster.close();
}
await rm(data, { recursive: true });
