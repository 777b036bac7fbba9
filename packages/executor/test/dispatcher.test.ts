import { firstEntryOf, StoreWithMachines } from "@synod/node-state/internal";
import { addressOf, type Request } from "@synod/protocol";
import { encodeOpen, Replica, ReplyReader, RequestWriter } from "@synod/replica/internal";
import { newStore } from "@synod/store/internal";
import { expect, test } from "vitest";
import { Batches } from "../src/dispatcher/batches.ts";
import { Dispatcher } from "../src/dispatcher/dispatcher.ts";
import { endOfList } from "../src/batches/items.ts";
import type { Turn, TurnResult } from "../src/turn.ts";

const sender = { client: addressOf("client", 7), replyTo: 1 };
const nothing = { batch: new Uint8Array(0), answers: [], lacks: [], code: [], limitBytes: 0, notices: [] };

/** The dispatcher of a leader, which is in charge and has got a request of session 1. The test chooses its proposals. */
function inCharge(wakeInMs = Infinity) {
  const machine = new StoreWithMachines(newStore());
  const replica = new Replica({ machine, node: 1 });
  const clock = { nowMs: 0 };
  const proposed = [] as Request[];
  const replies = [] as string[];
  const turns = [] as Turn[];
  const results: (() => void)[] = [];
  const run = (turn: Turn, done: (result: TurnResult) => void): void => {
    turns.push(turn);
    results.push(() => done({ ...nothing, requests: turn.requests.length, reads: 0, wakeInMs }));
  };
  const dispatcher = new Dispatcher({
    ...{ node: 1, replica, machine, executor: { code: [], run }, after: () => undefined, notify: () => undefined },
    ...{ leader: () => 1, isInDoubt: () => false, members: () => [], random: () => 0.5, nowMs: () => clock.nowMs },
    respond: (_client, reply) => void replies.push(new ReplyReader().read(reply).kind),
    send: (message) => void (message.kind === "Request" && proposed.push(message)),
  });
  const choose = (value = proposed.at(-1)?.command ?? new Uint8Array(0)): void => {
    replica.apply(replica.appliedSlot + 1, value, () => undefined);
    dispatcher.advance();
    while (results.length > 0) results.shift()?.();
  };
  const request = new RequestWriter();
  request.begin({ ...sender, session: 1, sequence: 1, acknowledged: 1 });
  choose(firstEntryOf(addressOf("proposer", 1), { wallClock: () => 0 }));
  dispatcher.request(request.take());
  choose();
  return { dispatcher, clock, proposed, replies, turns, choose };
}

test("a request runs if its session was opened in a slot that the replica gets only later", () => {
  const { choose, replies, turns } = inCharge();
  choose(encodeOpen(sender, 1));
  choose();
  expect([replies, turns.flatMap(({ requests }) => requests).length]).toEqual([[], 1]);
});

test("a client learns that its session has expired", () => {
  const { choose, replies } = inCharge();
  choose();
  expect(replies).toEqual(["expired"]);
});

test("only the refusal of its own proposal ends its charge", () => {
  const { dispatcher, proposed } = inCharge();
  const epochAfterRedirect = (sequence: number | undefined): unknown => {
    dispatcher.heard({ kind: "Redirect", sequence, leader: 2 });
    dispatcher.advance();
    return dispatcher.status()["epoch"];
  };
  expect([epochAfterRedirect(3), epochAfterRedirect(proposed.at(-1)?.sequence)]).toEqual([1, undefined]);
});

test("an executor with a distant timer soon looks at the wall clock again", () => {
  const { dispatcher, clock, turns } = inCharge(3_600_000);
  turns.length = 0;
  clock.nowMs += 1000;
  dispatcher.tick();
  expect(turns).toHaveLength(1);
});

test("after an overload, fewer parts are repeated soon, also if earlier ones are applied meanwhile", () => {
  let nowMs = 0;
  let count = 0;
  const batches = new Batches({ epoch: 1, from: 0, propose: () => (count += 1), nowMs: () => nowMs, partBytes: 100 });
  for (let each = 0; each < 8; each++) batches.add(endOfList);
  batches.overloaded();
  batches.applied(1);
  nowMs = 50;
  count = 0;
  batches.repeatIfDue();
  expect(count).toBe(5);
});
