import { expect, test } from "vitest";
import { WatchResponse } from "../src/messages/watch.ts";
import { encode, shared } from "../src/protobuf/encode.ts";

test("a shared part has the same bytes in each message, and a changed copy has its own", () => {
  const header = shared({ revision: 5 });
  // Field 1 with 2 bytes, which are field 3 with the revision; then field 2 with the id.
  for (const id of [1, 2, 3])
    expect([...encode(WatchResponse, { header, watch_id: id })]).toEqual([10, 2, 24, 5, 16, id]);
  expect([...encode(WatchResponse, { header: { ...header, revision: 6 } })]).toEqual([10, 2, 24, 6]);
});
