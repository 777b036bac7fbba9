import { expect, test } from "vitest";
import { WatchResponse } from "../src/messages/watch.ts";
import { encode, joinEncoded } from "../src/protobuf/encode.ts";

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
