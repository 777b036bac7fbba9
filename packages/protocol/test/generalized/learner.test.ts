/**
 * The learner of Generalized Paxos. It learns the common part of the histories of three of four acceptors, and delivers
 * each command once. All learners agree on the slot at which an instance ends.
 */
import { describe, expect, test } from "vitest";
import { addressOf, newOutput } from "../../src/index.ts";
import { configurationOf, Learner } from "../../src/generalized/index.ts";
import type { Delivery, Entry, Interference, Message } from "../../src/generalized/index.ts";

const configuration = configurationOf(4);
const a = Uint8Array.of(1);
const b = Uint8Array.of(2);
const c = Uint8Array.of(3);
const checkpoint = new Uint8Array(0);
/** Commands a and b commute. Command c interferes with all others. */
const interference: Interference = (one, other) => one[0] === 3 || other[0] === 3;
const carried = (...commands: readonly Uint8Array[]) => commands.map((command) => ({ command }));
const acceptor = (node: number) => addressOf("acceptor", node);

class Stage {
  readonly learner = new Learner(configuration, interference, 1);
  readonly out = newOutput<Message, Entry, Delivery>();

  /** Lets the learner process these messages in one turn. Returns the deliveries, as `slot: command`. */
  turn(...messages: readonly (readonly [from: number, message: Message])[]): readonly string[] {
    for (const [from, message] of messages) this.learner.step(from, message, this.out);
    this.learner.flush(this.out);
    return this.delivered();
  }

  delivered(): readonly string[] {
    return this.out.deliver.splice(0).map((delivery) => {
      if (delivery.kind !== "chosen") return delivery.kind;
      const what = delivery.value.length === 0 ? "checkpoint" : String(delivery.value[0]);
      return `${delivery.slot}: ${what}${delivery.settled === true ? " settled" : ""}`;
    });
  }

  ticks(count: number) {
    for (let tick = 0; tick < count; tick++) this.learner.tick(this.out);
    return this.out.send.splice(0);
  }
}

const begin = (ballot: number, slot: number, ...history: readonly Uint8Array[]) =>
  [
    addressOf("proposer", ((ballot - 1) % 4) + 1),
    { kind: "Accept", ballot, slot, commitPoint: slot - 1, isClassic: false, history: carried(...history) },
  ] as const;
const vote = (node: number, ballot: number, slot: number, from: number, ...commands: readonly Uint8Array[]) =>
  [acceptor(node), { kind: "Accepted", ballot, slot, from, commands: carried(...commands) }] as const;

test("a command is learned when three different acceptors have it", () => {
  const stage = new Stage();
  stage.turn(begin(1, 1));
  expect(stage.turn(vote(1, 1, 1, 0, a), vote(2, 1, 1, 0, a), vote(2, 1, 1, 0, a))).toEqual([]);
  expect(stage.turn(vote(4, 1, 1, 0, a))).toEqual(["1: 1"]);
  expect(stage.turn(vote(3, 1, 1, 0, a))).toEqual([]);
});

test("votes that arrive too early are kept, even if one of them is repeated many times", () => {
  const stage = new Stage();
  stage.turn(begin(1, 1));
  const learned = [1, 2, 3].flatMap((node) => {
    const repeated = Array.from({ length: 16 }, () => vote(node, 1, 1, 1, b));
    return stage.turn(...repeated, vote(node, 1, 1, 2, c), vote(node, 1, 1, 0, a));
  });
  expect(learned).toEqual(["1: 1", "2: 2", "3: 3"]);
});

test("commuting commands are learned even if acceptors have them in different orders", () => {
  const orders = [
    [a, b],
    [b, a],
  ] as const;
  const learned = orders.map(([first, second]) => {
    const stage = new Stage();
    stage.turn(begin(1, 1));
    const votes = [vote(1, 1, 1, 0, a, b), vote(2, 1, 1, 0, b, a), vote(3, 1, 1, 0, first, second)] as const;
    return first === a ? stage.turn(...votes) : stage.turn(...votes.toReversed());
  });
  for (const each of learned) expect(each.map((line) => line.slice(3)).toSorted()).toEqual(["1", "2"]);
});

test("interfering commands are learned only if a quorum has them in the same order", () => {
  const stage = new Stage();
  stage.turn(begin(1, 1));
  expect(
    stage.turn(vote(1, 1, 1, 0, a, c), vote(2, 1, 1, 0, a, c), vote(3, 1, 1, 0, c, a), vote(4, 1, 1, 0, c, a)),
  ).toEqual([]);
  // The next ballot orders them. Its votes are whole histories.
  expect(stage.turn(begin(5, 1, c, a), vote(1, 5, 1, 2), vote(2, 5, 1, 2))).toEqual([]);
  expect(stage.turn(vote(3, 5, 1, 2))).toEqual(["1: 3", "2: 1"]);
});

test("votes of different ballots are not counted together", () => {
  const stage = new Stage();
  stage.turn(begin(1, 1), vote(1, 1, 1, 0, a), vote(2, 1, 1, 0, a));
  expect(stage.turn(begin(5, 1), vote(3, 5, 1, 0, a))).toEqual([]);
  expect(stage.turn(vote(4, 1, 1, 0, a))).toEqual([]);
});

