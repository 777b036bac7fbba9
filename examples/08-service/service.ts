// One of three instances of a shop. Each runs the same command:
// SYNOD_PEERS=a.example,b.example,c.example SYNOD_SECRET_FILE=secret SYNOD_DATA=data node service.ts 8001
import { createServer } from "node:http";
import { defineMachine, joinCluster } from "synod";

export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  initial: (): string[] => [],
  commands: {
    order(items, item: string, { queue }) {
      queue<number>("parcels").add(items.push(item)); // one atomic step: no order without its parcel
      return items.length;
    },
  },
  queries: { items: (items) => items, count: (items) => items.length },
});

const [port] = process.argv.slice(2);
const patiently = { deadlineMs: 60_000 };
const cluster = await joinCluster({ machines: [shop] });
const [store, orders, parcels] = [cluster.client(), cluster.clientOf(shop), cluster.queue<number>("parcels")];

const working = { concurrency: 4, visibilityTimeoutMs: 5000 };
const worker = parcels.work(({ data }) => console.log(`shipped ${data}`), working);
const reports = await cluster.schedule("report", { everyMs: 1000, ...patiently }, async ({ scheduledAt }) => {
  const lock = await store.lock("report/lock", { ttlMs: 3000 }); // the run before may still be going
  const report = async () => store.put("report", `${await orders.count()} orders`, { lock });
  await report().finally(() => lock.release());
  console.log(`reported ${scheduledAt.toISOString()}`);
});

const server = createServer(async ({ url = "/" }, response) => {
  try {
    response.end(String(await orders.order(url.slice(1), patiently)));
  } catch (error) {
    response.writeHead(503).end(String(error));
  }
}).listen(Number(port), "127.0.0.1", () => console.log("listening at", server.address()));
process.once("SIGTERM", async () => {
  await server[Symbol.asyncDispose]();
  for (const part of [reports, worker, cluster]) await part.close();
});
