/** A sorted list of several pages, which its reader sorts. */
import { expect, test, vi } from "vitest";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { callWith, newContext, startBesideReplica } from "./beside-replica.ts";
import { scheduler } from "../src/scheduler.ts";
import { decode } from "../src/protobuf/decode.ts";
import { readList } from "../src/services/lists.ts";

const targets = {
  key: "KEY",
  value: "VALUE",
  version: "VERSION",
  createRevision: "CREATE",
  modRevision: "MOD",
} as const;
const key = Buffer.from("a");
const end = Buffer.from("z");
const keysOf = (records: readonly { key: Uint8Array }[]) => records.map((each) => Buffer.from(each.key)).join("");

test.each([
  // Equal records are in the order of their keys, in both directions.
  ["key", "abcdefg", "gfedcba"],
  ["value", "dfbceag", "agbcedf"],
  ["version", "abdfgce", "ceabdfg"],
  ["createRevision", "acegdfb", "bdfaceg"],
  ["modRevision", "agdfbce", "bcedfag"],
] as const)("a list is sorted by %s", async (by, ascending, descending) => {
  const { store, client, state } = await startBesideReplica();
  for (const [keys, fill] of [
    ["gcea", 3],
    ["fd", 1],
    ["ebc", 2],
  ] as const) {
    await store.transact({
      success: [...keys].map((each) => ({ kind: "put", key: each, value: Buffer.alloc(360_000, fill) })),
    });
  }
  for (const [sort_order, expected] of [
    ["ASCEND", ascending],
    ["DESCEND", descending],
  ] as const) {
    const list = (more: object) =>
      client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], {
        key,
        range_end: end,
        sort_order,
        sort_target: targets[by],
        ...more,
      });
    expect(keysOf((await list({ keys_only: true })).kvs)).toBe(expected);
    expect(keysOf((await list({ limit: 5 })).kvs)).toBe(expected.slice(0, 5));
    state.readIndexes = 0;
    const { kvs, count, more } = await list({});
    // Only the revision comes through the session.
    expect([keysOf(kvs), count, more, state.readIndexes]).toEqual([expected, 7, false, 1]);
    const fills = kvs.toSorted((one, other) => Buffer.compare(one.key, other.key)).map(({ value }) => value[359_999]);
    expect(fills).toEqual([3, 2, 2, 1, 2, 1, 3]);
    const order = { by, descending: sort_order === "DESCEND" };
    expect(keysOf((await store.range({ key, end, order })).records)).toBe(expected);
  }
});

test("an unknown order is refused", async () => {
  const { store } = await startBesideReplica();
  await expect(store.range({ key, end, order: { by: "size" as never } })).rejects.toThrow("order");
});

test("other work gets a turn between the pages of a sorted list, when they are read and when they are merged", async () => {
  const { context, put } = newContext();
  for (const each of ["a", "b"]) await put([each], 1_500_000);
  await context.access.known();
  const steps: unknown[] = [];
  using _ = vi
    .spyOn(scheduler, "admits")
    .mockImplementation((work) => (work === "long calls" && steps.push("pause"), true));
  const take = (kvs: Buffer) => void steps.push(...decode(RangeResponse, kvs).kvs.map((record) => String(record.key)));
  const range = { key, end, order: { by: "value", descending: true } } as const;
  await readList(context, range, callWith(), {}, { begin() {}, take });
  expect(steps).toEqual(["pause", "pause", "b", "pause", "a", "pause"]);
});
