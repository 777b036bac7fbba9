/** An earlier store has keys of at most 1 KiB, but clients may ask for longer ones, and must get etcd's answers. */
import { internalsOf } from "@synod/client/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { withLongBounds } from "../src/long-bounds.ts";
import { isWithin } from "../src/ranges.ts";
import type { EtcdStore, KeyRange, Operation, StoreStatus } from "../src/store.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const longest = ["a".repeat(1024), "a".padEnd(1024, "\xff"), "\xff".repeat(1024)];
const keys = [...longest, "a", "a".repeat(1023) + "b", "b"].toSorted().map(bytes);
const bounds = [...longest.flatMap((key) => [key, `${key}\0`, `${key}zz`]), "\0", "b"].map(bytes);
const long = bytes("c".repeat(1025));
let server: SynodServer;
let earlier: EtcdStore;

const run = (store: EtcdStore, operation: Operation) =>
  store.transact({ compare: [], success: [operation], failure: [] });
const put = (key: Uint8Array) => run(server.store, { kind: "put", key, value: bytes("") });

function short<Range extends KeyRange>(range: Range): Range {
  if (Math.max(range.key.length, range.end?.length ?? 0) > 1024) throw new Error("an earlier store refuses this");
  return range;
}

beforeAll(async () => {
  server = await startSynod();
  const { store } = server;
  for (const key of keys) await put(key);
  const strict: Partial<EtcdStore> = {
    range: (request) => store.range(short(request)),
    transact: (transaction) => store.transact({ ...transaction, compare: transaction.compare.map(short) }),
    changes: (options) => store.changes(short(options)),
  };
  earlier = withLongBounds(strict as EtcdStore, { status: async () => ({ isCurrent: false }) as StoreStatus });
});
afterAll(() => server[Symbol.asyncDispose]());

test("a range with long bounds contains exactly the keys between them", async () => {
  for (const key of bounds) {
    for (const end of [undefined, ...bounds]) {
      const { records } = await earlier.range({ key, end });
      expect(records.map((each) => Buffer.from(each.key))).toEqual(keys.filter((each) => isWithin({ key, end }, each)));
    }
  }
});

test("a long key is missing in comparisons and deletes", async () => {
  const key = bytes("a".repeat(1025));
  const compare = [{ key, target: "version", is: "equal", operand: 0 } as const];
  const reply = await earlier.transact({ compare, success: [{ kind: "delete", key }], failure: [] });
  expect(reply).toMatchObject({ succeeded: true, replies: [{ deleted: 0 }] });
});

test("after the switch, a long key can be read, and a watch from before reports it and no other", async () => {
  const { revision } = await put(long.subarray(1));
  await put(Buffer.concat([long, long]));
  await put(long);
  const current = withLongBounds(server.store, internalsOf(server.store));
  expect(await current.range({ key: long })).toMatchObject({ count: 1 });
  for await (const { changes } of earlier.changes({ key: long, from: revision })) {
    if (changes.length === 0) continue;
    expect(changes).toMatchObject([{ record: { modRevision: revision + 2 } }]);
    break;
  }
  expect(await run(current, { kind: "range", key: long })).toMatchObject({ replies: [{ count: 1 }] });
});
