/** A list beside a replica is read from that replica, page by page, but only if the replica is new enough. */
import { encodePut, newStore, Replica, StoreError } from "@synod/machines";
import { encodeCompact, encodeRange, type PageRequest } from "@synod/machines/internal";
import { readEncodedPage } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { forwarded } from "../src/base/forwarded.ts";
import { answerTo, promiseOf } from "../src/base/routine.ts";
import { readAtOnce, replicaPages } from "../src/key-value/replica-pages.ts";
import { StoreClient } from "../src/key-value/store.ts";
import { passRange, type EncodedPage, type ReadPage } from "../src/key-value/whole-range.ts";

const keys = ["a", "b", "c", "d", "e"];

/** Two replicas with the same log: one beside the client, and one that answers its session. A page has two keys. */
function listed() {
  const [local, remote] = [1, 2].map((node) => new Replica({ machine: newStore(), node })) as [Replica, Replica];
  const state = {
    isLocalUp: true,
    isLocalTrusted: true,
    isSessionBehind: false,
    askedPages: 0,
    between: (): void => undefined,
  };
  let slot = 0;
  const apply = (encode: (command: ByteWriter) => void): void => {
    const command = new ByteWriter();
    encode(command);
    slot += 1;
    for (const { machine } of state.isLocalUp ? [local, remote] : [remote])
      machine.apply(new ByteReader(command.view()), new ByteWriter(), slot);
  };
  const put = (key: string, fill: string): void => apply((command) => encodePut(command, key, fill.repeat(600_000)));
  const ask: ReadPage<EncodedPage> = (request, mayBeBehind) => {
    if (state.isSessionBehind && mayBeBehind) throw new StoreError("futureRevision");
    const query = new ByteWriter();
    encodeRange(query, request);
    if (request.countOnly !== true) state.askedPages += 1;
    return answerTo((resolve) =>
      resolve(readEncodedPage(new ByteReader(remote.answerNow(query.view()) ?? query.view()))),
    );
  };
  const query = (bytes: Uint8Array) => (state.isLocalTrusted ? local.answerNow(bytes) : undefined);
  async function list(revision = 0): Promise<readonly string[]> {
    const seen: string[] = [];
    const reading = passRange(
      { key: Buffer.from("a"), end: Buffer.from("z"), revision },
      replicaPages({ query, follow: () => () => undefined }, ask),
      {
        begin: () => void seen.splice(0),
        take: (records) =>
          records.forEach((record) => {
            const value = Buffer.alloc(record.valueBytes);
            record.copyValue(value, 0);
            seen.push(`${Buffer.from([...record.key, value.at(-1) ?? 0])}`);
          }),
        // Another list overwrites the replica's last answer.
        pause: async () => {
          const other = new ByteWriter();
          encodeRange(other, { key: Buffer.from("d"), end: Buffer.from("z") });
          local.answerNow(other.view());
          state.between();
        },
      },
    );
    expect(await promiseOf(reading)).toMatchObject({ count: 5, records: [] });
    return seen;
  }
  for (const key of keys) put(key, "1");
  const read = (request: PageRequest) => readAtOnce({ query, follow: () => () => undefined }, request);
  return { state, put, apply, list, read, query };
}

test("all pages come from the replica, as of one revision, although keys change and are compacted meanwhile", async () => {
  const { state, put, apply, list } = listed();
  let revision = 6;
  state.between = () => {
    put("e", "2");
    apply((command) => encodeCompact(command, ++revision));
  };
  expect(await list()).toEqual(["a1", "b1", "c1", "d1", "e1"]);
  expect(state.askedPages).toBe(0);
});

test("a key is read at once, and the next query does not overwrite its value", async () => {
  const { put, read } = listed();
  put("b", "2");
  const pages = await Promise.all(["a", "b"].map(async (key) => read({ key: Buffer.from(key) })));
  expect(pages.map((page) => page?.records[0]?.value.at(-1))).toEqual([...Buffer.from("12")]);
});

test("a range, a revision that the replica lacks, and a state in doubt are not read at once", async () => {
  const { state, read } = listed();
  const key = Buffer.from("a");
  expect([read({ key, end: Buffer.from("z") }), read({ key, revision: 100 })]).toEqual([undefined, undefined]);
  await expect(read({ key, revision: -1 })).rejects.toThrow(RangeError);
  state.isLocalTrusted = false;
  expect(read({ key })).toBeUndefined();
});

test("only a read that accepts any age skips the session", async () => {
  const { query } = listed();
  const session = { query: async () => ({ revision: 99 }) };
  const store = new StoreClient({ hasRevisions: true, localReplica: { query }, session } as never);
  const reads = [undefined, 0, 60_000, Infinity].map((staleMs) =>
    store.range({ key: Buffer.from("a"), staleMs }, forwarded({})),
  );
  expect((await Promise.all(reads)).map(({ revision }) => revision)).toEqual([99, 99, 99, 6]);
});

test("a sorted range with a limit goes through the session, and a first page waits if other lists do", async () => {
  const { query } = listed();
  const steps: string[] = [];
  const submitQuery = (_encode: unknown, _decode: unknown, resolve: (page: unknown) => void): void => {
    steps.push("session");
    resolve({ revision: 6, records: [] });
  };
  const localReplica = { query: (bytes: Uint8Array) => (steps.push("replica"), query(bytes)) };
  const store = new StoreClient({ hasRevisions: true, localReplica, session: { submitQuery } } as never);
  const ignore = (): void => undefined;
  const taker = { begin: ignore, take: ignore, mustPause: () => true, pause: async () => void steps.push("pause") };
  const range = { key: Buffer.from("a"), end: Buffer.from("z"), limit: 1 };
  await store.range(range, forwarded({}, taker));
  expect(steps.splice(0)).toEqual(["session", "pause", "replica"]);
  await store.range({ ...range, order: { by: "value" } }, forwarded({}, taker));
  expect(steps.splice(0)).toEqual(["session"]);
  // Without a limit, the reader sorts. A single page needs no further pause.
  await store.range({ key: range.key, end: Buffer.from("c"), order: { by: "value" } }, forwarded({}, taker));
  expect(steps).toEqual(["session", "pause", "replica"]);
});

test("a replica that is behind does not answer", async () => {
  const { state, put, list } = listed();
  state.isLocalUp = false;
  put("a", "2");
  put("e", "2");
  expect(await list()).toEqual(["a2", "b1", "c1", "d1", "e2"]);
  expect(state.askedPages).toBe(3);
});

test("a compacted revision is refused, although the replica lacks only the compaction", async () => {
  const { state, put, apply, list } = listed();
  put("a", "2");
  state.isLocalUp = false;
  apply((command) => encodeCompact(command, 7));
  await expect(list(6)).rejects.toMatchObject({ reason: "compacted" });
});

test("if the replica fails during a list, the session reads the rest", async () => {
  const { state, list } = listed();
  state.between = () => void (state.isLocalTrusted = false);
  expect(await list()).toEqual(["a1", "b1", "c1", "d1", "e1"]);
  expect(state.askedPages).toBe(2);
});

test("if the session's replica lacks the revision of the first page too, an up-to-date one gives the rest", async () => {
  const { state, put, list } = listed();
  state.isLocalUp = false;
  put("e", "2");
  state.between = () => void (state.isSessionBehind = true);
  expect(await list()).toEqual(["a1", "b1", "c1", "d1", "e2"]);
});
