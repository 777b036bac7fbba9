/** etcd's locks and elections. The names of the keys are those of `concurrency` in etcd's Go client. */
import { Overloaded, StoreError } from "@synod/client";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { clusterSource, EtcdServer } from "../src/index.ts";
import { LargeRequests } from "../src/large-requests.ts";
import { CampaignRequest, LockRequest, LockResponse } from "../src/messages/lease.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { takeTurn } from "../src/services/turns.ts";
import { base64, post } from "./json-calls.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { Store, storeOf } from "../src/store.ts";
import { callWith, newContext } from "./beside-replica.ts";

let server: SynodServer;
beforeAll(async () => void (server = await startSynod()));
afterAll(() => server[Symbol.asyncDispose]());

const grant = async (ID?: number) => (await post(server, "lease/grant", { TTL: 600, ID }))["ID"];
const queued = (name: string, count: number) =>
  expect.poll(() => server.store.count(`${name}/`), { interval: 5 }).toBe(count);

test.for([
  ["lock/unlock", {}],
  ["election/proclaim", { leader: {}, value: base64("a") }],
  ["election/resign", { leader: {} }],
] as const)("%s refuses an empty key, and leaves it alone", async ([route, body]) => {
  const { revision } = await server.store.range({ key: new Uint8Array() });
  expect(await post(server, route, body)).toMatchObject({ code: 2, error: "etcdserver: key is not provided" });
  expect(await server.store.range({ key: new Uint8Array() })).toMatchObject({ revision });
});

test.for([
  ["lock/lock", "mutex: session is expired"],
  ["election/campaign", "election: not leader"],
] as const)("%s fails for a waiter whose lease has ended, even if its id is used again", async ([route, error]) => {
  const name = route.replace("/", "-");
  const first = await grant();
  const second = await grant();
  await post(server, route, { name: base64(name), lease: first });
  const waiting = post(server, route, { name: base64(name), lease: second });
  await queued(name, 2);
  await post(server, "lease/revoke", { ID: second });
  await post(server, "lease/grant", { ID: second, TTL: 600 });
  await post(server, "kv/put", { key: base64(`${name}/${BigInt(String(second)).toString(16)}`), lease: second });
  await post(server, "lease/revoke", { ID: first });
  expect((await waiting).error).toBe(error);
  await queued(name, 1);
});

test("waiters get the lock in the order of their calls, and one that gives up leaves the queue", async () => {
  const name = base64("order");
  const holder = await post(server, "lock/lock", { name, lease: await grant() });
  const giving = new AbortController();
  const body = JSON.stringify({ name, lease: await grant() });
  const given = fetch(`http://127.0.0.1:${server.port}/v3/lock/lock`, { method: "POST", body, signal: giving.signal });
  await queued("order", 2);
  const second = post(server, "lock/lock", { name, lease: await grant() });
  await queued("order", 3);
  const third = post(server, "lock/lock", { name, lease: await grant() });
  await queued("order", 4);
  giving.abort();
  await expect(given).rejects.toThrow("aborted");
  await queued("order", 3);
  const unlocked = await post(server, "lock/unlock", { key: holder["key"] });
  expect((await second).header?.revision).toBe(unlocked.header?.revision);
  const again = await post(server, "lock/unlock", { key: (await second)["key"] });
  expect((await third).header?.revision).toBe(again.header?.revision);
});

test.for([
  ["a holder keeps its lock if a repetition of its call fails", { isHolder: true, hasLease: true }, 1],
  ["a call that fails keeps the lock, which a repetition may have got", { isHolder: false, hasLease: true }, 1],
  ["a call without a lease cannot be repeated, and leaves no key if it fails", { isHolder: false, hasLease: false }, 0],
] as const)("%s", async ([name, { isHolder, hasLease }, keys]) => {
  const request = { name: base64(name), lease: hasLease ? await grant() : 0 };
  if (isHolder) await post(server, "lock/lock", request);
  // A call that is alone in the queue reads nothing. So another client is there, and leaves just before the failure.
  await server.store.put(`${name}/other`, "");
  const reads = vi.spyOn(Store.prototype, "range");
  onTestFinished(() => reads.mockRestore());
  const refused = new Overloaded({ message: "too many calls wait", mayTakeEffect: false });
  const fail = () => server.store.delete(`${name}/other`).then(() => Promise.reject(refused));
  reads.mockImplementation(fail);
  expect(await post(server, "lock/lock", request)).toHaveProperty("error");
  expect(await server.store.count(`${name}/`)).toBe(keys);
});

