/** Keys have at most 1 KiB, but clients may ask for longer ones, and must get the answers that etcd would give. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { PutRequest, PutResponse, RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/binary.ts";
import { isWithin } from "../src/ranges.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const longest = ["a".repeat(1024), "a".padEnd(1024, "\xff"), "\xff".repeat(1024)];
const keys = [...longest, "a", "a".repeat(1023) + "b", "b"].toSorted().map(bytes);
const bounds = [...longest.flatMap((key) => [key, `${key}\0`, `${key}zz`]), "\0", "b"].map(bytes);
const missing = bytes("a".repeat(1025));
let server: SynodServer;
let client: RawClient;

const put = (key: Uint8Array) => client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key });

beforeAll(async () => {
  server = await startSynod();
  client = new RawClient(server.port);
  for (const key of keys) await put(key);
});
afterAll(async () => {
  client.close();
  await server[Symbol.asyncDispose]();
});

test("a range with long bounds contains exactly the keys between them", async () => {
  for (const key of bounds) {
    for (const end of [undefined, ...bounds]) {
      const request = { key, range_end: end ?? bytes("") };
      const { kvs } = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], request);
      expect(kvs.map((each) => Buffer.from(each.key))).toEqual(keys.filter((each) => isWithin({ key, end }, each)));
    }
  }
});

test("a long key is missing in comparisons and deletes, and cannot be put", async () => {
  const key = missing.toString("base64");
  const compare = [{ key, target: "VERSION", result: "EQUAL", version: 0 }];
  const success = [{ request_txn: { compare, success: [{ request_delete_range: { key } }] } }];
  const body = JSON.stringify({ compare, success });
  const answer = await fetch(`http://${server.endpoint}/v3/kv/txn`, { method: "POST", body });
  const deleted = { response_delete_range: { header: expect.anything() } };
  expect(await answer.json()).toEqual({
    header: expect.anything(),
    succeeded: true,
    responses: [{ response_txn: { header: {}, succeeded: true, responses: [deleted] } }],
  });
  await expect(put(missing)).rejects.toThrow("request is too large");
});

test("a watch of a long key does not keep changes from other watches", async () => {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(stream, WatchResponse);
  for (const key of [missing, bytes("b")]) {
    stream.write(encodeFrame(WatchRequest, { create_request: { key } }));
    expect((await answers.next()).value).toMatchObject({ created: true, canceled: false });
  }
  await put(bytes("b"));
  expect((await answers.next()).value).toMatchObject({ events: [{ kv: { version: 2 } }] });
  stream.close();
});
