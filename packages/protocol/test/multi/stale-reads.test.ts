/** Reads that may be some time old: when a learner answers them by itself, and when it asks the leader. */
import { expect, test } from "vitest";
import { addressOf, anyAgeMs, limits, type Address } from "../../src/internal.ts";
import { configurationOf, Learner, type Message } from "../../src/multi/index.ts";
import { questions, waitingTicks } from "../../src/multi/stale-reads.ts";
import { client, flush, heartbeat, proposer, sentKind, step, tick, value, type Did } from "./stage.ts";

const configuration = configurationOf(3);
const own = addressOf("learner", 2);
/** How long the leader's answer takes, in ticks of 10 ms. */
const anAnswer = 4;

/** Learner 2, which knows that node 3 leads, with a clock that the test sets. */
function newLearner() {
  const clock = { now: 1000 };
  let drawn = 0;
  const random = (): number => (drawn = (drawn + 0.37) % 1);
  const role = new Learner(configuration, 2, { clock: () => clock.now, random });
  step(role, proposer(3), heartbeat(3, 0));
  /** A read arrives. Returns the number of reads answered at once, and the questions to the leader. */
  const ask = (staleMs: number, from: Address = client(1)): { answered: number; asked: readonly Uint8Array[] } => {
    const out = step(role, from, { kind: "StaleRead", sequence: 1, staleMs, query: value("?") });
    return { answered: readsOf(out), asked: questionsOf(flush(role)) };
  };
  /** The leader answers a question with the slot that the state must contain. Returns the number of reads answered. */
  const confirm = (query: Uint8Array | undefined, slot = 0): number => {
    if (query === undefined) throw new Error("the leader was not asked");
    return readsOf(step(role, proposer(3), { kind: "ReadAt", slot, client: own, query }));
  };
  return { role, clock, ask, confirm };
}

const readsOf = (out: Did): number => out.deliver.filter(({ kind }) => kind === "read").length;
const questionsOf = (out: Did): readonly Uint8Array[] => sentKind(out, "Read").map(({ query }) => query);

test("the first read waits until the leader has answered a question of the learner", () => {
  const { ask, confirm } = newLearner();
  const { answered, asked } = ask(500);
  expect([answered, asked.length]).toEqual([0, 1]);
  expect(confirm(asked[0])).toBe(1);
  expect(ask(500)).toEqual({ answered: 1, asked: [] });
});

test("the age of the state counts from the question to the leader, not from its answer", () => {
  const { clock, ask, confirm } = newLearner();
  const { asked } = ask(500);
  clock.now += 30;
  confirm(asked[0]);
  clock.now += 20;
  expect(ask(500).answered).toBe(1);
  clock.now += 0.1;
  expect(ask(500).answered).toBe(0);
});

test("a question tells the leader whether clients wait for writes, also after a write has answered one", () => {
  const { role, clock, ask, confirm } = newLearner();
  const told = (out: Did): readonly number[] => sentKind(out, "Read").map(({ sequence }) => sequence);
  step(role, client(1), { kind: "StaleRead", sequence: 1, staleMs: 500, query: value("?") });
  const first = flush(role);
  expect(told(first)).toEqual([questions.clientsWait]);
  confirm(questionsOf(first)[0]);

  clock.now += 30;
  step(role, client(1), { kind: "StaleRead", sequence: 2, staleMs: 500, query: value("?") });
  const early = flush(role);
  expect(told(early)).toEqual([questions.nobodyWaits]);
  confirm(questionsOf(early)[0]);

  role.woke();
  const woken = flush(role);
  expect(told(woken)).toEqual([questions.clientsWait]);
  confirm(questionsOf(woken)[0]);
  role.woke();
  expect(told(flush(role))).toEqual([]);
  expect(ask(500).answered).toBe(1);
});

test("an answer of the leader counts only when the state contains its slot", () => {
  const { role, ask, confirm } = newLearner();
  expect(confirm(ask(500).asked[0], 1)).toBe(0);
  expect(ask(500).answered).toBe(0);
  const chosen: Message = { kind: "Chosen", from: 1, values: [{ value: value("a") }], trimmedThrough: 0 };
  expect(step(role, addressOf("acceptor", 2), chosen).deliver.map(({ kind }) => kind)).toEqual([
    "chosen",
    "read",
    "read",
  ]);
});

