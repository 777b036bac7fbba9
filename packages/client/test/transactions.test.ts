/**
 * Tests a client of transactions. The test decides how the coordinators and participants answer.
 */
import { Cancelled, CommandRefused, Overloaded, TransactionExpired, UnreadableReply } from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import { addressOf, limits, nodeOf, roleOf } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import { expect, test } from "vitest";
import { TransactionClient } from "../src/index.ts";
import { after, answerTo, countedTime, failureOf, pass } from "./client-time.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

type Message = commit.TransactionMessage;
type Node = (asked: Message, times: number) => Message | undefined;

/** Nodes 1 to 3, which all answer alike. The function gets the number of times that its node was asked. */
function transactionsOf(
  answer: Node,
  anyCoordinator = true,
): { client: TransactionClient; asked: string[]; timers: () => number } {
  const asked: string[] = [];
  const { time, timers } = countedTime();
  const cluster: ScriptedOptions<Message> = {
    time,
    layout: commit.twoPhase.layout,
    addresses: [1, 2, 3].flatMap((node) => [addressOf("coordinator", node), addressOf("participant", node)]),
    take(to, message, reply) {
      const said = `${message.kind} at ${roleOf(to)} ${nodeOf(to)}`;
      asked.push(said);
      const answered = answer(message, asked.filter((each) => each.startsWith(`${message.kind} `)).length);
      if (answered !== undefined) reply(answered);
    },
  };
  const { client } = scriptedNodes(
    cluster,
    (place) => new TransactionClient({ nodes: 3, coordinator: "coordinator", anyCoordinator, ...place }),
  );
  return { client, asked, timers };
}

/** All calls succeed. The coordinators number transactions as the client expects. */
const obeys: Node = (message) => {
  switch (message.kind) {
    case "Begin":
      return { kind: "Begun", sequence: message.sequence, transaction: 4 };
    case "Put":
      return { kind: "PutReply", transaction: message.transaction, sequence: message.sequence, held: true };
    case "Commit":
      return { kind: "Decision", transaction: message.transaction, committed: true };
    case "Get":
      return { kind: "GetReply", sequence: message.sequence, busy: false, found: true, value: message.key };
    default:
      return undefined;
  }
};

const firstIsSilent =
  (kind: Message["kind"]): Node =>
  (message, times) =>
    message.kind === kind && times === 1 ? undefined : obeys(message, times);

test("a write after the request to commit is refused, because the commit would not include it", async () => {
  const { client, asked } = transactionsOf(obeys);
  using _ = client;
  const transaction = await answerTo(client.begin());
  await answerTo(client.put(transaction, "a", "1"));
  const committing = client.commit(transaction);
  expect(await failureOf(client.put(transaction, "b", "2"))).toBeInstanceOf(CommandRefused);
  expect([await answerTo(committing), asked.filter((each) => each.startsWith("Put")).length]).toEqual([true, 1]);
});

test("a value may be bytes, and an invalid text does not end the transaction", async () => {
  const { client } = transactionsOf(obeys);
  using _ = client;
  // These nodes answer with the key.
  expect(await answerTo(client.getBytes(Uint8Array.of(0xff, 0)))).toEqual(Uint8Array.of(0xff, 0));
  expect(await failureOf(client.get(Uint8Array.of(0xff, 0)))).toBeInstanceOf(UnreadableReply);
  const transaction = await answerTo(client.begin());
  expect(await failureOf(client.put(transaction, "a", "\ud800"))).toBeInstanceOf(CommandRefused);
  await answerTo(client.put(transaction, "a", Uint8Array.of(0xff)));
  expect(await answerTo(client.commit(transaction))).toBe(true);
});

test("a write that was refused before sending is not part of its transaction", async () => {
  const committed: unknown[] = [];
  const { client } = transactionsOf((message, times) => {
    if (message.kind === "Commit") committed.push(message.participants);
    return obeys(message, times);
  });
  using _ = client;
  const transaction = await answerTo(client.begin());
  const put = (options?: CallOptions) => client.put(transaction, "city", "Vienna", options);
  await answerTo(put());
  expect(await failureOf(put({ signal: AbortSignal.abort("why") }))).toBeInstanceOf(Cancelled);
  expect(await failureOf(put({ deadlineMs: NaN }))).toBeInstanceOf(RangeError);
  await answerTo(put());
  expect(await answerTo(client.commit(transaction))).toBe(true);
  expect(committed).toEqual([[{ node: commit.ownerOf(Buffer.from("city"), 3), writes: 2 }]]);
});