test("a vote for an addition waits for the beginning of the history", () => {
  const stage = new Stage();
  stage.turn(vote(1, 1, 1, 1, b), vote(2, 1, 1, 1, b), vote(3, 1, 1, 1, b));
  expect(stage.delivered()).toEqual([]);
  expect(stage.turn(begin(1, 1, a))).toEqual(["1: 1", "2: 2"]);
});

test("a checkpoint ends an instance, and the next one begins with the slot after it", () => {
  const stage = new Stage();
  stage.turn(begin(1, 4, b), vote(1, 1, 4, 1), vote(2, 1, 4, 1), vote(3, 1, 4, 1));
  expect(stage.delivered()).toEqual([]);
  const closed = [1, 2, 3].map((node) => vote(node, 1, 1, 3));
  expect(stage.turn(begin(1, 1, a, b, checkpoint), ...closed)).toEqual([
    "1: 1",
    "2: 2",
    "3: checkpoint settled",
    "4: 2",
  ]);
  const asks = (from: number): readonly string[] => stage.turn([acceptor(1), { kind: "CatchUp", from }]);
  // The acceptor lacks slots that no log contains any more.
  expect([asks(3), asks(4)]).toEqual([["snapshot"], []]);
});

describe("a learner that is behind", () => {
  test("delivers the missing commands of whole instances from a log", () => {
    const stage = new Stage();
    stage.turn(begin(1, 1), vote(1, 1, 1, 0, b), vote(2, 1, 1, 0, b), vote(3, 1, 1, 0, b));
    const values = [a, b, checkpoint].map((value) => ({ value }));
    const message: Message = { kind: "Chosen", from: 1, values, trimmedThrough: 0 };
    stage.delivered();
    expect(stage.turn([acceptor(1), message])).toEqual(["2: 1", "3: checkpoint settled"]);
  });

  test("requests the slots that its own acceptor asks it for, even without a leader", () => {
    const stage = new Stage();
    const asks = () =>
      stage.ticks(2 * configuration.timing.catchUpTicks).filter(({ message }) => message.kind === "CatchUp");
    stage.turn([acceptor(1), { kind: "Chosen", from: 1, values: [], trimmedThrough: 0 }]);
    stage.turn([acceptor(2), { kind: "CatchUp", from: 3 }]);
    expect(asks()).toEqual([]);
    stage.turn([acceptor(1), { kind: "CatchUp", from: 3 }]);
    expect(asks()).toMatchObject([{ to: acceptor(1) }, { to: acceptor(2) }]);
  });

  test("requests lost votes from the acceptors, and the chosen commands from the leader", () => {
    const stage = new Stage();
    stage.turn(begin(1, 1), vote(1, 1, 1, 0, a));
    const asked = stage.ticks(2).filter(({ message }) => message.kind === "Inquire");
    expect(asked.map(({ to }) => to)).toEqual([...[1, 2, 3, 4].map(acceptor), addressOf("proposer", 1)]);
    const told: Message = { kind: "Learned", slot: 1, history: carried(a) };
    expect(stage.turn([addressOf("proposer", 1), told])).toEqual(["1: 1"]);
  });

  test("continues after a snapshot, and ignores an older one", () => {
    const stage = new Stage();
    stage.learner.installed(6, stage.out);
    expect(stage.turn(begin(1, 7, a), ...[1, 2, 3].map((node) => vote(node, 1, 7, 1)))).toEqual(["7: 1"]);
    stage.learner.installed(6, stage.out);
    expect(stage.turn(vote(1, 1, 7, 1, b), vote(2, 1, 7, 1, b))).toEqual([]);
    expect(stage.turn(vote(3, 1, 7, 1, b))).toEqual(["8: 2"]);
  });
});

test("a history above the limit is ignored, because comparing it would take too long", () => {
  const most = 4 * configuration.limits.historyCommands + 1;
  const commands = Array.from({ length: most + 1 }, (_, index) => Uint8Array.of(1, index >> 8, index & 255));
  for (const [count, learned] of [
    [most, most],
    [most + 1, 0],
  ] as const) {
    const stage = new Stage();
    const votes = [1, 2, 3].map((node) => vote(node, 1, 1, 0, ...commands.slice(0, count)));
    expect(stage.turn(begin(1, 1), ...votes)).toHaveLength(learned);
  }
});

test("impossible messages have no effect", () => {
  const stage = new Stage();
  const [, message] = begin(1, 1, a);
  expect(stage.turn([addressOf("proposer", 2), message], [addressOf("learner", 2), vote(1, 1, 1, 0, a)[1]])).toEqual(
    [],
  );
  // This history contradicts the chosen one, so it is ignored.
  stage.turn(begin(1, 1), ...[1, 2, 3].map((node) => vote(node, 1, 1, 0, a, c)));
  const lie: Message = { kind: "Learned", slot: 1, history: carried(c, a) };
  expect(stage.turn([addressOf("proposer", 1), lie])).toEqual([]);
});
