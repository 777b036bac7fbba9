// Three instances of a service, each with a node of the cluster inside. Run it with `npx node examples/08-node-in-your-service/main.ts`.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Effect } from "effect";
import { initCluster } from "synod/node/init";
import { startService } from "./service.ts";

// Creates a folder for each node and one for clients, with certificates, as `npx synod init --host 1=127.0.0.1:4502 ...` does.
const dir = await mkdtemp(join(tmpdir(), "node-in-your-service-"));
const hosts = new Map([1, 2, 3].map((node) => [node, `127.0.0.1:${4500 + 2 * node}`]));
const { nodes, client } = await Effect.runPromise(Effect.scoped(initCluster({ dir, hosts })));

// In production each instance runs on a machine of its own.
const [first, second, third] = await Promise.all(nodes.map(({ folder }) => startService(folder, client)));
assert(first && second && third);

await first.store.put("greeting", "hello");
await second.stop(); // two of three nodes are enough
assert.equal(await third.store.get("greeting"), "hello");
console.log(`the third instance reads what the first one wrote: ${await third.store.get("greeting")}`);

await Promise.all([first.stop(), third.stop()]);
await rm(dir, { recursive: true });
