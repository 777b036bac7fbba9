/**
 * Tests reads that accept older answers: which replica is asked, and what happens if it is silent.
 */
import type { QueryOptions } from "@synod/calls/internal";
import { addressOf, anyAgeMs, nodeOf, roleOf, type Address, type StaleRead } from "@synod/protocol/internal";
import { encodeGet, readValue } from "@synod/store/internal";
import { describe, expect, test } from "vitest";
import type { Connection } from "../src/index.ts";
import { StoreClient } from "../src/key-value/store.ts";
import { Queries } from "../src/session/queries.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

interface Asked {
  readonly to: Address;
  readonly message: StaleRead;
}

function newCluster(replica?: number): {
  cluster: ScriptedCluster;
  asked: Asked[];
  get: (options?: QueryOptions) => Promise<unknown>;
} {
  const asked: Asked[] = [];
  const cluster = new ScriptedCluster({ replica, askReplica: (to, message) => void asked.push({ to, message }) });
  const get = (options?: QueryOptions): Promise<unknown> =>
    cluster.session.query((query) => encodeGet(query, "k"), readValue, options);
  return { cluster, asked, get };
}

test("a replica is asked, and its answer is used", async () => {
  const { cluster, asked, get } = newCluster();
  const answer = get({ staleMs: 500.7 });
  expect(cluster.turn()).toEqual([]);
  expect(asked).toMatchObject([{ message: { kind: "StaleRead", staleMs: 500 } }]);
  const [first] = asked;
  if (first === undefined) throw new Error("nobody was asked");
  expect(roleOf(first.to)).toBe("learner");
  cluster.answer(...cluster.answersTo(first.message.query));
  expect(await answer).toBeUndefined();
});

test("also the first read of revisions needs no leader if it accepts older answers", async () => {
  const { cluster, asked } = newCluster();
  const connection = { session: cluster.session, requireRevisions: () => undefined } as unknown as Connection;
  void new StoreClient(connection).range({ key: Uint8Array.of(1), staleMs: Infinity });
  await Promise.resolve();
  expect(cluster.turn()).toEqual([]);
  expect(asked).toMatchObject([{ message: { staleMs: anyAgeMs } }]);
});

test("reads are answered together by the strictest age, and separately from linearizable reads", () => {
  const { cluster, asked, get } = newCluster();
  for (const staleMs of [500, 20, Infinity]) void get({ staleMs });
  void get();
  void get({ staleMs: 0.5 });
  expect(cluster.turn()).toMatchObject([{ message: { kind: "Read" } }]);
  expect(asked.map(({ message }) => message.staleMs)).toEqual([20]);
});

test("if a replica does not answer, the leader does, and later reads go to another replica", () => {
  const { cluster, asked, get } = newCluster();
  void get({ staleMs: 500 });
  cluster.turn();
  expect(cluster.wait(300)).toMatchObject([{ to: addressOf("proposer", 1), message: { kind: "Read" } }]);
  void get({ staleMs: 500 });
  cluster.turn();
  const [before = 0, after = 0] = asked.map(({ to }) => nodeOf(to));
  expect(asked).toHaveLength(2);
  expect(after).not.toBe(before);
});

test("the replica that the caller named is asked again ten seconds after it did not answer", () => {
  const { cluster, asked, get } = newCluster(2);
  for (const waitMs of [300, 10_000, 0]) {
    get({ staleMs: 500 }).catch(() => undefined);
    cluster.turn();
    const { message } = asked.at(-1) as Asked;
    if (waitMs !== 300) cluster.answer(...cluster.answersTo(message.query));
    cluster.wait(waitMs);
  }
  expect(asked.map(({ to }) => nodeOf(to) === 2)).toEqual([true, false, true]);
});

test("reads of any age stay with the named replica when it is too old for other reads", () => {
  const { cluster, asked, get } = newCluster(2);
  const asks = (staleMs: number): number => {
    void get({ staleMs });
    cluster.turn();
    return nodeOf((asked.at(-1) as Asked).to);
  };
  expect(asks(500)).toBe(2);
  cluster.answer(...cluster.choose(...cluster.wait(300)));
  expect(asks(Infinity)).toBe(2);
  cluster.answer(...cluster.answersTo((asked.at(-1) as Asked).message.query));
  expect(asks(500)).not.toBe(2);
});

test.for([60_000, Infinity])(
  "without a majority, a read with staleMs %d goes on until a replica answers",
  async (staleMs) => {
    const { cluster, asked, get } = newCluster(2);
    const answer = get({ staleMs });
    cluster.turn();
    expect(cluster.wait(300)).toMatchObject([{ message: { kind: "Read" } }]);
    expect(cluster.wait(300)).toEqual([]);
    expect(asked.map(({ to }) => nodeOf(to) === 2)).toEqual([true, false]);
    cluster.answer(...cluster.answersTo((asked.at(-1) as Asked).message.query));
    expect(await answer).toBeUndefined();
  },
);

test.for([true, false])("reads of each kind get their turn; room for stale ones: %s", (hasStaleRoom) => {
  const ignore = (): void => undefined;
  const queries = new Queries({ wake: ignore, hurry: ignore });
  const ages = hasStaleRoom ? [undefined, 500] : [undefined];
  const sent = [...ages, ...ages].map(() => {
    for (const options of [{}, { staleMs: 500 }])
      queries.submit((query) => encodeGet(query, "k"), readValue, ignore, ignore, options);
    return queries.take(0, true, hasStaleRoom)?.staleMs;
  });
  expect(sent).toEqual([...ages, ...ages]);
});

test("if the protocol does not support older answers, the read is linearizable", () => {
  const cluster = new ScriptedCluster();
  void cluster.session.query((query) => encodeGet(query, "k"), readValue, { staleMs: 500 });
  expect(cluster.turn()).toMatchObject([{ message: { kind: "Read" } }]);
});

describe("an invalid age is refused:", () => {
  test.each([-1, NaN])("%s", async (staleMs) => {
    const { get } = newCluster();
    await expect(get({ staleMs })).rejects.toThrow(`staleMs: expected a number from 0, got ${staleMs}`);
  });
});

test("a stale read does not wait behind linearizable reads that get no answer", () => {
  const { cluster, asked, get } = newCluster();
  for (let turn = 0; turn < 10; turn++) {
    void get();
    cluster.turn();
  }
  void get({ staleMs: Infinity });
  cluster.turn();
  expect(asked).toHaveLength(1);
});
