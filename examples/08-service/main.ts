// Starts three instances of service.ts, each with a node inside, and kills one in the middle of a payment.
// Run it with `npx node examples/08-service/main.ts`. To run a bundle of the service instead, name it as the argument.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { freePorts } from "synod/transports/network";

const [service = join(import.meta.dirname, "service.ts")] = process.argv.slice(2);
const [providerPort, ...ports] = await freePorts(7);

const dir = await mkdtemp(join(tmpdir(), "synod-service-"));
const peers = ports.slice(3).map((port) => `127.0.0.1:${port}`);
const shared = { ...process.env, SYNOD_PEERS: peers.join(), SYNOD_SECRET: randomUUID(), SYNOD_OBSERVE: "127.0.0.1:0" };

// In production each instance runs on a host of its own.
const instances = peers.map((peer, index) => {
  const env = { ...shared, SYNOD_LISTEN: peer, SYNOD_DATA: join(dir, `data${index}`) };
  const words = [service, String(ports[index]), `http://127.0.0.1:${providerPort}/${index}`];
  const child = spawn(process.execPath, words, { env });
  process.once("exit", () => child.kill("SIGKILL"));
  const log = text(child.stderr);
  return {
    child,
    started: once(createInterface(child.stdout), "line"),
    ended: once(child, "exit").then(async ([code]) => assert(!code, await log)),
    // The service answers 503 if the cluster is too slow, as during an election. Its requests can be repeated.
    async post(path: string): Promise<string> {
      const response = await fetch(`http://127.0.0.1:${ports[index]}/${path}`, { method: "POST" });
      return response.status === 503 ? this.post(path) : response.text();
    },
  };
});

// The provider of payments and parcels. The instance that first asks for the charge dies before it gets the answer.
const chargeKeys: unknown[] = [];
const provider = createServer(({ url = "/", headers }, response) => {
  const [, index, action = ""] = url.split("/");
  if (action === "charge" && chargeKeys.push(headers["idempotency-key"]) === 1) {
    instances[Number(index)]?.child.kill("SIGKILL");
  } else response.end(() => provider.emit(action));
}).listen(providerPort, "127.0.0.1");
const charged = once(provider, "charge");
const shipped = once(provider, "ship");

await Promise.all(instances.map(({ started }) => started));
// This instance may be the one that dies, so there may be no answer.
await Promise.allSettled([instances[0]?.post("order/first/12/ada")]);
await charged;
const survivor = instances.find(({ child }) => !child.killed);
assert(survivor);
await survivor.post("confirm/first");
await shipped;
assert.equal(new Set(chargeKeys).size, 1);
assert.match(await survivor.post("history/ada"), /"id":"first"/);
console.log(
  "an instance was killed during the charge; the others repeated it with the same key, and shipped the order",
);

for (const { child } of instances) child.kill();
await Promise.all(instances.map(({ ended }) => ended));
provider.close();
await rm(dir, { recursive: true });