test("a free lock takes one transaction, and of two calls at once only one gets it", async () => {
  const name = base64("free");
  const leases = [await grant(), await grant()];
  using reads = vi.spyOn(Store.prototype, "range");
  using transactions = vi.spyOn(Store.prototype, "transact");
  const { key } = await post(server, "lock/lock", { name, lease: leases[0] });
  expect([reads.mock.calls.length, transactions.mock.calls.length]).toEqual([0, 1]);
  await post(server, "lock/unlock", { key });
  const calls = leases.map((lease) => post(server, "lock/lock", { name, lease }));
  const first = await Promise.race(calls);
  await queued("free", 2);
  const { header } = await post(server, "lock/unlock", { key: first["key"] });
  expect((await Promise.all(calls)).find((each) => each !== first)).toMatchObject({ header });
});

test("a lock can have a name of 400 kB", async () => {
  const { key } = await post(server, "lock/lock", { name: base64("n".repeat(400_000)), lease: await grant() });
  expect(await post(server, "lock/unlock", { key })).toHaveProperty("header");
});

test.for(["gRPC", "JSON"])(
  "a large campaign in %s counts as under way until it is stored, not while it waits",
  async (kind) => {
    const name = `large-${kind}`;
    const value = "v".repeat(100_000);
    const { leader } = await post(server, "election/campaign", { name: base64(name), lease: await grant() });
    const lease = String(await grant());
    const release = vi.fn();
    using admit = vi.spyOn(LargeRequests.prototype, "admit").mockImplementation(({ receive }) => (receive(), release));
    const transact = storeOf(server.store).transact.bind(storeOf(server.store));
    const joined = Promise.withResolvers<number>();
    using transactions = vi.spyOn(Store.prototype, "transact");
    transactions.mockImplementationOnce((...given) =>
      transact(...given).finally(() => joined.resolve(release.mock.calls.length)),
    );
    const client = new RawClient(server.port);
    onTestFinished(() => client.close());
    const request = encodeFrame(CampaignRequest, {
      name: Buffer.from(name),
      lease: BigInt(lease),
      value: Buffer.from(value),
    });
    const waiting =
      kind === "gRPC"
        ? client.send("/v3electionpb.Election/Campaign", request).then(({ status }) => status === "0")
        : post(server, "election/campaign", { name: base64(name), lease, value: base64(value) }).then(
            (answer) => "leader" in answer,
          );
    expect([await joined.promise, admit.mock.calls.length]).toEqual([0, 1]);
    await expect.poll(() => release.mock.calls.length).toBe(1);
    await post(server, "election/resign", { leader });
    expect(await waiting).toBe(true);
  },
);

test("a call without a lease that is cancelled while it takes a free lock leaves no key", async () => {
  const { context, store, ownStore } = newContext();
  const ending = new AbortController();
  const transact = ownStore.transact.bind(ownStore);
  using transactions = vi.spyOn(Store.prototype, "transact");
  transactions.mockImplementationOnce((...given) => transact(...given).finally(() => ending.abort()));
  const taking = takeTurn(context, { name: Buffer.from("gone"), lease: 0n }, callWith(ending.signal));
  await expect(taking).rejects.toThrow("context canceled");
  expect(await store.range({ prefix: "gone/" })).toMatchObject({ count: 0, revision: 3 });
});

test("a call that arrives together with its cancellation takes no lock", async () => {
  const ending = new AbortController();
  const taking = takeTurn(newContext().context, { name: Buffer.from("late"), lease: 1n }, callWith(ending.signal));
  ending.abort();
  await expect(taking).rejects.toThrow("context canceled");
});

test("a waiter leaves the queue at its deadline, also if its client does not cancel the call", async () => {
  await post(server, "lock/lock", { name: base64("deadline"), lease: await grant() });
  const client = new RawClient(server.port);
  onTestFinished(() => client.close());
  const request = { name: Buffer.from("deadline"), lease: BigInt(String(await grant())) };
  const waiting = client.call("/v3lockpb.Lock/Lock", [LockRequest, LockResponse], request, { "grpc-timeout": "1S" });
  await expect(waiting).rejects.toThrow("4: context deadline exceeded");
  await queued("deadline", 1);
});

test("the waiters of a server that stops leave the queue before their calls fail, and the holder stays", async () => {
  const status = async () => ({ leader: 0, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name: "test", node: 1, members: () => [], status });
  const stopping = await EtcdServer.start({ store: server.store, cluster, host: "127.0.0.1", port: 0 });
  const name = base64("stopping");
  await post(stopping, "lock/lock", { name, lease: await grant() });
  const waiting = ["lock/lock", "election/campaign"].map(async (route) =>
    post(stopping, route, { name, lease: await grant() }),
  );
  await queued("stopping", 3);
  const closed = stopping.close();
  onTestFinished(() => closed);
  const stopped = { code: 14, error: "etcdserver: server stopped" };
  expect(await Promise.all(waiting)).toMatchObject([stopped, stopped]);
  expect(await server.store.count("stopping/")).toBe(1);
});

