/**
 * The number of remembered outcomes is limited, but no participant stays in doubt because of that. A participant that
 * was away while many transactions ended learns the outcome of its own. Transactions that are too old to be known end,
 * too.
 */
import { describe, expect, test } from "vitest";
import { addressOf, type NodeRole } from "../../src/address.ts";
import { ownerOf, type Share } from "../../src/commit/internal.ts";
import { client, newWorld, third, timing, type World } from "./world.ts";

const most = 8;
const protocols = ["commit", "two-phase", "three-phase"] as const;

const bytes = (text: string): Uint8Array => Uint8Array.from(text, (letter) => letter.charCodeAt(0));

/** A key that belongs to a node, different for each number. */
function keyOf(node: number, number: number): Uint8Array {
  for (let salt = 0; ; salt++) {
    const key = bytes(`${number}-${salt}`);
    if (ownerOf(key, 3) === node) return key;
  }
}

class Play {
  readonly world: World;
  readonly coordinator: NodeRole;
  #sequence = 0;

  constructor(protocol: (typeof protocols)[number]) {
    this.world = newWorld(protocol, most);
    this.coordinator = protocol === "commit" ? "proposer" : "coordinator";
  }

  /** Begins a transaction with a write at each of these nodes. */
  open(nodes: readonly number[]): number {
    this.#sequence += 1;
    const sequence = this.#sequence;
    this.world.post(client, addressOf(this.coordinator, 1), { kind: "Begin", sequence });
    const transaction = this.world.answers.at(-1)?.transaction ?? 0;
    for (const node of nodes) {
      const key = keyOf(node, sequence);
      const to = addressOf("participant", node);
      this.world.post(client, to, { kind: "Put", transaction, sequence: 1, key, value: bytes("v") });
    }
    return transaction;
  }

  commit(transaction: number, nodes: readonly number[], coordinator = 1): void {
    const participants: readonly Share[] = nodes.map((node) => ({ node, writes: 1 }));
    this.world.post(client, addressOf(this.coordinator, coordinator), { kind: "Commit", transaction, participants });
  }

  /** Runs this many other transactions on nodes 1 and 2. */
  others(count: number): void {
    for (let number = 0; number < count; number++) {
      this.commit(this.open([1, 2]), [1, 2]);
      this.world.ticks(1);
    }
  }

  /** The answers that the client got for a transaction. */
  toldOf(transaction: number): readonly (string | boolean)[] {
    return this.world.answers
      .filter(({ kind, transaction: of }) => of === transaction && ["Decision", "Overloaded", "Closed"].includes(kind))
      .map(({ kind, committed }) => committed ?? kind);
  }

  inDoubt(): readonly unknown[] {
    return [1, 2, 3].map((node) => this.world.status("participant", node).inDoubt);
  }

  locks(): readonly unknown[] {
    return [1, 2, 3].map((node) => this.world.status("participant", node).locks);
  }
}

/** Participant 3 votes in a transaction, and does not learn its outcome. */
function missOutcome(play: Play): number {
  const { world } = play;
  const transaction = play.open([1, 3]);
  world.loses = ({ to, message }) => to === third && ["Decision", "PreCommit"].includes(message.kind);
  play.commit(transaction, [1, 3]);
  world.away.add(third);
  // In three-phase commit, the coordinator waits for participant 3 as long as for a vote.
  world.ticks(timing.voteTicks);
  expect([play.toldOf(transaction), play.inDoubt()]).toEqual([[true], [0, 0, 1]]);
  return transaction;
}

function comeBack({ world }: Play): void {
  world.loses = () => false;
  world.away.clear();
}

describe.each(protocols)("%s", (protocol) => {
  test.each([undefined, "log", "checkpoint"] as const)(
    "a participant that missed more outcomes than are remembered learns its own one (all roles restarted from: %s)",
    (restart) => {
      const play = new Play(protocol);
      missOutcome(play);
      play.others(4 * most);
      if (restart !== undefined) play.world.restart(restart);
      expect(play.inDoubt()).toEqual([0, 0, 1]);
      comeBack(play);
      play.world.ticks(2 * timing.doubtTicks);
      expect([play.inDoubt(), play.locks()]).toEqual([
        [0, 0, 0],
        [0, 0, 0],
      ]);
      expect(play.world.status("participant", 3)["keys"]).toBe(1);
    },
  );

  test("an outcome is remembered until all participants have it, and then only if it is one of the latest", () => {
    const play = new Play(protocol);
    missOutcome(play);
    play.others(4 * most);
    const keeper = () => play.world.status(protocol === "commit" ? "acceptor" : "coordinator", 1);
    play.world.ticks(timing.holdTicks);
    expect(keeper()).toMatchObject({ outcomes: most, owed: 1 });
    comeBack(play);
    play.world.ticks(timing.holdTicks);
    expect(keeper()).toMatchObject({ outcomes: most, owed: 0 });
  });

  test("new transactions are refused while no outcome can be forgotten, and accepted again later", () => {
    const play = new Play(protocol);
    missOutcome(play);
    // The messages in which participants confirm outcomes are lost.
    const { world } = play;
    world.loses = ({ message }) => message.kind === "Settled";
    play.others(2 * most);
    const refused = play.open([1, 2]);
    play.commit(refused, [1, 2]);
    expect(play.toldOf(refused)).toEqual(["Overloaded"]);
    const keeper = () => world.status(protocol === "commit" ? "acceptor" : "coordinator", 1);
    expect(keeper()["owed"]).toBe(most);
    comeBack(play);
    world.ticks(3 * timing.holdTicks);
    const taken = play.open([1, 2]);
    play.commit(taken, [1, 2]);
    world.ticks(timing.voteTicks);
    expect([play.toldOf(taken), play.inDoubt()]).toEqual([[true], [0, 0, 0]]);
  });

  test("a transaction ends even if more others have ended meanwhile than are remembered", () => {
    for (const ticks of [0, timing.holdTicks]) {
      const play = new Play(protocol);
      const old = play.open([1, 2]);
      play.others(timing.holdTicks - 2 * timing.retryTicks);
      play.world.ticks(ticks);
      // The leader of node 2 does not know the transaction, and begins to finish it.
      play.commit(old, [1, 2], protocol === "commit" ? 2 : 1);
      play.world.ticks(timing.holdTicks + 2 * timing.doubtTicks);
      expect(play.toldOf(old)).not.toContain(true);
      expect([play.inDoubt(), play.locks()]).toEqual([
        [0, 0, 0],
        [0, 0, 0],
      ]);
    }
  });
});

