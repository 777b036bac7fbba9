/**
 * Members change while the snapshots of the nodes have different ages, and logs are too long to wait for the next
 * snapshot. So some node has dropped values that only other nodes still have.
 */
import { expect, test } from "vitest";
import { addressOf, isMembershipValue, limits, nodeOf, unchanged } from "../../src/internal.ts";
import * as cheap from "../../src/cheap/index.ts";
import { Acceptor, configurationOf, Learner, Proposer } from "../../src/multi/index.ts";
import { Script } from "./script.ts";
import { accept, acceptor, heartbeat, learner, proposer, sent, sentKind, step, tick, turn, value } from "./stage.ts";

const random = (node: number) => () => 0.15 * node;
const reconfigure = (add: number, remove: number) => ({ kind: "Reconfigure", sequence: 7, add, remove }) as const;
const isAnswered = ({ answers }: Script): boolean => answers.some(({ kind }) => kind === "Reconfigured");

function write(script: Script, count: number): void {
  for (let sequence = 1; sequence <= count; sequence++) {
    script.tell("proposer", 1, { kind: "Request", sequence, command: value("0123456789") });
  }
}

/** The nodes make snapshots one after the other, between writes. */
function driftApart(script: Script): void {
  script.ticks(60);
  for (const node of [2, 1, 3]) {
    write(script, 5);
    script.ticks(5);
    script.snapshot(node);
  }
  write(script, 5);
  script.ticks(100);
}

test("a node is removed even if another node must first make a snapshot", () => {
  const configuration = configurationOf(3, { identities: 6, limits: { ...limits, logBytes: 10 } });
  const script = new Script(configuration, (node) => new Proposer(configuration, node, random(node)));
  driftApart(script);
  script.tell("proposer", 1, reconfigure(0, 3));
  script.ticks(100);
  expect(isAnswered(script)).toBe(true);
  expect(script.delivered("proposer", 3)).toMatchObject([{ kind: "removed" }]);
});

test("a main of Cheap Paxos that has stopped is removed, and can be replaced", () => {
  const configuration = cheap.configurationOf(3, 1, { identities: 9, limits: { ...limits, logBytes: 10 } });
  const script = new Script(configuration, (node) => new cheap.Proposer(configuration, node, random(node)));
  driftApart(script);
  script.kill(3);
  script.start(5);
  script.ticks(150);
  expect(script.status("proposer", 1).members).toBe("1,2,4");
  for (let times = 0; times < 100 && !isAnswered(script); times++) {
    script.tell("proposer", 1, reconfigure(5, 3));
    script.ticks(5);
  }
  expect(script.status("proposer", 1).members).toBe("1,2,4,5");
});

/**
 * Node 4 replaces node 3. The learner of node 2 is down. Once the change is proposed, the acceptor of node 2 drops the
 * part of its log that the snapshots of nodes 1 and 3 cover. For some ticks, its messages do not reach the leader.
 */
function replaceWhileLogsAreDropped(silentTicks: number): Script {
  const few = { ...limits, windowSlots: 8, logBytes: 40 };
  const configuration = configurationOf(3, { identities: 6, limits: few, alphaSlots: 8 });
  const script = new Script(configuration, (node) => new Proposer(configuration, node, random(node)), [1, 2, 3, 4]);
  script.ticks(60);
  script.kill(3, "proposer");
  script.kill(2, "learner");
  write(script, 5);
  script.ticks(10);
  let joinerAnswers = 0;
  let isProposed = false;
  let isLate = true;
  let isSilent = true;
  script.loses = ({ from, to, message }) => {
    if (from === addressOf("acceptor", 4) && nodeOf(to) !== 4 && message.kind === "HeartbeatAck") joinerAnswers += 1;
    if (nodeOf(to) === 4 && nodeOf(from) !== 4 && joinerAnswers > 0) return true;
    const isChange = message.kind === "Accept" && isMembershipValue(message.value);
    isProposed ||= isChange;
    return (isProposed && isSilent && nodeOf(from) === 2 && nodeOf(to) === 1) || (isLate && isChange);
  };
  script.tell("proposer", 1, reconfigure(4, 3));
  while (!isProposed) script.ticks(1);
  for (const node of [1, 3]) script.snapshot(node);
  script.ticks(2);
  expect(script.status("acceptor", 2).trimmedThrough).toBeGreaterThan(0);
  isLate = false;
  script.ticks(silentTicks);
  isSilent = false;
  return script;
}

test.each(Array.from({ length: 25 }, (_, ticks) => ticks + 1))(
  "no value is lost if a removed node and another one stop (messages of node 2 are lost for %i ticks)",
  (silentTicks) => {
    const script = replaceWhileLogsAreDropped(silentTicks);
    script.ticks(100);
    const chosen = Number(script.status("proposer", 1).commitPoint);
    // Node 3 does not learn that it may stop. It is stopped once the change is answered.
    if (isAnswered(script)) script.kill(3);
    script.kill(1);
    script.startLearner(2);
    script.loses = () => false;
    script.ticks(1000);
    for (const node of [2, 4]) expect(script.status("learner", node).delivered).toBeGreaterThanOrEqual(chosen);
  },
);

