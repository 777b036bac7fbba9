/** Node takes short buffers from a pool. Whatever lives long must keep none of them, because each keeps its whole pool in memory. */
import { once } from "node:events";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { noAccounts } from "../src/auth/accounts.ts";
import { mayUse } from "../src/auth/granted-ranges.ts";
import { HeaderReader } from "../src/http2/headers.ts";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { WatchRequest } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { sniff } from "../src/server/listener.ts";
import { queueOf } from "../src/services/turns.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { countAlive } from "./garbage.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

/** Creates 30 things, each with a new pool as on a busy server. The latest calls may still refer to a few pools. */
async function expectFewPools(create: (name: string) => unknown): Promise<void> {
  const pools: WeakRef<object>[] = [];
  const things = [];
  while (things.length < 30) {
    const used = Buffer.allocUnsafe(1).buffer;
    while (Buffer.allocUnsafe(256).buffer === used);
    pools.push(new WeakRef(Buffer.allocUnsafe(1).buffer));
    things.push(await create(`name ${things.length}`));
  }
  await expect.poll(() => countAlive(pools), { timeout: 10_000 }).toBeLessThan(5);
  expect(things).toHaveLength(30);
}

test("watches that have got an event keep no pools", async () => {
  await using synod = await startSynod();
  const client = new RawClient(synod.port);
  onTestFinished(() => client.close());
  const stream = client.open("/etcdserverpb.Watch/Watch");
  await expectFewPools(async (name) => {
    stream.write(encodeFrame(WatchRequest, { create_request: { key: Buffer.from(name) } }));
    await once(stream, "data");
    await Promise.all([once(stream, "data"), synod.store.put(name, "v")]);
  });
});

test("connections keep no pools", async () => {
  await using synod = await startSynod();
  await expectFewPools(async () => {
    const client = new RawClient(synod.port);
    onTestFinished(() => client.close());
    // Both ends remember the headers that are repeated.
    for (let left = 3; left > 0; left--)
      await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key: Uint8Array.of(1) });
  });
});

test("the first bytes of a connection, and its last headers, keep no pools", () =>
  expectFewPools(() => {
    const socket = new PassThrough().end(new Uint8Array(100));
    const reader = new HeaderReader();
    sniff(socket, () => undefined);
    reader.read(Buffer.from([128 + 3]));
    return [socket.read(), reader];
  }));

test("the queues of locks, and the watches of Synod's own client, keep no pools", async () => {
  const { store } = await startBesideReplica();
  await expectFewPools((name) => [queueOf(store, Buffer.from(name)), store.changes({ key: name })]);
});

test("the permissions of users keep no pools", async () => {
  const accounts = { ...noAccounts, roles: { all: [{ key: btoa("a"), end: btoa("z"), type: "READ" } as const] } };
  await expectFewPools((name) => {
    const user = { password: undefined, roles: ["all"] };
    expect(mayUse(accounts, user, "READ", Buffer.from(name), Buffer.alloc(0))).toBe(true);
    return accounts;
  });
});
