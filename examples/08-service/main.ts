// Starts three instances of service.ts, each with a node of the cluster inside, and kills one of them.
// Run it with `npx node examples/08-service/main.ts`. To run a bundle of the service instead, name it as the argument.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { freePorts } from "synod/transports/network";

const [service = join(import.meta.dirname, "service.ts")] = process.argv.slice(2);
const ports = await freePorts(6);

const dir = await mkdtemp(join(tmpdir(), "synod-service-"));
const peers = ports.slice(3).map((port) => `127.0.0.1:${port}`);
const shared = { ...process.env, SYNOD_PEERS: peers.join(), SYNOD_SECRET: randomUUID(), SYNOD_OBSERVE: "127.0.0.1:0" };

// In production each instance runs on a host of its own.
const printed = new EventEmitter();
const [shipped, reported] = [once(printed, "shipped 2"), once(printed, "reported")];
const instances = peers.map((peer, index) => {
  const env = { ...shared, SYNOD_LISTEN: peer, SYNOD_DATA: join(dir, `data${index}`) };
  const child = spawn(process.execPath, [service, String(ports[index])], { env });
  process.once("exit", () => child.kill("SIGKILL"));
  const lines = createInterface(child.stdout).on("line", (line) => printed.emit(line.replace(/ \S+Z$/, "")));
  const log = text(child.stderr);
  return {
    child,
    started: once(lines, "line"),
    ended: once(child, "exit").then(async ([code]) => assert(!code, await log)),
    order: async (item: string) => (await fetch(`http://127.0.0.1:${ports[index]}/${item}`, { method: "POST" })).text(),
  };
});
const [first, second, third] = instances;
assert(first && second && third);
await Promise.all(instances.map(({ started }) => started));

assert.equal(await first.order("vase"), "1");
first.child.kill("SIGKILL"); // two of three nodes are enough
assert.equal(await second.order("lamp"), "2");
await Promise.all([shipped, reported]);
console.log("one instance was killed; the others took the second order, and shipped it");

for (const { child } of [second, third]) child.kill();
await Promise.all(instances.map(({ ended }) => ended));
await rm(dir, { recursive: true });
