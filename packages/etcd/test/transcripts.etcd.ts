import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { replay } from "./transcript.ts";

const names = ["keys", "transactions", "leases", "users", "formats", "watches", "snapshots"];
const servers: SynodServer[] = [];

beforeAll(async () => {
  for (const _ of names) servers.push(await startSynod());
});
afterAll(async () => {
  for (const server of servers) await server[Symbol.asyncDispose]();
});

test.each(names)("for %s, etcdctl prints the same as with etcd", async (name) => {
  const recorded = readFileSync(join(import.meta.dirname, "transcripts", `${name}.txt`), "utf8");
  const { endpoint } = servers[names.indexOf(name)] ?? { endpoint: "" };
  expect(await replay(recorded, endpoint)).toBe(recorded);
});
