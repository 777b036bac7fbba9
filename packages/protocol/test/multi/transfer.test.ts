/** A leader transfers leadership to another member. */
import { describe, expect, test } from "vitest";
import { changeRefusals, flexible, limits } from "../../src/internal.ts";
import { configurationOf, Proposer, usualLease, type Configuration } from "../../src/multi/index.ts";
import { acknowledge, admin, leader, reconfigure, vote } from "./reconfiguring.ts";
import { Script } from "./script.ts";
import { acceptor, client, flush, proposer, sentKind, step, tick, value, type Did } from "./stage.ts";

const three = configurationOf(3, { identities: 9 });
const { electionTicks, retryTicks } = three.timing;

const transfer = (role: Proposer, node: number, sequence = 1): Did =>
  step(role, admin, { kind: "Transfer", sequence, node });
const reasons = (did: Did): readonly (string | undefined)[] =>
  sentKind(did, "ChangeRefused").map(({ reason }) => changeRefusals[reason]);
const request = (role: Proposer): Did => {
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  return flush(role);
};

test("a leader that hands over proposes nothing new, and lets the successor begin once it has all chosen values", () => {
  const role = leader();
  request(role);
  transfer(role, 2);
  expect(sentKind(request(role), "Accept")).toEqual([]);
  acknowledge(role, 2, 1);
  expect(sentKind(tick(role), "TakeOver")).toEqual([]);
  vote(role, 1, [1, 3]);
  expect(tick(role).send).toContainEqual({ to: proposer(2), message: { kind: "TakeOver", ballot: 1 } });
  // As soon as an acceptor has promised the successor's ballot, waiting clients and the administrator are redirected.
  const replaced = step(role, acceptor(3), { kind: "Rejected", ballot: 1, promised: 2 });
  expect(sentKind(replaced, "Redirect")).toMatchObject([{ leader: 2 }, { leader: 2 }]);
});

test.each([
  [0, "the successor has not caught up in time"],
  [1, "the successor has not begun to lead in time"],
])("a leader continues if the successor knows %i of one slot: %s", (known, reason) => {
  const role = leader();
  request(role);
  vote(role, 1, [1, 3]);
  transfer(role, 2);
  const refusals: (string | undefined)[] = [];
  for (let ticks = 0; ticks < 2 * electionTicks + retryTicks && refusals.length === 0; ticks++) {
    expect(sentKind(request(role), "Accept")).toEqual([]);
    for (const node of [1, 2, 3]) acknowledge(role, node, node === 2 ? known : 1);
    refusals.push(...reasons(tick(role)));
  }
  expect(refusals).toEqual([reason]);
  expect(sentKind(flush(role), "Accept")).toHaveLength(3);
});

test("a leader hands over only to a member, and to one at a time", () => {
  const role = leader();
  expect(reasons(transfer(role, 4))).toEqual(["no such node is a member"]);
  expect(transfer(role, 2).send).toEqual([]);
  expect(transfer(role, 2, 2).send).toEqual([]);
  expect(reasons(transfer(role, 3))).toEqual(["another change is under way"]);
});

test("a leader answers a transfer to itself once a quorum has confirmed that it leads", () => {
  const role = leader();
  for (const node of [1, 2, 3]) acknowledge(role, node);
  expect(transfer(role, 1, 5).send).toEqual([]);
  const round = sentKind(flush(role), "Heartbeat")[0]?.round;
  expect(acknowledge(role, 1, 0, round).send).toEqual([]);
  expect(sentKind(acknowledge(role, 2, 0, round), "Transferred")).toEqual([{ kind: "Transferred", sequence: 5 }]);
});

test("a leader refuses to hand over while the members change", () => {
  const role = leader();
  reconfigure(role, 4, 0);
  transfer(role, 2);
  const refusals: (string | undefined)[] = [];
  while (refusals.length === 0) {
    for (const node of [1, 2, 3]) acknowledge(role, node);
    const did = tick(role);
    expect(sentKind(did, "TakeOver")).toEqual([]);
    refusals.push(...reasons(did));
  }
  expect(refusals).toEqual(["another change is under way"]);
});

