// One of three instances of a shop: node service.ts D/node1/node.yaml D/client/synod.yaml 8001
import { createServer } from "node:http";
import { connect, defineMachine } from "synod";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "synod/node";

export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  initial: (): string[] => [],
  commands: { order: (items, item: string) => items.push(item) },
  queries: { items: (items) => items, count: (items) => items.length },
});

const [nodeFile, clientFile, port] = process.argv.slice(2);
const patiently = { deadlineMs: 60_000 };
const node = await Node.start(await loadNodeConfigPromise({ file: nodeFile }), { machines: [shop] });
const cluster = await connect({ ...(await loadClientConfigPromise({ file: clientFile })), ...patiently });
const [store, orders, parcels] = [cluster.client(), cluster.clientOf(shop), cluster.queue<number>("parcels")];

const working = { concurrency: 4, visibilityTimeoutMs: 5000 };
const worker = parcels.work(({ data }) => console.log(`shipped ${data}`), working);
const reports = await cluster.schedule("report", { everyMs: 1000, ...patiently }, async ({ scheduledAt }) => {
  const lock = await store.lock("report/lock", { ttlMs: 3000 }); // the run before may still be going
  await store.put("report", `${await orders.count()} orders`, { lock }).finally(() => lock.release());
  console.log(`reported ${scheduledAt.toISOString()}`);
});

const server = createServer(async ({ url = "/" }, response) => {
  try {
    const number = await orders.order(url.slice(1), patiently);
    await parcels.add(number, patiently);
    response.end(String(number));
  } catch (error) {
    response.writeHead(503).end(String(error));
  }
}).listen(Number(port), "127.0.0.1", () => console.log("listening at", server.address()));
process.once("SIGTERM", async () => {
  await server[Symbol.asyncDispose]();
  for (const part of [reports, worker, cluster, node]) await part.close();
});
