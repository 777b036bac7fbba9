/**
 * Tests an administrator. The test decides how the proposers answer.
 */
import { Cancelled, ChangeRefused, Closed, NoQuorum, Timeout } from "@synod/calls/internal";
import { addressOf, changeRefusals, nodeOf, type Reconfigure, type Transfer } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import { expect, test } from "vitest";
import { AdministratorClient } from "../src/index.ts";
import { answerTo, failureOf } from "./client-time.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

type Answer = (asked: Reconfigure | Transfer, times: number) => multi.Message | undefined;

const busy = changeRefusals.indexOf("another change is under way");
const tooFew = changeRefusals.indexOf("too few of the new members answer");
const add4 = { add: 4, remove: 0 };

/** Proposers 1, 2 and so on behind one port. Each function gets the number of requests to its proposer. */
function administratorOf(...answers: readonly Answer[]): { administrator: AdministratorClient; asked: number[] } {
  const asked: number[] = [];
  const nodes = answers.map((_, index) => index + 1);
  const proposers: ScriptedOptions<multi.Message> = {
    layout: multi.layout,
    addresses: nodes.map((node) => addressOf("proposer", node)),
    take(to, message, reply) {
      if (message.kind !== "Reconfigure" && message.kind !== "Transfer") return;
      const own = nodeOf(to);
      asked.push(own);
      const said = answers[own - 1]?.(message, asked.filter((node) => node === own).length);
      if (said !== undefined) reply(said);
    },
  };
  const { client } = scriptedNodes(proposers, (place) => new AdministratorClient({ nodes: () => nodes, ...place }));
  return { administrator: client, asked };
}

const silent: Answer = () => undefined;
const made: Answer = ({ sequence }) => ({ kind: "Reconfigured", sequence, number: 1, from: 65 });
const redirects =
  (leader: number): Answer =>
  ({ sequence }) => ({ kind: "Redirect", sequence, leader });
const refuses =
  (reason: number, reachable = 0, needed = 0): Answer =>
  ({ sequence }) => ({ kind: "ChangeRefused", sequence, reason, reachable, needed });

test("an administrator follows a redirect, and waits until another change has ended", async () => {
  const { administrator, asked } = administratorOf(redirects(3), silent, (message, times) =>
    times < 3 ? refuses(busy)(message, times) : made(message, times),
  );
  using _ = administrator;
  expect(await answerTo(administrator.change(add4))).toEqual({ number: 1, fromSlot: 65 });
  expect(asked).toEqual([1, 3, 3, 3]);
});

test("an administrator waits for a new node that may still be starting", async () => {
  const notYet = changeRefusals.indexOf("the new node has not answered");
  const { administrator, asked } = administratorOf((message, times) =>
    times < 3 ? refuses(notYet)(message, times) : made(message, times),
  );
  using _ = administrator;
  expect(await answerTo(administrator.change(add4))).toEqual({ number: 1, fromSlot: 65 });
  expect(asked).toEqual([1, 1, 1]);
});

test("if a new node never answers, the error names it and says to start it first", async () => {
  const notYet = changeRefusals.indexOf("the new node has not answered");
  // Like a leader that waits for the new node, and answers late.
  const { administrator } = administratorOf((message, times) =>
    times % 3 === 0 ? refuses(notYet)(message, times) : undefined,
  );
  using _ = administrator;
  expect(await failureOf(administrator.change({ add: 4, remove: 3 }, { deadlineMs: 5000 }))).toMatchObject({
    _tag: "ChangeRefused",
    message:
      "refused: node 4 does not answer, and nothing was changed: start the node first, and then repeat the command",
  });
});

test("a proposer that is silent, or redirects to no node or an unknown one, is not asked next time", async () => {
  const { administrator, asked } = administratorOf(silent, redirects(0), redirects(9), made);
  using _ = administrator;
  await answerTo(administrator.change(add4));
  expect(asked).toEqual([1, 2, 3, 4]);
});

test.each([
  { later: 9, message: "node 9 was named as the leader, but this client has no connection to it" },
  { later: 0, message: "ms; the command may still take effect" },
])(
  "after redirects to the unreachable node 9, and then to $later, the error says: $message",
  async ({ later, message }) => {
    const { administrator } = administratorOf((asked, times) => redirects(times < 3 ? 9 : later)(asked, times));
    using _ = administrator;
    const failure = await failureOf(administrator.change(add4, { deadlineMs: 1000 }));
    expect(failure).toMatchObject({ _tag: "Timeout", message: expect.stringContaining(message) });
  },
);

test("a leader that was busy and then falls silent is replaced by the next node", async () => {
  const { administrator, asked } = administratorOf(
    (message, times) => (times === 1 ? refuses(busy)(message, times) : undefined),
    made,
  );
  using _ = administrator;
  await answerTo(administrator.change(add4));
  expect(asked).toEqual([1, 1, 2]);
});

