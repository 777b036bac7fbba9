import { expect, test } from "vitest";
import { WatchResponse } from "../src/messages/watch.ts";
import { encode, joinEncoded, shared } from "../src/protobuf/encode.ts";

test("a shared part has the same bytes in each message, and a changed copy has its own", () => {
  const header = shared({ revision: 5 });
  // Field 1 with 2 bytes, which are field 3 with the revision; then field 2 with the id.
  for (const id of [1, 2, 3])
    expect([...encode(WatchResponse, { header, watch_id: id })]).toEqual([10, 2, 24, 5, 16, id]);
  expect([...encode(WatchResponse, { header: { ...header, revision: 6 } })]).toEqual([10, 2, 24, 6]);
});

test("the frames of a long shared message refer to one copy of its bytes", () => {
  const answer = encode(WatchResponse, { cancel_reason: "r".repeat(5000) });
  const [one, other] = [1, 2].map((id) => joinEncoded(answer, encode(WatchResponse, { watch_id: id })) as Uint8Array[]);
  expect(one?.[1]).toBe(other?.[1]);
  // A frame of 5005 bytes: field 6 with 5000 bytes, then field 2 with the id.
  const head = [0, 0, 0, 19, 141, 50, 136, 39];
  expect(Buffer.concat(other ?? [])).toEqual(Buffer.from([...head, ...Buffer.alloc(5000, "r"), 16, 2]));
});

test("the id 0, which takes no bytes, gives no empty part, because Node's client takes these for an attack", () => {
  const parts = joinEncoded(
    encode(WatchResponse, { cancel_reason: "r".repeat(5000) }),
    encode(WatchResponse, { watch_id: 0 }),
  );
  expect((parts as Uint8Array[]).map(({ length }) => length)).toEqual([5, 5003]);
});

test.each([
  [300n, "ac02"],
  [2n ** 53n - 1n, "ffffffffffffff0f"],
  [2n ** 53n + 1n, "8180808080808010"],
  [-1n, "ffffffffffffffffff01"],
])("the id %s keeps all its bits", (watch_id, varint) => {
  expect(encode(WatchResponse, { watch_id }).toString("hex")).toBe(`10${varint}`);
});
