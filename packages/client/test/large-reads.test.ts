/**
 * The answers to all reads of one turn must fit into one message. The client repeats the reads that did not fit.
 */
import { CommandRefused, Timeout } from "@synod/calls/internal";
import { jsonMachine } from "@synod/machines";
import { encodeJson, readJson } from "@synod/machines/internal";
import { limits, type StaleRead } from "@synod/protocol";
import { encodePut, newStore } from "@synod/store";
import {
  encodeRange,
  encodeTransaction,
  readRangePage,
  readTransactionReply,
  encodeHistory,
  readHistory,
} from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { countedSignal } from "./counted-signal.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

/** Answers with the requested number of letters. */
const machine = jsonMachine<null, number, string, number, string>({
  name: "letters/1",
  initial: () => null,
  apply: (_state, count) => "x".repeat(count),
  query: (_state, count) => "x".repeat(count),
});

/** An answer of this size, with its quotes and lengths, just fits, and leaves no room for another one. */
const filling = limits.answerBytes - 15;

function ask(cluster: ScriptedCluster, count: number, options?: object): Promise<number> {
  const length = (text: unknown): number => String(text).length;
  return cluster.session.query(
    (writer) => encodeJson(writer, count),
    (reader) => length(readJson(reader)),
    options,
  );
}

/** Answers until the client asks nothing more. Returns how often that was. */
function answerAll(cluster: ScriptedCluster): number {
  let rounds = 0;
  for (let sent = cluster.turn(); sent.length > 0; rounds++) sent = cluster.answer(...cluster.choose(...sent));
  return rounds;
}

test("reads whose answers do not fit together are all answered", async () => {
  const cluster = new ScriptedCluster({ machine });
  const sizes = Array.from({ length: 1000 }, (_, index) => 10_000 + index);
  const reads = sizes.map((size) => ask(cluster, size));
  expect(answerAll(cluster)).toBe(3);
  expect(await Promise.all(reads)).toEqual(sizes);
  expect(cluster.session.outstanding).toBe(0);
  expect(cluster.ticking).toBe(false);
});

test.each(["ranges", "transactions"])("%s that examine many keys take turns with other work", async (kind) => {
  const store = newStore();
  const cluster = new ScriptedCluster({ machine: store });
  const key = (number: number): Uint8Array => Buffer.from(`key ${number}`);
  for (let number = 0; number < 5000; number++) {
    const command = new ByteWriter();
    encodePut(command, key(number), key(number));
    store.apply(new ByteReader(command.view()), new ByteWriter(), number + 1);
  }
  const newest = {
    key: key(0),
    end: Buffer.from("l"),
    order: { by: "modRevision", descending: true },
    limit: 1,
  } as const;
  const transaction = { compare: [], success: [{ kind: "range", ...newest }], failure: [] } as const;
  const read = () =>
    cluster.session.query(
      (query) => (kind === "ranges" ? encodeRange(query, newest) : encodeTransaction(query, transaction)),
      (reply) => (kind === "ranges" ? readRangePage(reply) : readTransactionReply(reply).replies[0]),
    );
  const reads = Array.from({ length: 12 }, read);
  expect(answerAll(cluster)).toBe(3);
  expect(await Promise.all(reads)).toMatchObject(reads.map(() => ({ records: [{ key: new Uint8Array(key(4999)) }] })));
  // The keys of this range share no beginning, so each query examines all 5,000 changes.
  const past = { key: Buffer.from("x"), end: Buffer.from("z"), from: { slot: 1, index: 0 } };
  const watches = reads.map(() => cluster.session.query((query) => encodeHistory(query, past), readHistory));
  expect(answerAll(cluster)).toBe(3);
  expect(await Promise.all(watches)).toMatchObject(watches.map(() => ({ changes: [] })));
});

test("calls that share a signal add one listener to it, which the last of them removes", async () => {
  const cluster = new ScriptedCluster({ machine });
  const { signal, listeners } = countedSignal();
  const reads = [filling, filling, 1].map((size) => ask(cluster, size, { signal }));
  expect(listeners()).toBe(1);
  answerAll(cluster);
  await Promise.all(reads);
  expect(listeners()).toBe(0);
});

test("a repeated read keeps its deadline and its signal", async () => {
  const cluster = new ScriptedCluster({ machine });
  const canceller = new AbortController();
  const full = ask(cluster, filling);
  const late = ask(cluster, 1, { deadlineMs: 100 }).catch((failure: unknown) => failure);
  const cancelled = ask(cluster, 1, { signal: canceller.signal }).catch((failure: unknown) => failure);
  const sent = cluster.turn();
  cluster.wait(60);
  cluster.answer(...cluster.choose(...sent));
  expect(await full).toBe(filling);
  canceller.abort();
  expect(await cancelled).toHaveProperty("_tag", "Cancelled");
  cluster.wait(60);
  expect(cluster.session.outstanding).toBe(0);
  expect(await late).toBeInstanceOf(Timeout);
});

test("a reply above the limit is refused with the limit and a remedy", async () => {
  const cluster = new ScriptedCluster({ machine });
  const read = ask(cluster, limits.answerBytes + 1).catch((failure: unknown) => failure);
  answerAll(cluster);
  const failure = await read;
  expect(failure).toBeInstanceOf(CommandRefused);
  expect(failure).toHaveProperty("message", expect.stringMatching(/4194304 bytes \(answerBytes\); ask for a part/));
});

test("a command whose reply does not fit is not run, because later ones may have run", async () => {
  const cluster = new ScriptedCluster({ machine });
  const call = (count: number): Promise<unknown> =>
    cluster.session.command((writer) => encodeJson(writer, count), readJson).catch((failure: unknown) => failure);
  void call(filling);
  const second = call(1);
  answerAll(cluster);
  expect(await second).toMatchObject({ outcome: "not-run", message: expect.stringContaining("call it again") });
});

test("a read that accepts older answers still needs no leader if its answer did not fit", async () => {
  const asked: StaleRead[] = [];
  const cluster = new ScriptedCluster({ machine, askReplica: (_, message) => void asked.push(message) });
  const reads = [filling, 1].map((size) => ask(cluster, size, { staleMs: 500 }));
  expect(cluster.turn()).toEqual([]);
  for (const { query } of asked) expect(cluster.answer(...cluster.answersTo(query))).toEqual([]);
  expect(asked.map(({ staleMs }) => staleMs)).toEqual([500, 500]);
  expect(await Promise.all(reads)).toEqual([filling, 1]);
});