test("if a coordinator does not answer, the next one is asked", async () => {
  const { client, asked } = transactionsOf(firstIsSilent("Begin"));
  using _ = client;
  expect(await answerTo(client.begin())).toBe(4);
  expect(asked).toEqual(["Begin at coordinator 2", "Begin at coordinator 3"]);
});

test.each([
  ["any coordinator can", true, 2],
  ["only its own can", false, 1],
])("a commit that is not answered is asked of who may know, where %s finish it", async (_name, any, second) => {
  const { client, asked } = transactionsOf(firstIsSilent("Commit"), any);
  using _ = client;
  const transaction = await answerTo(client.begin());
  await answerTo(client.put(transaction, "city", "Vienna"));
  expect(await answerTo(client.commit(transaction))).toBe(true);
  const owner = commit.ownerOf(Buffer.from("city"), 3);
  expect(asked.slice(2)).toEqual([
    "Commit at coordinator 1",
    `Commit at coordinator ${second}`,
    `Inquire at participant ${owner}`,
  ]);
});

test("a read of a key that a running transaction writes is repeated soon, at the same participant", async () => {
  const { client, asked } = transactionsOf((message, times) =>
    message.kind === "Get" && times < 3
      ? { kind: "GetReply", sequence: message.sequence, busy: true, found: false, value: new Uint8Array(0) }
      : obeys(message, times),
  );
  using _ = client;
  expect(await answerTo(client.get("city"))).toBe("city");
  expect(new Set(asked).size).toBe(1);
  expect(asked).toHaveLength(3);
});

test("a transaction cannot be committed twice at the same time, but again after a failure", async () => {
  const { client } = transactionsOf((message, times) =>
    message.kind === "Commit" && times < 3 ? undefined : obeys(message, times),
  );
  using _ = client;
  const transaction = await answerTo(client.begin());
  await answerTo(client.put(transaction, "city", "Vienna"));
  const controller = new AbortController();
  const first = client.commit(transaction, { signal: controller.signal });
  expect(await failureOf(client.commit(transaction))).toEqual(
    new CommandRefused({ message: `commit ${transaction}: this call is already under way`, outcome: "refused" }),
  );
  controller.abort("why");
  expect(await failureOf(first)).toEqual(new Cancelled({ reason: "why" }));
  expect(await answerTo(client.commit(transaction))).toBe(true);
});

test("a coordinator refuses transactions above its limit", async () => {
  const { client } = transactionsOf((message, times) =>
    message.kind === "Commit" ? { kind: "Overloaded", transaction: message.transaction } : obeys(message, times),
  );
  using _ = client;
  const transaction = await answerTo(client.begin());
  await answerTo(client.put(transaction, "city", "Vienna"));
  const failure = await failureOf(client.commit(transaction));
  expect(failure).toBeInstanceOf(Overloaded);
  // Another coordinator may have been asked before, and may commit the transaction.
  expect(failure).toHaveProperty("mayTakeEffect", true);
});

test.each(["Commit", "Put"])(
  "a %s of a transaction that is too old fails, and its locks are released",
  async (kind) => {
    const { client, asked } = transactionsOf((message, times) =>
      message.kind === kind ? { kind: "Closed", transaction: 4 } : obeys(message, times),
    );
    using _ = client;
    const transaction = await answerTo(client.begin());
    const put = client.put(transaction, "city", "Vienna");
    const failure = await failureOf(kind === "Put" ? put : answerTo(put).then(() => client.commit(transaction)));
    expect(failure).toEqual(new TransactionExpired({ transaction }));
    expect(asked.at(-1)).toBe(`Abort at participant ${commit.ownerOf(Buffer.from("city"), 3)}`);
    expect(await failureOf(client.commit(transaction))).toBeInstanceOf(CommandRefused);
  },
);