test("a learner asks the leader again before its state is too old, but only while it gets reads", () => {
  const { role, clock, ask, confirm } = newLearner();
  confirm(ask(500).asked[0]);
  clock.now += 24;
  expect(ask(500).asked).toEqual([]);
  clock.now += 2;
  const { answered, asked } = ask(500);
  expect([answered, asked.length]).toEqual([1, 1]);
  expect(ask(500).asked).toEqual([]);
  confirm(asked[0]);
  for (let count = 0; count < 300; count++) {
    clock.now += 1;
    expect(questionsOf(tick(role))).toEqual([]);
  }
});

test("a read that arrives after a question waits for the answer to the next one, unless the older state is enough", () => {
  const { clock, ask, confirm } = newLearner();
  const { asked } = ask(1000);
  clock.now += anAnswer;
  expect(ask(20)).toEqual({ answered: 0, asked: [] });
  expect(ask(50)).toEqual({ answered: 0, asked: [] });
  expect(confirm(asked[0])).toBe(2);
  expect(ask(20).asked).toHaveLength(1);
});

test("an answer to an earlier question has no effect, also if it was asked before a restart", () => {
  const { clock, ask, confirm } = newLearner();
  const [first] = ask(500).asked;
  confirm(first);
  clock.now += 100;
  ask(500);
  expect(confirm(first)).toBe(0);
  expect(confirm(value("another"))).toBe(0);
});

test("a lost question is repeated, and the age of the state counts from the first time", () => {
  const { role, clock, ask, confirm } = newLearner();
  const { asked } = ask(500);
  const again = Array.from({ length: configuration.timing.retryTicks }, () => {
    clock.now += 1;
    return questionsOf(tick(role));
  });
  expect(again.flat()).toEqual(asked);
  confirm(asked[0]);
  clock.now += 45;
  expect(ask(500).answered).toBe(0);
});

test("a read that has waited too long is dropped, and the leader is not asked for it any more", () => {
  const { role, clock, ask, confirm } = newLearner();
  const { asked } = ask(500);
  for (let count = 0; count < 100; count++) {
    clock.now += 1;
    tick(role);
  }
  expect(confirm(asked[0])).toBe(0);
  expect(questionsOf(flush(role))).toEqual([]);
});

test("reads above the limit are refused", () => {
  const { role } = newLearner();
  const read: Message = { kind: "StaleRead", sequence: 7, staleMs: 500, query: value("?") };
  for (let count = 0; count < limits.pendingReads; count++) step(role, client(1), read);
  expect(sentKind(step(role, client(1), read), "Overloaded")).toMatchObject([{ sequence: 7 }]);
});

test("a learner without a clock does not answer such reads", () => {
  const role = new Learner(configuration, 2);
  const out = step(role, client(1), { kind: "StaleRead", sequence: 7, staleMs: 500, query: value("?") });
  expect([out.send, out.deliver]).toEqual([[], []]);
});

test("a replica that has not heard of a leader answers a read whose answer may be of any age", () => {
  const role = new Learner(configuration, 2, { clock: () => 1000, random: () => 0 });
  const read = { kind: "StaleRead", sequence: 1, query: value("?") } as const;
  expect(readsOf(step(role, client(1), { ...read, staleMs: anyAgeMs }))).toBe(1);
  expect(readsOf(step(role, client(1), { ...read, staleMs: anyAgeMs - 1 }))).toBe(0);
});

test("a learner sleeps until its question is due again, and then repeats it", () => {
  const { role, ask, confirm } = newLearner();
  step(role, addressOf("acceptor", 2), { kind: "Chosen", from: 1, values: [], trimmedThrough: 0 });
  const { asked } = ask(0);
  const { retryTicks } = configuration.timing;
  expect(role.quietTicks).toBe(retryTicks - 1);
  role.pass(retryTicks - 1);
  expect(role.quietTicks).toBe(0);
  expect(questionsOf(tick(role))).toEqual(asked);
  confirm(asked[0]);
  expect(role.quietTicks).toBe(Infinity);
});

test("chosen values wake a learner only while it is behind, a read waits, or a write has lately answered a client", () => {
  const { role, clock, confirm } = newLearner();
  const isAwaitingAfter = (slot: number): boolean => {
    step(role, addressOf("acceptor", 2), { kind: "Learned", slot, value: value("a") });
    return role.isAwaiting;
  };
  step(role, proposer(3), heartbeat(3, 2));
  expect([1, 2].map(isAwaitingAfter)).toEqual([true, false]);
  confirm(value("mark"), 4);
  expect([3, 4].map(isAwaitingAfter)).toEqual([true, false]);
  role.woke();
  expect(isAwaitingAfter(5)).toBe(true);
  clock.now += waitingTicks;
  expect(isAwaitingAfter(6)).toBe(false);
});
