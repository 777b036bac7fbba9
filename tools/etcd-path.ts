/**
 * Counts the function calls of a put, a read and a watch event of etcd's protocol, in the server, its client and three stores:
 * `npm run etcd-path`. `npm run etcd-path -- 40` also lists the 40 functions that are called most.
 * `put-path.ts` counts the calls of Paxos.
 */
import { EtcdServer } from "@synod/etcd";
import { setImmediate } from "node:timers/promises";
import { PutRequest, RangeRequest } from "../packages/etcd/src/messages/kv.ts";
import { WatchRequest } from "../packages/etcd/src/messages/watch.ts";
import { encodeFrame } from "../packages/etcd/src/protobuf/encode.ts";
import { RawClient } from "../packages/etcd/test/raw-client.ts";
import { newClusterInTurns } from "./cluster-in-turns.ts";
import { callsOf, countCalls } from "./counted-calls.ts";

const times = 100;
const watchers = 100;
/** The other packages are also called while the program waits for its sockets. */
const counted = /^(etcd|client|replica|machines|store)\//;

const { client: store, takeTurns } = await newClusterInTurns();
void (async () => {
  for (;;) await setImmediate(takeTurns());
})();
const view = { leader: 1n, term: 1, index: 0, appliedIndex: 0, storedBytes: 0 };
const cluster = { clusterId: 1n, memberId: 1n, view: async () => view };
const server = await EtcdServer.start({ store, cluster, host: "127.0.0.1", port: 0 });
const client = new RawClient(server.port);

const key = Buffer.from("key");
const put = callWith("/etcdserverpb.KV/Put", encodeFrame(PutRequest, { key, value: Buffer.alloc(256) }));
const read = callWith("/etcdserverpb.KV/Range", encodeFrame(RangeRequest, { key }));
const count = countCalls();

/** This client encodes and decodes nothing while it is counted. */
function callWith(path: string, request: Buffer): () => Promise<void> {
  return async () => {
    const { status, text } = await client.send(path, request);
    if (status !== "0") throw new Error(`${path}: ${text}`);
  };
}

async function callsOfOne(what: string, call: () => Promise<unknown>): Promise<number> {
  for (let index = 0; index < 10; index++) await call();
  count();
  for (let index = 0; index < times; index++) await call();
  // What is called only from time to time does not belong to the path.
  const called = count().filter(({ file, calls }) => counted.test(file) && calls >= times);
  return callsOf(what, called, times);
}

const ofPut = await callsOfOne("put", put);
const ofRead = await callsOfOne("read", read);

const stream = client.open("/etcdserverpb.Watch/Watch");
const chunks: AsyncIterator<Buffer> = stream[Symbol.asyncIterator]();
/** Waits for a message to each watcher. Each has its length in front. */
async function hearAll(): Promise<void> {
  let bytes = Buffer.alloc(0);
  for (let heard = 0; heard < watchers;) {
    const end = bytes.length < 5 ? Infinity : 5 + bytes.readUInt32BE(1);
    if (end > bytes.length) bytes = Buffer.concat([bytes, (await chunks.next()).value]);
    else {
      bytes = bytes.subarray(end);
      heard = heard + 1;
    }
  }
}
for (let index = 0; index < watchers; index++) stream.write(encodeFrame(WatchRequest, { create_request: { key } }));
await hearAll();
const ofWatchedPut = await callsOfOne("watched put", () => Promise.all([put(), hearAll()]));

const ofEvent = Math.round((ofWatchedPut - ofPut) / watchers);
process.stdout.write(`function calls of a put: ${ofPut}, of a read: ${ofRead}, of each watcher of a put: ${ofEvent}\n`);
// The connections would keep the process alive.
process.exit(0);
