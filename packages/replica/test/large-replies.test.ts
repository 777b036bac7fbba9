import { addressOf, limits } from "@synod/protocol";
import type { ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { addressRequest, encodeOpen, QueryWriter, RequestWriter } from "../src/entries.ts";
import type { StateMachine } from "../src/machine.ts";
import { Replica } from "../src/replica.ts";
import { ReplyReader } from "../src/replies.ts";

const client = addressOf("client", 7);

/** Replies with the requested number of bytes. */
const generous: StateMachine = {
  name: "generous/1",
  apply: (command, reply) => reply.raw(new Uint8Array(command.u32("bytes"))),
  query: (query, reply) => reply.raw(new Uint8Array(query.u32("bytes"))),
  snapshot: () => [],
  restore: () => undefined,
};

type Calls = readonly ((call: ByteWriter) => void)[];

function replies(commands: Calls) {
  const requests = new RequestWriter();
  requests.begin({ client, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
  for (const command of commands) requests.add(command);
  const replica = new Replica({ machine: generous, node: 1 });
  let sent = new Uint8Array(0);
  replica.apply(1, encodeOpen({ client, replyTo: 1 }, 1), () => undefined);
  replica.apply(2, requests.take(), (_, bytes) => (sent = bytes.slice()));
  return summaryOf(sent);
}

function answers(queries: Calls) {
  const read = new QueryWriter();
  read.begin(1);
  for (const query of queries) read.add(query);
  let sent = new Uint8Array(0);
  new Replica({ machine: generous, node: 1 }).query(client, read.take(), (_, bytes) => (sent = bytes.slice()));
  return summaryOf(sent);
}

/** The size of the replies, and for each call the length of its reply or why there is none. */
function summaryOf(sent: Uint8Array) {
  const reader = new ReplyReader();
  reader.read(sent);
  const found: (number | string)[] = [];
  reader.visit({
    reply: (_, reply) => found.push(reply.remaining),
    refused: (_, reason) => found.push(reason),
  });
  return { sizeBytes: sent.length, found };
}

test.each([
  ["command", replies],
  ["query", answers],
])("the reply to a %s that fits into no frame is not sent, and the others are", (_, run) => {
  const { sizeBytes, found } = run([
    (command) => command.u32(5),
    (command) => command.u32(limits.frameBytes),
    (command) => command.u32(6),
  ]);
  expect(found).toEqual([
    5,
    expect.stringMatching(/^it ran, but its reply of \d+ bytes is too large: the limit is 4194304 bytes/),
    6,
  ]);
  expect(sizeBytes).toBeLessThan(250);
});

test("the replies to any request of the usual size fit into a frame", () => {
  const empty = (): void => undefined;
  const almostAll = (command: ByteWriter): void => command.u32(limits.answerBytes - 100);
  const most = limits.valueBytes / 4 - 20;
  for (const command of [empty, almostAll]) {
    const { sizeBytes, found } = replies([almostAll, command, ...Array.from({ length: most }, () => empty)]);
    expect(found).toHaveLength(most + 2);
    expect(sizeBytes).toBeLessThan(limits.frameBytes - 1024);
  }
});

/** Adds empty calls up to this size. No client of Synod sends so many. @param countAt the offset of the number of calls */
function filled(calls: Uint8Array, sizeBytes: number, countAt: number): Uint8Array {
  const added = Math.floor((sizeBytes - calls.length) / 4);
  const all = Buffer.concat([calls, Buffer.alloc(4 * added)]);
  all.writeUInt32LE(all.readUInt32LE(countAt) + added, countAt);
  return all;
}

test("a request or read with so many calls that their refusals fit into no frame gets no answer", () => {
  const requests = new RequestWriter();
  const reads = new QueryWriter();
  const header = { client, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 };
  requests.begin(header);
  reads.begin(1);
  const countsAt = [requests.sizeBytes - 4, reads.sizeBytes - 4] as const;
  for (const calls of [requests, reads, requests, reads]) calls.add((call) => call.u32(limits.answerBytes - 100));
  const request = filled(requests.take(), limits.largeValueBytes, countsAt[0]);
  addressRequest(request, header);
  const replica = new Replica({ machine: generous, node: 1 });
  replica.apply(1, encodeOpen({ client, replyTo: 1 }, 1), () => undefined);
  const sizes: number[] = [];
  const respond = (_: number, { length }: Uint8Array): void => void sizes.push(length);
  replica.apply(2, request, respond);
  // A repeated request is answered from memory.
  replica.apply(3, request, respond);
  replica.query(client, filled(reads.take(), limits.largeValueBytes, countsAt[1]), respond);
  expect(sizes).toEqual([]);
  expect(replica.counters).toMatchObject({ repeated: 1, malformed: 0 });
});
