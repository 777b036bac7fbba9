/** Slow queries leave time for the other work of their thread. */
import { addressOf } from "@synod/protocol";
import { QueryWriter, ReplyReader, RequestWriter, type StateMachine } from "@synod/replica";
import { newStore, readHistory } from "@synod/store";
import { encodeCompact, encodeHistory } from "@synod/store/internal";
import { expect, test } from "vitest";
import { LearnerStage, opened, putValue } from "./learner-stage.ts";

function newNode(spends = false) {
  let nowMs = 0;
  const machine: StateMachine = {
    name: "slow/1",
    apply: () => undefined,
    query(query, _reply, recent) {
      nowMs += query.u32("milliseconds");
      if (spends) recent?.spend?.(1);
    },
    snapshot: () => [],
    restore: () => undefined,
  };
  const stage = new LearnerStage({ machine, nowMs: () => nowMs });
  return {
    stage,
    /** Delivers a read whose queries take these times. */
    read(client: number, number: number, durationsMs: readonly number[]): void {
      const queries = new QueryWriter();
      queries.begin(number);
      for (const ms of durationsMs) queries.add((query) => query.u32(ms));
      stage.replication.deliver({ kind: "read", client: addressOf("client", client), query: queries.take() });
    },
    /** For each new answer, the number of its read, and how many of its queries have run. */
    answers: () =>
      stage.sent.splice(0).map(({ message }) => {
        const reader = new ReplyReader();
        const reply = reader.read(message.kind === "Response" ? message.reply : expect.unreachable());
        let count = 0;
        reader.visit({ reply: () => (count += 1), refused: (...given) => expect(given[2]).toBe("not-run") });
        return [reply.kind === "read" && reply.sequence, count];
      }),
  };
}

test("a read ends early after slow queries, and not after many fast ones", () => {
  const { stage, read, answers } = newNode();
  read(1, 1, Array(1000).fill(0));
  read(1, 2, Array(1000).fill(15));
  stage.work();
  read(1, 3, [...Array(100).fill(0), ...Array(900).fill(15)]);
  expect(answers()).toEqual([
    [1, 1000],
    [2, 2],
    [3, 128],
  ]);
});

test("the time is checked after each query that spends some of the budget", () => {
  const { read, answers } = newNode(true);
  read(1, 1, [...Array(100).fill(0), ...Array(900).fill(15)]);
  expect(answers()).toEqual([[1, 102]]);
});

test("reads wait in order behind a slow one, and their copies are not run", () => {
  const { stage, read, answers } = newNode();
  for (const number of [1, 2, 3, 2, 3]) read(1, number, [30]);
  read(2, 3, [0, 0]);
  expect(answers()).toEqual([[1, 1]]);
  stage.work(1);
  expect(answers()).toEqual([[2, 1]]);
  read(1, 4, [0]);
  stage.work();
  expect(answers()).toEqual([
    [3, 1],
    [3, 2],
    [4, 1],
  ]);
});

test("a replica that has stopped answers no read that has waited", () => {
  const { stage, read, answers } = newNode();
  for (const number of [1, 2]) read(1, number, [30]);
  stage.replication.close();
  stage.work();
  expect(answers()).toEqual([[1, 1]]);
});

test("a large value reaches many watches in slices, and the late ones miss no change, even after a compaction", () => {
  let nowMs = 0;
  const stage = new LearnerStage({ machine: newStore(), nowMs: () => (nowMs += 5), snapshotBytes: 2 ** 30 });
  stage.choose(opened());
  for (let client = 2; client < 202; client++) {
    const queries = new QueryWriter();
    queries.begin(1);
    queries.add((query) => encodeHistory(query, { key: Buffer.from("k"), from: { slot: 2, index: 0 }, mayWait: true }));
    stage.replication.deliver({ kind: "read", client: addressOf("client", client), query: queries.take() });
  }
  stage.work();
  const firstRevisions = () =>
    stage.sent.flatMap(({ message }) => {
      const reader = new ReplyReader();
      const found = [] as unknown[];
      if (message.kind === "Response" && reader.read(message.reply).kind === "read")
        reader.visit({ reply: (_, page) => found.push(readHistory(page).changes[0]?.revision), refused() {} });
      return found;
    });
  stage.choose(putValue(2, "k", "v".repeat(100_000)), putValue(3, "k", "v"), putValue(4, "other", "v"));
  const request = new RequestWriter();
  request.begin({ client: addressOf("client", 1), replyTo: 1, session: 1, sequence: 4, acknowledged: 4 });
  request.add((command) => encodeCompact(command, 4));
  stage.choose(request.take(), putValue(6, "other", "v"));
  expect(firstRevisions().length).toBeLessThan(100);
  stage.work();
  expect(firstRevisions()).toEqual(Array(200).fill(2));
});