test("a proposer begins to lead when the present leader, or a later one, requests it", () => {
  const told = (from: number, ballot: number): number => {
    const role = new Proposer(three, 2, () => 0.5);
    step(role, proposer(3), {
      kind: "Heartbeat",
      ballot: 12,
      commitPoint: 0,
      round: 1,
      memberships: new Uint8Array(0),
    });
    return sentKind(step(role, from, { kind: "TakeOver", ballot }), "Prepare").length;
  };
  expect([told(proposer(3), 12), told(proposer(1), 19)]).toEqual([3, 3]);
  expect([told(proposer(1), 10), told(client(3), 12), told(acceptor(3), 12)]).toEqual([0, 0, 0]);
});

function scriptOf(configuration: Configuration): Script {
  let now = 0;
  const script = new Script(
    configuration,
    (node) => new Proposer(configuration, node, () => 0.15 * node, { clock: () => now }),
    undefined,
    () => now,
  );
  const tick = script.ticks.bind(script, 1);
  script.ticks = (count) => {
    for (let each = 0; each < count; each++) {
      now += 1;
      tick();
    }
  };
  return script;
}

const leaders = (script: Script): readonly number[] =>
  [1, 2, 3].filter((node) => script.status("proposer", node).state === "leading");

describe.each([
  ["without leases", {}],
  ["with leases", { lease: usualLease }],
])("three nodes %s", (_, changes) => {
  test("are led by the node that an administrator names", () => {
    const script = scriptOf(configurationOf(3, changes));
    script.ticks(80);
    for (const node of [3, 2, 1, 2]) {
      const [before = 0] = leaders(script);
      script.tell("proposer", before, { kind: "Request", sequence: 1, command: value("a") });
      script.tell("proposer", before, { kind: "Transfer", sequence: 7, node });
      script.ticks(2 * electionTicks);
      expect(leaders(script)).toEqual([node]);
    }
  });

  test("get another leader when the disk of the leader's node does not answer", () => {
    const script = scriptOf(configurationOf(3, changes));
    script.ticks(80);
    const [before = 0] = leaders(script);
    stall(script, before);
    script.ticks(10 * electionTicks);
    expect(leaders(script)).toEqual([before]);
    script.tell("proposer", before, { kind: "Request", sequence: 1, command: value("a") });
    script.ticks(6 * electionTicks);
    expect(leaders(script)).toHaveLength(1);
    expect(leaders(script)).not.toEqual([before]);
  });
});

/** The disk of a node stops answering, so its acceptor sends only messages that need no sync. */
function stall(script: Script, node: number): void {
  script.loses = ({ from, message }) => from === acceptor(node) && /^(Accepted|Promised)/.test(message.kind);
}

test("a leader whose disk does not answer continues if no other node can be elected", () => {
  const script = scriptOf(configurationOf(3, { quorums: flexible(3, 3, 1) }));
  script.ticks(80);
  const [before = 0] = leaders(script);
  stall(script, before);
  script.tell("proposer", before, { kind: "Request", sequence: 1, command: value("a") });
  script.ticks(10 * electionTicks);
  expect(leaders(script)).toEqual([before]);
});

test("a leader waits long enough for a successor to repeat its Prepare after the leases have ended", () => {
  const timing = { heartbeatTicks: 2, electionTicks: 6, retryTicks: 40, catchUpTicks: 2 };
  const script = scriptOf(configurationOf(3, { lease: usualLease, timing }));
  script.ticks(80);
  const [before = 0] = leaders(script);
  const node = (before % 3) + 1;
  script.tell("proposer", before, { kind: "Transfer", sequence: 7, node });
  script.ticks(usualLease.ticks + timing.retryTicks + timing.electionTicks);
  expect(leaders(script)).toEqual([node]);
});

test("a lost vote does not look like a disk that does not answer", () => {
  const script = scriptOf(configurationOf(3, { limits }));
  script.ticks(80);
  const [before = 0] = leaders(script);
  script.loses = ({ from, message }) => from === acceptor(before) && message.kind === "Accepted";
  script.tell("proposer", before, { kind: "Request", sequence: 1, command: value("a") });
  script.ticks(10 * electionTicks);
  expect(leaders(script)).toEqual([before]);
});
