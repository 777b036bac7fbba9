import { Replica } from "@synod/replica";
import { newStore as newMachine, StoreError, type HistoryPage } from "@synod/store";
import { encodeTransaction } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { Changes } from "../src/key-value/changes.ts";
import type { Session } from "../src/session/session.ts";

interface Query {
  readonly mayWait: boolean;
  readonly isCancelled: () => boolean;
  readonly answer: (page: HistoryPage) => void;
  readonly fail: (failure: unknown) => void;
}

/** Everything that needs no event of the system has happened. */
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

/** A store at revision 10, whose queries the test answers. */
function newStore() {
  const queries: Query[] = [];
  const submitQuery: Session["submitQuery"] = (_encode, _decode, resolve, fail, options) => {
    const answer = resolve as (page: unknown) => void;
    const isCancelled = (): boolean => options?.signal?.aborted === true;
    queries.push({ mayWait: options?.isLongPoll === true, isCancelled, answer, fail });
  };
  const parts = {
    session: { submitQuery },
    now: () => 0,
    *revision() {
      return 10;
    },
  };
  return { queries, parts };
}

test("a request for progress does not end a watch when changes of other keys were compacted", async () => {
  const { queries, parts } = newStore();
  const watch = new Changes({ key: Uint8Array.of(97), from: 5 }, parts);
  const told = watch[Symbol.asyncIterator]().next();
  await settled();
  watch.requestProgress();
  expect(queries.map(({ mayWait }) => mayWait)).toEqual([true, false]);
  queries[1]?.fail(new StoreError("compacted", 9));
  expect(queries[0]?.isCancelled()).toBe(false);
  const page = { changes: [], next: { slot: 11, index: 0 }, revision: 10 };
  queries[0]?.answer(page);
  await settled();
  expect(queries.map(({ mayWait }) => mayWait)).toEqual([true, false, false]);
  queries[2]?.answer(page);
  expect(await told).toEqual({ done: false, value: { revision: 10, changes: [] } });
});

test("progress does not go back when a replica that is behind answers", async () => {
  const { queries, parts } = newStore();
  const reports = new Changes({ key: Uint8Array.of(97), from: 5, progressMs: 0 }, parts)[Symbol.asyncIterator]();
  for (const revision of [10, 6]) {
    const told = reports.next();
    await settled();
    queries.at(-1)?.answer({ changes: [], next: { slot: 11, index: 0 }, revision });
    expect((await told).value).toEqual({ revision: 10, changes: [] });
  }
});

test("a revision of several pages comes once and whole, although a replica that lacks it answers in between", async () => {
  const [current, behind] = [1, 2].map((node) => new Replica({ machine: newMachine(), node })) as [Replica, Replica];
  const value = new Uint8Array(300_000);
  const success = [1, 2, 3].map((key) => ({ kind: "put", key: Uint8Array.of(key), value }) as const);
  const command = new ByteWriter();
  encodeTransaction(command, { compare: [], success, failure: [] });
  current.machine.apply(new ByteReader(command.view()), new ByteWriter(), 1);
  const replicas = [current, behind, current];
  const submitQuery: Session["submitQuery"] = (encode, decode, resolve) => {
    const query = new ByteWriter();
    encode(query);
    resolve(decode(new ByteReader(replicas.shift()?.answerNow(query.view()) ?? new Uint8Array())));
  };
  const wanted = { key: Uint8Array.of(1), end: Uint8Array.of(4), from: 2 };
  const watch = new Changes(wanted, { ...newStore().parts, session: { submitQuery } });
  const told = await watch[Symbol.asyncIterator]().next();
  expect([told.value?.changes.map(({ record }) => record.key[0]), replicas.length]).toEqual([[1, 2, 3], 0]);
});

test.for([11, undefined])("a replica that is behind causes no progress before the start, from %s", async (from) => {
  const { queries, parts } = newStore();
  const told = new Changes({ key: Uint8Array.of(97), from, progressMs: 0 }, parts)[Symbol.asyncIterator]().next();
  for (const revision of [6, 10]) {
    await settled();
    queries.at(-1)?.answer({ changes: [], next: { slot: 11, index: 0 }, revision });
  }
  expect((await told).value).toEqual({ revision: 10, changes: [] });
});

test("a request for progress gets a report of its own if the query for an earlier one is under way", async () => {
  const { queries, parts } = newStore();
  const watch = new Changes({ key: Uint8Array.of(97), from: 5 }, parts);
  const reports = watch[Symbol.asyncIterator]();
  watch.requestProgress();
  const first = reports.next();
  await settled();
  // Another key is written after the store has answered, and before that answer arrives.
  watch.requestProgress();
  queries[0]?.answer({ changes: [], next: { slot: 11, index: 0 }, revision: 10 });
  expect((await first).value).toEqual({ revision: 10, changes: [] });
  const second = reports.next();
  await settled();
  expect(queries.map(({ mayWait }) => mayWait)).toEqual([false, false]);
  queries[1]?.answer({ changes: [], next: { slot: 12, index: 0 }, revision: 11 });
  expect((await second).value).toEqual({ revision: 11, changes: [] });
  void reports.next();
  await settled();
  expect(queries.map(({ mayWait }) => mayWait)).toEqual([false, false, true]);
});
