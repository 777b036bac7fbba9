/** While a node's replica does not answer, another one does. As in etcd, serializable reads still see all that the node has answered. */
import { expect, test, vi } from "vitest";
import { RangeRequest, RangeResponse, RangeStreamResponse } from "../src/messages/kv.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { answerOf, messagesOf } from "./raw-client.ts";

const get = { key: Buffer.from("a"), serializable: true };
const list = { ...get, range_end: Buffer.from("z") };

/** The node has answered revision 3 from the other replica, and its own has revision 2. */
async function startBehind(keys = ["a"], sizeBytes = 1) {
  const { state, client, put, own } = await startBesideReplica();
  const range = async (request: object) => {
    const { kvs } = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], request);
    return kvs.map(({ mod_revision }) => mod_revision);
  };
  const rangeStream = async (request: object) => {
    const stream = client.open("/etcdserverpb.KV/RangeStream").end(encodeFrame(RangeRequest, request));
    const ended = answerOf(stream);
    const revisions: number[] = [];
    for await (const { range_response } of messagesOf(stream, RangeStreamResponse))
      for (const { mod_revision } of range_response?.kvs ?? []) revisions.push(mod_revision);
    const { status, text } = await ended;
    if (status !== "0") throw new Error(`${status}: ${text}`);
    return revisions;
  };
  await put(keys, sizeBytes);
  expect(await range(get)).toEqual([2]);
  state.isBehind = true;
  await put(["a"]);
  using _ = vi.spyOn(own, "answerNow").mockReturnValue(undefined);
  expect(await range(get)).toEqual([3]);
  state.isStaleOwn = true;
  return { range, rangeStream };
}

test.each([
  ["a key", get],
  ["a list", list],
  ["a key at that revision", { ...get, revision: 3 }],
  ["a list at that revision", { ...list, revision: 3 }],
])("%s includes the revision that another replica has answered", async (_, request) => {
  expect(await (await startBehind()).range(request)).toEqual([3]);
  expect(await (await startBehind()).rangeStream(request)).toEqual([3]);
});

test("a list of several pages is read again", async () => {
  const { range } = await startBehind(["a", "b", "c", "d"], 380_000);
  expect(await range(list)).toEqual([3, 2, 2, 2]);
});

test("a stream that has sent old records fails as unavailable, and the next one succeeds", async () => {
  const { rangeStream } = await startBehind(["a", "b", "c", "d"], 380_000);
  await expect(rangeStream(list)).rejects.toThrow(/^14: .* was behind/);
  expect(await rangeStream(list)).toEqual([3, 2, 2, 2]);
});
