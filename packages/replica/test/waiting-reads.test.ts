import { addressOf } from "@synod/protocol";
import { expect, test } from "vitest";
import { encodeOpen, QueryWriter, RequestWriter } from "../src/entries.ts";
import type { StateMachine } from "../src/machine.ts";
import { Replica } from "../src/replica.ts";
import { ReplyReader } from "../src/replies.ts";

const reader = addressOf("client", 7);
const writer = addressOf("client", 8);

/** A query waits once for the only part of the state, and each command writes that part. */
const machine: StateMachine = {
  name: "waiting/1",
  apply: () => undefined,
  query: (_query, _reply, recent) => {
    if (recent?.knownThrough === undefined) recent?.wait("all");
  },
  touches: (_command, touch) => touch("all", true),
  snapshot: () => [],
  restore: () => undefined,
};

test.each([
  ["is answered after the next write", false, [writer, reader]],
  ["is dropped by a restore, because it would miss the writes in the snapshot", true, [writer]],
])("a waiting read %s", (_, restores, expected) => {
  const replica = new Replica({ machine, node: 1 });
  replica.apply(1, encodeOpen({ client: writer, replyTo: 1 }, 1), () => undefined);
  const answered: number[] = [];
  const respond = (client: number): void => void answered.push(client);
  const read = new QueryWriter();
  read.begin(1);
  read.add(() => undefined);
  replica.query(reader, read.take(), respond);
  if (restores) replica.restore([...replica.snapshot()]);
  const request = new RequestWriter();
  request.begin({ client: writer, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
  request.add(() => undefined);
  replica.apply(2, request.take(), respond);
  expect(answered).toEqual(expected);
});

test.each([
  { queries: ["waits twice", "waits twice"], expected: [] },
  { queries: ["waits twice", "has news"], expected: ["answered", "answered"] },
  { queries: ["waits twice", "throws"], expected: ["answered", "no"] },
  { queries: ["waits and throws"], expected: ["no"] },
])("a read waits only if each of its queries does: $queries", ({ queries, expected }) => {
  const query: StateMachine["query"] = (asked, _reply, recent) => {
    const text = asked.text("query");
    if (text.includes("waits")) recent?.wait("one");
    if (text.includes("twice")) recent?.wait("other");
    if (text.includes("throws")) throw new Error("no");
  };
  const read = new QueryWriter();
  read.begin(1);
  for (const text of queries) read.add((call) => call.text(text));
  const replies = new ReplyReader();
  const outcomes = new Array<string>();
  new Replica({ machine: { ...machine, query }, node: 1 }).query(reader, read.take(), (_client, bytes) => {
    replies.read(bytes);
    replies.visit({ reply: () => outcomes.push("answered"), refused: (_index, reason) => outcomes.push(reason) });
  });
  expect(outcomes).toEqual(expected);
});

test("a machine is asked about writes with the name for which its query waits", () => {
  const query: StateMachine["query"] = (_query, _reply, recent) => {
    if (recent?.knownThrough === undefined) recent?.wait("all", true);
  };
  const replica = new Replica({ machine: { ...machine, query, mayHaveWritten: (part) => part === "all" }, node: 1 });
  replica.apply(1, encodeOpen({ client: writer, replyTo: 1 }, 1), () => undefined);
  const read = new QueryWriter();
  read.begin(1);
  read.add(() => undefined);
  replica.query(reader, read.take(), () => expect.fail("the read must wait"));
  const request = new RequestWriter();
  request.begin({ client: writer, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
  request.add(() => undefined);
  const answered: number[] = [];
  replica.apply(2, request.take(), (client) => void answered.push(client));
  expect(answered).toEqual([writer, reader]);
});

test("a replica that halts in the middle of a slot answers no waiting read from that state", () => {
  let applied = 0;
  const apply = (): void => {
    if (++applied === 2) throw new RangeError("Out of memory");
  };
  const replica = new Replica({ machine: { ...machine, apply }, node: 1 });
  replica.apply(1, encodeOpen({ client: writer, replyTo: 2 }, 1), () => undefined);
  const answered: number[] = [];
  const respond = (client: number): void => void answered.push(client);
  const read = new QueryWriter();
  read.begin(1);
  read.add(() => undefined);
  replica.query(reader, read.take(), respond);
  const request = new RequestWriter();
  request.begin({ client: writer, replyTo: 2, session: 1, sequence: 1, acknowledged: 1 });
  for (let count = 0; count < 2; count++) request.add(() => undefined);
  replica.apply(2, request.take(), respond);
  expect([replica.halted?.method, answered]).toEqual(["apply", []]);
});