test("if a leader may have accepted a change before the deadline, the error is not a refusal", async () => {
  const { administrator } = administratorOf(
    (message, times) => (times === 1 ? refuses(busy)(message, times) : undefined),
    redirects(1),
  );
  using _ = administrator;
  expect(await failureOf(administrator.change(add4, { deadlineMs: 5000 }))).toBeInstanceOf(Timeout);
});

test("an administrator repeats the request while a new node catches up", async () => {
  const slow = changeRefusals.indexOf("the new node has not caught up in time");
  const { administrator, asked } = administratorOf((message, times) =>
    (times < 3 ? refuses(slow) : made)(message, times),
  );
  using _ = administrator;
  expect(await answerTo(administrator.change(add4))).toMatchObject({ number: 1 });
  expect(asked).toEqual([1, 1, 1]);
});

test("a transfer succeeds when the new leader itself reports that it leads", async () => {
  const leads: Answer = ({ sequence }) => ({ kind: "Transferred", sequence });
  const { administrator, asked } = administratorOf(redirects(3), leads, redirects(2));
  using _ = administrator;
  expect(await answerTo(administrator.transfer(2))).toBeUndefined();
  expect(asked).toEqual([1, 3, 2]);
});

test.each<[string, Answer]>([
  ["names the old leader", redirects(1)],
  ["has no quorum", ({ sequence }) => ({ kind: "NoQuorum", sequence, reachable: 2, needed: 3 })],
])("a transfer ends after three handovers to a successor that then %s", async (_, lost) => {
  const preparesFirst: Answer = (message, times) => (times % 2 === 1 ? redirects(0) : lost)(message, times);
  const { administrator, asked } = administratorOf(redirects(2), preparesFirst);
  using _administrator = administrator;
  const failure = await failureOf(administrator.transfer(2));
  expect(failure).toMatchObject({ message: "refused: the successor has not begun to lead in time" });
  expect(asked).toEqual([1, 2, 2, 1, 2, 2, 1, 2, 2]);
});

test("a final refusal is reported with its reason", async () => {
  const { administrator, asked } = administratorOf(refuses(tooFew, 1, 2));
  using _ = administrator;
  const failure = await failureOf(administrator.change(add4));
  expect(failure).toBeInstanceOf(ChangeRefused);
  expect(failure).toMatchObject({
    message: "refused: too few of the new members answer: 1 of 2 needed",
  });
  expect(asked).toEqual([1]);
});

test("an answer to an earlier request is ignored", async () => {
  const { administrator } = administratorOf((message, times) =>
    times === 1 ? made({ ...message, sequence: message.sequence - 1 }, 1) : refuses(tooFew)(message, times),
  );
  using _ = administrator;
  expect(await failureOf(administrator.change(add4))).toBeInstanceOf(ChangeRefused);
});

test.each<[name: string, answer: Answer, expected: new (...parts: never[]) => Error]>([
  ["nobody answers", silent, Timeout],
  ["there is no quorum", ({ sequence }) => ({ kind: "NoQuorum", sequence, reachable: 1, needed: 2 }), NoQuorum],
  ["another change does not pass", refuses(busy), ChangeRefused],
])("at the deadline, when %s", async (_name, answer, expected) => {
  const { administrator } = administratorOf(answer);
  using _ = administrator;
  expect(await failureOf(administrator.change(add4, { deadlineMs: 200 }))).toBeInstanceOf(expected);
});

test("an administrator makes one change at a time, and none after it is closed", async () => {
  const { administrator } = administratorOf(silent);
  const first = administrator.change(add4);
  expect(await failureOf(administrator.change(add4))).toBeInstanceOf(ChangeRefused);
  administrator.close();
  expect(await failureOf(first)).toBeInstanceOf(Closed);
  expect(await failureOf(administrator.change(add4))).toBeInstanceOf(Closed);
});

test("a cancelled change is not requested again, and another one may follow", async () => {
  const { administrator, asked } = administratorOf((message) =>
    "add" in message && message.add === 4 ? undefined : made(message, 1),
  );
  using _ = administrator;
  const controller = new AbortController();
  const first = administrator.change(add4, { signal: controller.signal });
  controller.abort("why");
  expect(await failureOf(first)).toEqual(new Cancelled({ reason: "why" }));
  expect(await answerTo(administrator.change({ add: 5, remove: 0 }))).toEqual({ number: 1, fromSlot: 65 });
  expect(asked).toEqual([1, 1]);
});

test("an administrator waits between its requests while two nodes name each other as leader", async () => {
  const { administrator, asked } = administratorOf(
    (message, times) => (times < 100 ? redirects(2) : made)(message, times),
    redirects(1),
  );
  using _ = administrator;
  expect(await failureOf(administrator.change(add4, { deadlineMs: 500 }))).toBeInstanceOf(Timeout);
  expect(asked.length).toBeLessThan(20);
});
