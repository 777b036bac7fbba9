/** The history and the quota of the store, as clients of etcd see them. */
import { expect, onTestFinished, test, vi } from "vitest";
import { PutRequest, PutResponse, RangeRequest, RangeStreamResponse } from "../src/messages/kv.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { History } from "../src/services/history.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";
import { Store, storeOf } from "../src/store.ts";

const large = Buffer.alloc(1_000_000);

async function start(limits?: Parameters<typeof startSynod>[0]) {
  const server = await startSynod(limits);
  const client = new RawClient(server.port);
  const ask = async (path: string, request?: RequestInit) =>
    (await (await fetch(`http://${server.endpoint}/${path}`, request)).json()) as Record<string, unknown>;
  return {
    client,
    store: server.store,
    renewals: server.renewals,
    get: ask,
    post: (path: string, body: object = {}) => ask(`v3/${path}`, { method: "POST", body: JSON.stringify(body) }),
    put: (key: string, value: Buffer = large) =>
      client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key: Buffer.from(key), value }),
    async [Symbol.asyncDispose]() {
      client.close();
      await server[Symbol.asyncDispose]();
    },
  };
}

test("a delete of 40 MB ends neither the history, nor a running list, nor the watches of other keys", async () => {
  await using server = await start();
  for (let index = 0; index < 40; index++) await server.put(`m/${index}`);
  const watch = server.client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(watch, WatchResponse);
  for (const key of ["a", "z"]) {
    watch.write(encodeFrame(WatchRequest, { create_request: { key: Buffer.from(key) } }));
    await answers.next();
  }
  const range = { key: Buffer.from("m/"), range_end: Buffer.from("m0") };
  const list = server.client.open("/etcdserverpb.KV/RangeStream").end(encodeFrame(RangeRequest, range));
  let listed = 0;
  for await (const { range_response: part } of messagesOf(list, RangeStreamResponse)) {
    if (listed === 0) await server.post("kv/deleterange", { key: btoa("m/"), range_end: btoa("m0") });
    listed += part?.kvs.length ?? 0;
  }
  expect(listed).toBe(40);
  await server.put("a", Buffer.of(1));
  expect(await answers.next()).toMatchObject({ value: { canceled: false, events: [{ kv: { mod_revision: 43 } }] } });
  expect(await server.post("kv/range", { key: btoa("m/0"), revision: 2, keys_only: true })).toMatchObject({
    count: "1",
  });
});

test("the size of the history is a setting", async () => {
  await using server = await start({ history: { sizeBytes: 2_000_000 } });
  for (let index = 0; index < 8; index++) await server.put("a");
  const message = "etcdserver: mvcc: required revision has been compacted";
  expect(await server.post("kv/range", { key: btoa("a"), revision: 2 })).toMatchObject({ message });
  expect(() => new History({ seconds: 0 })).toThrow("history.seconds: expected a whole number of at least 1, got 0");
});

test("the history is set again after a failure", async () => {
  const keepHistory = vi.fn(async () => undefined).mockRejectedValueOnce(new Error("the session has expired"));
  await new History().apply({ keepHistory });
  expect(keepHistory).toHaveBeenNthCalledWith(2, { seconds: 2 ** 31 - 1, sizeBytes: 0 }, expect.anything());
});

test("a full store raises etcd's alarm until keys are deleted", async () => {
  const quotaBytes = 4 * 2 ** 20;
  await using server = await start({ quotaBytes });
  await expect.poll(() => server.post("maintenance/status")).toMatchObject({ dbSizeQuota: String(quotaBytes) });
  for (let index = 0; index < 4; index++) await server.put(`k${index}`);
  await expect(server.put("k4")).rejects.toThrow("8: etcdserver: mvcc: database space exceeded");
  expect(await server.post("maintenance/alarm")).toMatchObject({ alarms: [{ alarm: "NOSPACE" }] });
  const { errors, dbSize } = await server.post("maintenance/status");
  expect(errors).toEqual([expect.stringMatching(/^memberID:\d+ alarm:NOSPACE $/)]);
  expect(Number(dbSize) / quotaBytes).toBeCloseTo(1, 0);
  expect(await server.get("health")).toEqual({ health: "false", reason: "ALARM NOSPACE" });
  expect(await server.get("health?exclude=NOSPACE")).toMatchObject({ health: "true" });
  expect(await server.post("kv/deleterange", { key: btoa("k0"), range_end: btoa("k2") })).toMatchObject({
    deleted: "2",
  });
  expect(await server.post("maintenance/alarm")).not.toHaveProperty("alarms");
  await server.put("k4");
});

test("the answers for leases and compactions have the revision of their own command", async () => {
  await using server = await start();
  for (const name of ["grantLease", "renewLease", "revokeLease", "compact"] as const) {
    const { store } = server;
    /** Lets another write follow a command before its answer is sent. */
    const followed = async <Answer>(command: Promise<Answer>): Promise<Answer> => {
      const answer = await command;
      await store.put("other", "");
      return answer;
    };
    const call = Store.prototype[name].bind(storeOf(store)) as (...given: unknown[]) => Promise<never>;
    const spy = vi.spyOn(Store.prototype, name).mockImplementation((...given: unknown[]) => followed(call(...given)));
    onTestFinished(() => spy.mockRestore());
  }
  expect(await server.post("lease/grant", { ID: 7, TTL: 60 })).toMatchObject({ header: { revision: "1" } });
  expect(await server.post("lease/keepalive", { ID: 7 })).toMatchObject({ result: { header: { revision: "2" } } });
  await server.post("kv/put", { key: btoa("a"), lease: 7 });
  expect(await server.post("lease/revoke", { ID: 7 })).toMatchObject({ header: { revision: "5" } });
  expect(await server.post("kv/compaction", { revision: 3 })).toMatchObject({ header: { revision: "6" } });
});