test.each([4, 16, 32])("the only node is replaced while clients write %i slots in each tick", (slots) => {
  const configuration = configurationOf(1, { identities: 9 });
  const script = new Script(configuration, (node) => new Proposer(configuration, node, random(node)));
  script.ticks(60);
  script.start(2);
  script.tell("proposer", 1, reconfigure(2, 1));
  for (let ticks = 0; ticks < 1000 && !isAnswered(script); ticks++) {
    write(script, slots);
    script.ticks(1);
  }
  expect(isAnswered(script)).toBe(true);
});

test("a learner makes a snapshot when others need dropped slots that its last snapshot does not cover", () => {
  const role = new Acceptor(configurationOf(3, { limits: { ...limits, logBytes: 1 } }), 2);
  for (let slot = 1; slot <= 6; slot++) step(role, proposer(1), accept(1, slot, "a", slot - 1));
  step(role, learner(2), { kind: "Trim", slot: 2, memberships: unchanged });
  for (const node of [1, 3]) step(role, learner(node), { kind: "Trim", slot: 5, memberships: unchanged });
  tick(role);
  for (const from of [1, 3, 5]) {
    const asked = sent(step(role, learner(3), { kind: "CatchUp", from })).filter(({ to }) => to === learner(2));
    expect(asked).toEqual([{ to: learner(2), message: { kind: "CatchUp", from } }]);
  }
  const own = new Learner(configurationOf(3), 2);
  turn((out) => own.installed(5, out, unchanged));
  turn((out) => own.snapshotted(2, out, unchanged));
  const makes = (from: number): boolean => step(own, acceptor(2), { kind: "CatchUp", from }).deliver.length > 0;
  expect([1, 2, 3, 5, 6].filter(makes)).toEqual([3, 5]);
});

test("an acceptor with a long log sleeps until enough other nodes have a snapshot that shortens it", () => {
  const role = new Acceptor(configurationOf(3, { limits: { ...limits, logBytes: 1 } }), 2);
  for (let slot = 1; slot <= 9; slot++) step(role, proposer(1), accept(1, slot, "a", slot - 1));
  step(role, learner(1), { kind: "Trim", slot: 5, memberships: unchanged });
  expect(role.quietTicks).toBe(Infinity);
  step(role, learner(3), { kind: "Trim", slot: 5, memberships: unchanged });
  expect(role.quietTicks).toBe(0);
  tick(role);
  expect([role.status().trimmedThrough, role.quietTicks]).toEqual([5, Infinity]);
});

test.each([
  ["keeps as much as its own learner needs", 2, 6, 5, 0],
  ["keeps no more than that", 2, 5, 5, 5],
  ["keeps nothing for the learner of another node", 3, 6, 5, 5],
  ["is kept although its last slot is not known to be chosen", 2, 6, 6, 0],
])("above its limit, a log %s", (_, asking, sizeBytes, snapshotSlot, trimmedThrough) => {
  const role = new Acceptor(configurationOf(3, { limits: { ...limits, logBytes: 1 } }), 2);
  step(role, learner(asking), { kind: "KeepLog", sizeBytes });
  for (let slot = 1; slot <= 6; slot++) step(role, proposer(1), accept(1, slot, "a", slot - 1));
  for (const node of [1, 3]) step(role, learner(node), { kind: "Trim", slot: snapshotSlot, memberships: unchanged });
  tick(role);
  expect(role.status()).toMatchObject({ trimmedThrough });
});

test.each([
  ["its own learner", 2, 0],
  ["the learner of another node", 3, 3],
])("after a restart, an acceptor hears of the snapshot of %s, and keeps its log", (_, node, missingThrough) => {
  const role = new Acceptor(configurationOf(3), 2);
  role.restore({ kind: "Trim", slot: 3, memberships: unchanged });
  step(role, learner(node), { kind: "Restored", slot: 5 });
  expect(sentKind(step(role, proposer(1), heartbeat(1, 3)), "HeartbeatAck")).toMatchObject([{ missingThrough }]);
  expect(role.status()).toMatchObject({ trimmedThrough: 3 });
});

test("a restored learner writes a new snapshot for slots that its acceptor lacks, but not for a leader's question", () => {
  const role = new Learner(configurationOf(3), 2);
  const restored = { to: acceptor(2), message: { kind: "Restored", slot: 5 } };
  turn((out) => role.installed(5, out, unchanged));
  expect(sent(turn((out) => role.restored(5, out)))).toEqual([restored]);
  expect(step(role, proposer(1), { kind: "CatchUp", from: 3 })).toMatchObject({ send: [restored], deliver: [] });
  expect(step(role, acceptor(2), { kind: "CatchUp", from: 4 })).toMatchObject({
    send: [],
    deliver: [{ kind: "snapshot" }],
  });
});