test("the number of open transactions is limited, including those that are being opened", async () => {
  let last = 0;
  const { client } = transactionsOf((message, times) =>
    message.kind === "Begin"
      ? { kind: "Begun", sequence: message.sequence, transaction: (last += 1) }
      : obeys(message, times),
  );
  using _ = client;
  const begun = Array.from({ length: limits.transactions }, () => client.begin());
  expect(await failureOf(client.begin())).toBeInstanceOf(Overloaded);
  const [first = 0] = await answerTo(Promise.all(begun));
  expect(await failureOf(client.begin())).toBeInstanceOf(Overloaded);
  await client.abort(first);
  await answerTo(client.begin());
});

test("a closing client aborts open transactions, except those that are being committed", async () => {
  const { client, asked, timers } = transactionsOf((message, times) =>
    message.kind === "Commit"
      ? undefined
      : message.kind === "Begin"
        ? { kind: "Begun", sequence: message.sequence, transaction: times }
        : obeys(message, times),
  );
  const open = await answerTo(client.begin());
  const committing = await answerTo(client.begin());
  for (const transaction of [open, committing]) await answerTo(client.put(transaction, "city", "Vienna"));
  const unknown = client.commit(committing).catch((failure: unknown) => failure);
  client.close();
  client.close();
  expect(await unknown).toHaveProperty("_tag", "Closed");
  const owner = commit.ownerOf(Buffer.from("city"), 3);
  await expect.poll(() => asked.filter((each) => each.startsWith("Abort"))).toEqual([`Abort at participant ${owner}`]);
  await expect(client.put(open, "country", "Austria")).rejects.toHaveProperty("_tag", "Closed");
  await client.abort(open);
  expect(timers()).toBe(0);
});

test("a client regularly reports that it is alive while its transactions hold locks", async () => {
  const { client, asked, timers } = transactionsOf(obeys);
  using _ = client;
  const transaction = await answerTo(client.begin());
  expect(timers()).toBe(0);
  await answerTo(client.put(transaction, "city", "Vienna"));
  pass(3000);
  const owner = commit.ownerOf(Buffer.from("city"), 3);
  await expect.poll(() => asked.slice(2)).toEqual(Array(3).fill(`Inquire at participant ${owner}`));
  await client.abort(transaction);
  expect(timers()).toBe(0);
});

test("a commit that is repeated after a short deadline asks the next coordinator", async () => {
  const { client, asked } = transactionsOf(firstIsSilent("Commit"));
  using _ = client;
  const transaction = await answerTo(client.begin());
  await answerTo(client.put(transaction, "a", "1"));
  expect(await failureOf(client.commit(transaction, { deadlineMs: 100 }))).toMatchObject({ _tag: "Timeout" });
  expect(await answerTo(client.commit(transaction, { deadlineMs: 100 }))).toBe(true);
  const commits = asked.filter((each) => each.startsWith("Commit"));
  expect(commits).toEqual(["Commit at coordinator 1", "Commit at coordinator 2"]);
});

test("a write that still waits when its transaction is aborted is refused, and not sent again", async () => {
  const { client, asked } = transactionsOf((message, times) =>
    message.kind === "Put" ? undefined : obeys(message, times),
  );
  const transaction = await answerTo(client.begin());
  const written = client.put(transaction, "key", "value");
  await after(100);
  await client.abort(transaction);
  await expect(written).rejects.toThrow(CommandRefused);
  await after(2000);
  expect(asked.filter((each) => each.startsWith("Put"))).toHaveLength(1);
});

test("a write that still waits when the commit is decided against is refused", async () => {
  const { client } = transactionsOf((message, times) => {
    if (message.kind === "Commit") return { kind: "Decision", transaction: message.transaction, committed: false };
    return message.kind === "Put" ? undefined : obeys(message, times);
  });
  using _ = client;
  const transaction = await answerTo(client.begin());
  const written = client.put(transaction, "key", "value").catch((failure: unknown) => failure);
  expect(await answerTo(client.commit(transaction))).toBe(false);
  expect(await answerTo(written)).toBeInstanceOf(CommandRefused);
});