describe.each(protocols)("%s: a transaction that stays open while more end than are remembered", (protocol) => {
  test("is refused as too old at its commit and at a first write", () => {
    const play = new Play(protocol);
    const old = play.open([1]);
    play.others(2 * most);
    expect(play.toldOf(old)).toEqual([]);
    play.commit(old, [1]);
    expect(play.toldOf(old)).toEqual(["Closed"]);
    const put = { kind: "Put", transaction: old, sequence: 1, key: keyOf(2, 1), value: bytes("v") } as const;
    play.world.post(client, addressOf("participant", 2), put);
    expect(play.toldOf(old)).toEqual(["Closed", "Closed"]);
  });

  test("is also refused by a coordinator that does not know it", () => {
    const play = new Play(protocol);
    const old = play.open([1, 2]);
    play.others(2 * most);
    if (protocol !== "commit") play.world.restart("log");
    play.commit(old, [1, 2], protocol === "commit" ? 2 : 1);
    play.world.ticks(2 * timing.holdTicks);
    expect(play.toldOf(old)).toEqual(["Closed"]);
    expect([play.inDoubt(), play.locks()]).toEqual([
      [0, 0, 0],
      [0, 0, 0],
    ]);
  });
});

test("three-phase: a restarted coordinator asks for an outcome until it can answer the client, however many others end", () => {
  const play = new Play("three-phase");
  const { world } = play;
  const old = play.open([1, 2]);
  world.restart("log");
  for (const node of [1, 2]) {
    const put = { kind: "Put", transaction: old, sequence: 1, key: keyOf(node, 1), value: bytes("v") } as const;
    world.post(client, addressOf("participant", node), put);
  }
  // The coordinator asks, because it may have begun the commit before its restart. The participants have no outcome yet.
  play.commit(old, [1, 2]);
  play.others(2 * most);
  expect(play.toldOf(old)).toEqual([]);
  world.post(client, addressOf("participant", 1), { kind: "Abort", transaction: old });
  world.ticks(2 * timing.retryTicks);
  expect(play.toldOf(old)).toEqual([false]);
  expect(world.status("coordinator", 1)).toMatchObject({ underWay: 0 });
});

test("commit: an acceptor drops its votes for a transaction whose outcome it missed, and all others have forgotten", () => {
  for (const restart of [false, true]) {
    const play = new Play("commit");
    const { world } = play;
    const first = addressOf("acceptor", 1);
    const last = addressOf("acceptor", 3);
    world.loses = ({ to, message }) => to === first && message.kind === "Outcome";
    const transaction = play.open([1, 2]);
    play.commit(transaction, [1, 2]);
    expect(play.toldOf(transaction)).toEqual([true]);
    world.away.add(first);
    play.others(4 * most);
    if (restart) world.restart("log");
    world.loses = () => false;
    world.away.clear();
    // Without the last acceptor, the acceptors that have forgotten the transaction are no quorum.
    world.away.add(last);
    expect(world.status("acceptor", 1)).toMatchObject({ undecided: 1 });
    world.ticks(2 * timing.holdTicks);
    expect(world.status("acceptor", 1)).toMatchObject({ undecided: 0 });
    expect(play.toldOf(transaction)).toEqual([true]);
  }
});

test("two-phase: a participant aborts a transaction that its coordinator has lost", () => {
  const play = new Play("two-phase");
  const transaction = play.open([3]);
  const participants = [{ node: 3, writes: 1 }];
  play.world.post(addressOf("coordinator", 1), third, { kind: "VoteRequest", transaction, participants });
  expect(play.inDoubt()).toEqual([0, 0, 1]);
  play.world.away.add(third);
  play.others(4 * most);
  comeBack(play);
  play.world.ticks(2 * timing.doubtTicks);
  expect(play.inDoubt()).toEqual([0, 0, 0]);
  expect(play.world.status("participant", 3)).toMatchObject({ keys: 0, locks: 0 });
});
