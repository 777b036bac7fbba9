/** Tests that a client finds the roles that work, also if its callers wait only briefly. */
import type { QueryOptions } from "@synod/calls/internal";
import { addressOf, leaderAccess, nodeOf, type Address, type ServiceMessage } from "@synod/protocol";
import { encodeHalted } from "@synod/replica/internal";
import { encodeGet, readValue } from "@synod/store";
import { describe, expect, test } from "vitest";
import { nodesOf, replyToAt, ScriptedCluster, ticketOf, type Sent } from "./scripted-cluster.ts";

/** Three nodes that refuse at once, or answer after `delayMs`, unless a role that they need has failed. The client begins with node 1. */
class Nodes {
  /** 0 without a majority. */
  leader = 1;
  deadProposers: number[] = [];
  deadLearners: number[] = [];
  halted: number[] = [];
  delayMs = 10;
  later = { at: Infinity, changes: {} };
  requests = 0;
  readonly asked = new Set<number>();
  #answers: { at: number; from: Address; message: ServiceMessage }[] = [];
  #seed = 1;
  readonly cluster: ScriptedCluster = new ScriptedCluster({
    replica: 1,
    random: () => (this.#seed = (this.#seed * 48_271) % (2 ** 31 - 1)) / 2 ** 31,
    askReplica: (to, { query }) => this.#reply(nodeOf(to), this.cluster.answersTo(query)),
  });

  read(options: QueryOptions) {
    return this.cluster.session.query((query) => encodeGet(query, "k"), readValue, options);
  }

  /** Runs until the call ends. Returns "ok" or the name of its error. */
  async outcomeOf(call: Promise<unknown>, afterStep = () => undefined): Promise<string> {
    let outcome: string | undefined;
    call.then(
      () => (outcome = "ok"),
      (error) => (outcome = error._tag),
    );
    while (outcome === undefined) {
      this.#step();
      afterStep();
      await Promise.resolve();
    }
    return outcome;
  }

  #step(): void {
    const { cluster } = this;
    if (cluster.now >= this.later.at) Object.assign(this, this.later.changes);
    cluster.turn();
    for (const sent of cluster.sent.splice(0)) this.#take(sent);
    cluster.wait(10);
    const due = this.#answers.filter(({ at }) => at <= cluster.now);
    this.#answers = this.#answers.filter(({ at }) => at > cluster.now);
    for (const { from, message } of due) cluster.session.post(from, message);
  }

  #take({ to, message }: Sent): void {
    this.asked.add(nodeOf(to));
    if (message.kind === "Request") this.requests += 1;
    if (this.deadProposers.includes(nodeOf(to)) || (message.kind !== "Request" && message.kind !== "Read")) return;
    const { sequence } = message;
    if (this.leader === 0) return this.#send(to, { kind: "NoQuorum", sequence, reachable: 1, needed: 2 });
    if (nodeOf(to) !== this.leader) return this.#send(to, { kind: "Redirect", sequence, leader: this.leader });
    const learner = message.kind === "Read" ? message.learner : Buffer.from(message.command).readUint32LE(replyToAt);
    this.#reply(learner, this.cluster.choose({ to, message }));
  }

  #reply(node: number, replies: readonly ServiceMessage[]): void {
    this.asked.add(node);
    const from = addressOf("learner", node);
    if (this.halted.includes(node)) this.#send(from, { kind: "Response", reply: encodeHalted("out of memory") });
    else if (!this.deadLearners.includes(node)) for (const reply of replies) this.#send(from, reply);
  }

  #send(from: Address, message: ServiceMessage): void {
    this.#answers.push({ at: this.cluster.now + (message.kind === "Response" ? this.delayMs : 10), from, message });
  }
}

const calls: Record<string, (nodes: Nodes, deadlineMs: number) => Promise<string>> = {
  "first put": (nodes, deadlineMs) => nodes.outcomeOf(nodes.cluster.put("k", "v", { deadlineMs })),
  put: (nodes, deadlineMs) => nodes.outcomeOf(nodes.cluster.put("k", "v", { deadlineMs })),
  "large put": (nodes, deadlineMs) => nodes.outcomeOf(nodes.cluster.put("k", "v".repeat(9000), { deadlineMs })),
  read: (nodes, deadlineMs) => nodes.outcomeOf(nodes.read({ deadlineMs })),
  "stale read": (nodes, deadlineMs) => nodes.outcomeOf(nodes.read({ deadlineMs, staleMs: 5000 })),
  "read of any age": (nodes, deadlineMs) => nodes.outcomeOf(nodes.read({ deadlineMs, staleMs: Infinity })),
  "cancelled read": (nodes, deadlineMs) => {
    const caller = new AbortController();
    const until = nodes.cluster.now + deadlineMs;
    const cancelIfLate = () => void (nodes.cluster.now >= until && caller.abort());
    return nodes.outcomeOf(nodes.read({ signal: caller.signal, deadlineMs: Infinity }), cancelIfLate);
  },
};

