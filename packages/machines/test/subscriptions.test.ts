/** Tests how often a replica runs the query of a subscriber. */
import { addressOf } from "@synod/protocol";
import { newStore } from "@synod/store/internal";
import type { ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { encodeActivate, encodeMachineCommand, encodeMachineQuery, readQueryReply } from "../src/defined/calls.ts";
import type { SeenAnswer } from "../src/defined/calls.ts";
import { StoreWithMachines } from "../src/defined/store-with-machines.ts";
import { defineMachine, encodeBegin, encodeOpen, numberRead, QueryWriter } from "../src/internal.ts";
import { Replica, ReplyReader, RequestWriter } from "../src/index.ts";

const client = addressOf("client", 7);
let runs = 0;

const tallies = defineMachine(import.meta, {
  name: "tallies",
  version: 1,
  initial: () => new Map<string, number>(),
  commands: { add: (state, name: string) => void state.set(name, (state.get(name) ?? 0) + 1) },
  queries: { tally: (state, name: string) => ((runs += 1), state.get(name) ?? 0) },
});

/** @param queryMs the time that each query takes */
function newReplica(queryMs = 0, isRunning = true) {
  const replica = new Replica({
    machine: new StoreWithMachines(newStore(), [tallies]),
    node: 1,
    nowMs: () => runs * queryMs,
  });
  const answers: ReturnType<typeof readQueryReply>[] = [];
  let sequence = 0;
  const respond = (_: unknown, bytes: Uint8Array): void => {
    const reader = new ReplyReader();
    if (reader.read(bytes).kind !== "read") return;
    reader.visit({ reply: (_, reply) => answers.push(readQueryReply(reply)), refused: () => expect.unreachable() });
  };
  const command = (write: (command: ByteWriter) => void): void => {
    const request = new RequestWriter();
    sequence += 1;
    request.begin({ client, replyTo: 1, session: 1, sequence, acknowledged: sequence });
    request.add(write);
    replica.apply(replica.appliedSlot + 1, request.take(), respond);
  };
  replica.apply(1, encodeOpen({ client, replyTo: 1 }, 1), respond);
  command(encodeBegin);
  const activate = () => command((writer) => encodeActivate(writer, "tallies", 0, 1));
  if (isRunning) activate();
  runs = 0;
  return {
    answers,
    activate,
    add: (input: string) =>
      command((writer) => encodeMachineCommand(writer, { machine: "tallies", name: "add", input })),
    /** Returns the answer, unless the read waits. */
    ask(input: string, seen?: SeenAnswer, isRepeated = false, number = 1) {
      const queries = new QueryWriter();
      queries.begin(1);
      queries.add((writer) => encodeMachineQuery(writer, { machine: "tallies", name: "tally", input }, seen));
      const read = queries.take();
      numberRead(read, number, isRepeated);
      replica.query(client, read, respond);
      return answers.pop();
    },
  };
}

test("the repeated questions of a subscriber run no query until the machine changes", () => {
  const { ask, add } = newReplica();
  add("a");
  const [a, b] = [ask("a"), ask("b")];
  const poll = () => [ask("a", a, true)?.outcome, ask("b", b, true)?.outcome];
  poll();
  runs = 0;
  expect([poll(), runs]).toEqual([[undefined, undefined], 0]);
  expect(ask("b", a, true)?.outcome).toEqual({ answer: 0 });
  add("b");
  expect(poll()).toEqual([undefined, { answer: 1 }]);
  // Another subscriber of the same query still lacks the change.
  expect(poll()).toEqual([undefined, { answer: 1 }]);
});

test("a read whose subscriber has gone stops running", () => {
  const { ask, add, answers } = newReplica();
  expect(ask("a", ask("a"))).toBeUndefined();
  for (let count = 0; count < 100; count++) add("b");
  expect(answers.map(({ outcome }) => outcome)).toEqual([undefined]);
  expect(runs).toBeLessThan(20);
});

test("a write that wakes many slow subscribers runs only some queries, and the others get the change when they ask again", () => {
  const { ask, add, answers } = newReplica(15);
  const first = ask("a");
  for (let number = 1; number <= 5; number++) ask("a", first, false, number);
  add("a");
  const woken = answers.splice(0);
  const changed = { answer: 1 };
  expect(woken.map(({ outcome }) => outcome)).toEqual([changed, changed, undefined, undefined, undefined]);
  expect(ask("a", woken.at(-1))?.outcome).toEqual(changed);
});

test("a subscriber waits at a replica that has not begun to run the machine yet", () => {
  const seen = newReplica().ask("a");
  const { ask, activate, add, answers } = newReplica(0, false);
  expect(ask("a", seen)).toBeUndefined();
  activate();
  add("a");
  expect(answers.map(({ outcome }) => outcome)).toEqual([{ answer: 1 }]);
});
