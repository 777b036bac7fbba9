/**
 * Tests a client of named decisions. The test decides how the nodes answer.
 */
import { Closed, CommandRefused, Overloaded, UnreadableReply } from "@synod/calls/internal";
import { addressOf, limits, nodeOf, roleOf } from "@synod/protocol";
import * as basic from "@synod/protocol/basic";
import { LimitError } from "@synod/replica";
import { expect, test } from "vitest";
import { DecreeClient } from "../src/index.ts";
import { after, answerTo, failureOf, pass } from "./client-time.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** Nodes 1 to 3, of which `silent` never answer. The first value of a name is chosen, and the learner reports it. */
function decreesOf(silent: readonly number[], full = false): { decrees: DecreeClient; asked: string[] } {
  const asked: string[] = [];
  const chosen = new Map<string, Uint8Array>();
  const nodes = [1, 2, 3];
  const cluster: ScriptedOptions<basic.NamedMessage> = {
    layout: basic.namedLayout,
    addresses: nodes.flatMap((node) => [addressOf("proposer", node), addressOf("learner", node)]),
    take(to, message, answer) {
      const name = text(message.name);
      if (roleOf(to) === "proposer") asked.push(`${name} at ${nodeOf(to)}`);
      if (silent.includes(nodeOf(to))) return;
      if (message.kind === "Request") {
        if (full) answer({ kind: "Full", name: message.name });
        else if (!chosen.has(name)) chosen.set(name, message.value);
      }
      const value = chosen.get(name);
      if (message.kind === "Inquire" && value !== undefined) answer({ kind: "Response", name: message.name, value });
    },
  };
  const { client } = scriptedNodes(cluster, (place) => new DecreeClient({ nodes, ...place }));
  return { decrees: client, asked };
}

test("the second client that proposes gets the value that was already chosen", async () => {
  const { decrees } = decreesOf([]);
  using _ = decrees;
  expect(await answerTo(Promise.all([decrees.propose("город", "Вена"), decrees.propose("город", "Линц")]))).toEqual([
    "Вена",
    "Вена",
  ]);
  expect(await answerTo(decrees.propose("город", "Грац"))).toBe("Вена");
});

test("names and values may be bytes, which the caller may change afterwards", async () => {
  const { decrees } = decreesOf([]);
  using _ = decrees;
  const value = Uint8Array.of(0xff, 0);
  const proposed = decrees.proposeBytes(Buffer.from("город"), value);
  value.fill(1);
  expect(await answerTo(proposed)).toEqual(Uint8Array.of(0xff, 0));
  const failure = await failureOf(decrees.propose("город", "Вена"));
  expect(failure).toBeInstanceOf(UnreadableReply);
  expect(failure).toMatchObject({ message: expect.stringContaining("read them with proposeBytes") });
  expect(await failureOf(decrees.propose("\ud800", "Вена"))).toBeInstanceOf(CommandRefused);
});

test("if a node does not answer, the next one is asked, also for later calls", async () => {
  const { decrees, asked } = decreesOf([1]);
  using _ = decrees;
  await answerTo(decrees.propose("a", "1"));
  await answerTo(decrees.propose("b", "2"));
  expect(asked).toEqual(["a at 1", "a at 2", "b at 2"]);
});

test("nodes refuse decrees above their limit", async () => {
  const { decrees } = decreesOf([], true);
  using _ = decrees;
  const failure = await failureOf(decrees.propose("a", "1"));
  expect(failure).toBeInstanceOf(Overloaded);
  expect(failure).toMatchObject({ mayTakeEffect: true });
});

test("names and values that are too large are refused, and a closed client proposes nothing", async () => {
  const { decrees, asked } = decreesOf([]);
  expect(await failureOf(decrees.propose("n".repeat(limits.keyBytes + 1), "v"))).toBeInstanceOf(LimitError);
  expect(await failureOf(decrees.propose("n", "v".repeat(limits.storedBytes + 1)))).toBeInstanceOf(LimitError);
  decrees.close();
  expect(await failureOf(decrees.propose("a", "1"))).toBeInstanceOf(Closed);
  expect(asked).toEqual([]);
});

test("calls with short deadlines leave a node that does not answer", async () => {
  const { decrees, asked } = decreesOf([1]);
  using _ = decrees;
  await answerTo(Promise.allSettled(["a", "b", "c"].map((name) => decrees.propose(name, "1", { deadlineMs: 100 }))));
  expect(await answerTo(decrees.propose("d", "2", { deadlineMs: 100 }))).toBe("2");
  expect(asked).toEqual(["a at 1", "b at 1", "c at 1", "d at 2"]);
});

test("a call that is cancelled at once does not leave its node", async () => {
  const { decrees, asked } = decreesOf([2]);
  using _ = decrees;
  const caller = new AbortController();
  const cancelled = decrees.propose("a", "1", { signal: caller.signal });
  caller.abort();
  await answerTo(Promise.allSettled([cancelled, decrees.propose("b", "2")]));
  expect(asked).toEqual(["a at 1", "b at 1"]);
});

test("a node that answers after the deadline is asked again", async () => {
  const { decrees, asked } = decreesOf([2]);
  using _ = decrees;
  const late = decrees.propose("a", "1", { deadlineMs: 50 });
  pass(100);
  expect(await failureOf(late)).toMatchObject({ _tag: "Timeout" });
  await after(50);
  await answerTo(decrees.propose("b", "2"));
  expect(asked).toEqual(["a at 1", "b at 1"]);
});

test.each([
  { sizeBytes: 1, attempts: 7 },
  { sizeBytes: limits.storedBytes, attempts: 3 },
])("a proposal of $sizeBytes bytes is sent $attempts times until its deadline", async ({ sizeBytes, attempts }) => {
  const { decrees, asked } = decreesOf([1, 2, 3]);
  using _ = decrees;
  expect(await failureOf(decrees.propose("a", "v".repeat(sizeBytes)))).toMatchObject({ _tag: "Timeout" });
  expect(asked).toHaveLength(attempts);
});