const failures = {
  "the leader's node": { leader: 3, deadProposers: [1], deadLearners: [1] },
  "the leader": { leader: 2, deadProposers: [1] },
  "the leader's learner": { deadLearners: [1] },
  "two learners": { deadLearners: [1, 2] },
  "the leader's learner and another node": { deadProposers: [2], deadLearners: [1, 2] },
};

describe.each(Object.entries(calls))("%s", (name, call) => {
  function newNodes(changes: Partial<Nodes>): Nodes {
    const nodes = new Nodes();
    if (name !== "first put") nodes.cluster.open();
    return Object.assign(nodes, changes);
  }

  test.each(Object.entries(failures))("succeeds with any deadline without %s", async (_, failure) => {
    for (const deadlineMs of [10_000, 1000, 240, 200, 100, 50]) {
      const nodes = newNodes(failure);
      const until = nodes.cluster.now + 10_000;
      let outcome = "";
      while (outcome !== "ok" && nodes.cluster.now < until) outcome = await call(nodes, deadlineMs);
      expect(outcome, `${deadlineMs} ms`).toBe("ok");
    }
  });

  test.each(Object.entries(failures))("succeeds if the cluster returns without %s", async (_, failure) => {
    for (const outageMs of [3000, 4000, 5000]) {
      const nodes = newNodes({ deadProposers: [1, 2, 3], deadLearners: [1, 2, 3] });
      nodes.later = { at: nodes.cluster.now + outageMs, changes: { deadProposers: [], deadLearners: [], ...failure } };
      expect(await call(nodes, 15_000), `${outageMs} ms`).toBe("ok");
    }
  });

  test("stays with a node that answers after the deadline", async () => {
    const nodes = newNodes({ delayMs: 120 });
    for (let count = 0; count < 30; count++) expect(await call(nodes, 50)).not.toBe("ok");
    expect([...nodes.asked]).toEqual([1]);
  });

  test.each([1, 2, 3])("succeeds once all halted replicas but %i have restarted", async (last) => {
    const nodes = newNodes({ halted: [1, 2, 3] });
    expect(await call(nodes, 5000)).toBe("MachineHalted");
    nodes.halted = [last];
    expect(await call(nodes, 5000)).toBe("ok");
  });

  test("does not blame halted replicas that have been stopped since", async () => {
    const nodes = newNodes({ halted: [1, 2, 3] });
    expect(await call(nodes, 5000)).toBe("MachineHalted");
    Object.assign(nodes, { halted: [], deadProposers: [1, 2, 3], deadLearners: [1, 2, 3] });
    expect(await call(nodes, 5000)).toBe(name === "cancelled read" ? "Cancelled" : "Timeout");
  });
});

test("a stale read leaves a failed replica while a write is refused again and again", async () => {
  const nodes = new Nodes();
  nodes.cluster.open();
  Object.assign(nodes, { leader: 0, deadLearners: [1] });
  const write = nodes.cluster.put("k", "v", { deadlineMs: 3000 });
  expect(await nodes.outcomeOf(nodes.read({ staleMs: 5000, deadlineMs: 1000 }))).toBe("ok");
  expect(await nodes.outcomeOf(write)).toBe("NoQuorum");
});

test("short reads do not keep a write from trying a proposer and a learner of different nodes", async () => {
  const nodes = new Nodes();
  nodes.cluster.open();
  Object.assign(nodes, { leader: 2, deadProposers: [1, 3], deadLearners: [1, 2] });
  const readBriefly = () =>
    void (nodes.cluster.now % 100 === 0 && Promise.allSettled([nodes.read({ deadlineMs: 50 })]));
  expect(await nodes.outcomeOf(nodes.cluster.put("k", "v", { deadlineMs: 60_000 }), readBriefly)).toBe("ok");
});

test("a leader that answers steadily but late gets no copies of short writes", async () => {
  const nodes = new Nodes();
  nodes.cluster.open();
  nodes.delayMs = 500;
  const write = () => nodes.outcomeOf(nodes.cluster.put("k", "v", { deadlineMs: 200 }));
  for (let count = 0; count < 10; count++) await write();
  nodes.requests = 0;
  for (let count = 0; count < 20; count++) await write();
  expect(nodes.requests).toBe(20);
});

test.each([
  { what: "a read without any answer", next: 2 },
  { what: "a long poll", isLongPoll: true, next: 1 },
  { what: "a read behind a large answer", isReceiving: true, next: 1 },
  { what: "a read that the busy leader refuses later", isRefused: true, next: 1 },
])(
  "after $what has timed out, node $next is asked",
  async ({ isLongPoll = false, isReceiving = false, isRefused, next }) => {
    const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), isReceiving: () => isReceiving } });
    const read = cluster.session.query((query) => encodeGet(query, "k"), readValue, { deadlineMs: 100, isLongPoll });
    const [asked] = cluster.turn();
    cluster.wait(100);
    await expect(read).rejects.toMatchObject({ _tag: "Timeout" });
    if (isRefused) cluster.answer({ kind: "Overloaded", sequence: ticketOf(asked) });
    cluster.now += 5000;
    void cluster.get("k");
    expect(nodesOf(cluster.turn())).toEqual([next]);
  },
);