test("a leader stays on its lease, also when a proclamation names none, and campaigns again with a new value", async () => {
  const name = base64("leader");
  const lease = await grant();
  const { leader } = await post(server, "election/campaign", { name, lease, value: base64("one") });
  await post(server, "election/proclaim", { leader: { ...Object(leader), lease: 0 }, value: base64("two") });
  expect(await post(server, "election/leader", { name })).toMatchObject({ kv: { value: base64("two"), lease } });
  expect(await post(server, "election/campaign", { name, lease, value: base64("three") })).toMatchObject({ leader });
  expect(await post(server, "election/leader", { name })).toMatchObject({ kv: { value: base64("three") } });
});

test("a proclamation does not create a key that is missing", async () => {
  const answer = await post(server, "election/proclaim", { leader: { key: base64("nobody/1") } });
  expect(answer.error).toBe("election: not leader");
});

test("the key of a negative lease has a sign, as Go writes it", async () => {
  const { key } = await post(server, "lock/lock", { name: base64("signed"), lease: await grant(-26) });
  expect(key).toBe(base64("signed/-1a"));
  const { leader } = await post(server, "election/campaign", { name: base64("signs"), lease: -26 });
  expect(leader).toMatchObject({ key: base64("signs/-1a"), lease: "-26" });
});

test("an observer is told of the next leader when the first one resigns", async () => {
  const name = base64("succession");
  const campaign = async (value: string) =>
    post(server, "election/campaign", { name, lease: await grant(), value: base64(value) });
  const { leader } = await campaign("one");
  const next = campaign("two");
  await queued("succession", 2);
  const over = new AbortController();
  onTestFinished(() => over.abort());
  const request = { method: "POST", body: JSON.stringify({ name }), signal: over.signal };
  const { body } = await fetch(`http://127.0.0.1:${server.port}/v3/election/observe`, request);
  let told = "";
  for await (const part of body ?? []) {
    told += Buffer.from(part).toString();
    if (told.includes(base64("two"))) break;
    await post(server, "election/resign", { leader });
  }
  await next;
  expect(told.match(/(?<="value":")[^"]*/g)).toEqual(["one", "two"].map(base64));
});

test("an observer continues after a compaction, and is told each proclamation once", async () => {
  const name = base64("observed");
  const { leader } = await post(server, "election/campaign", { name, lease: await grant(), value: base64("one") });
  const watches = vi.spyOn(Store.prototype, "history").mockRejectedValueOnce(new StoreError("compacted"));
  const over = new AbortController();
  onTestFinished(() => {
    over.abort();
    watches.mockRestore();
  });
  const request = { method: "POST", body: JSON.stringify({ name }), signal: over.signal };
  const { body } = await fetch(`http://127.0.0.1:${server.port}/v3/election/observe`, request);
  await expect.poll(() => watches.mock.calls.length).toBeGreaterThan(1);
  await post(server, "election/proclaim", { leader, value: base64("two") });
  let told = "";
  for await (const part of body ?? []) {
    told += Buffer.from(part).toString();
    if (told.includes(base64("two"))) break;
  }
  expect(told.match(/"value":"[^"]+"/g)).toEqual(["one", "two"].map((value) => `"value":"${base64(value)}"`));
});

test("an observer that waits for a leader is told its first value, also if the next one follows at once", async () => {
  const name = base64("awaited");
  const range = Store.prototype.range.bind(storeOf(server.store));
  // The observer finds no leader, and continues only after both writes.
  const reads = vi.spyOn(Store.prototype, "range").mockImplementationOnce(async (...asked) => {
    const empty = await range(...asked);
    const { leader } = await post(server, "election/campaign", { name, value: base64("one") });
    await post(server, "election/proclaim", { leader, value: base64("two") });
    return empty;
  });
  onTestFinished(() => reads.mockRestore());
  const request = { method: "POST", body: JSON.stringify({ name }) };
  const { body } = await fetch(`http://127.0.0.1:${server.port}/v3/election/observe`, request);
  let told = "";
  for await (const part of body ?? []) if ((told += Buffer.from(part).toString()).includes(base64("two"))) break;
  expect(told.match(/"value":"[^"]+"/g)).toEqual(["one", "two"].map((value) => `"value":"${base64(value)}"`));
});
