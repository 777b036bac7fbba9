/** A longer election timeout: each role waits longer for a silent one. */
import { expect, test } from "vitest";
import { Attendance } from "../../src/leader/attendance.ts";
import { Election } from "../../src/leader/election.ts";
import { timing as usual } from "../../src/limits.ts";
import { Acceptor, configurationOf, Proposer } from "../../src/multi/index.ts";
import { OwnDisk } from "../../src/multi/own-disk.ts";
import { membershipOf } from "../../src/reconfiguration/memberships.ts";
import { Script } from "./script.ts";
import { heartbeat, proposer, sentKind, step } from "./stage.ts";

const timing = { ...usual, timeoutTicks: 100 };
const configuration = configurationOf(3, { timing });

function ticksUntil(tick: () => boolean): number {
  let ticks = 1;
  while (!tick()) ticks += 1;
  return ticks;
}

test.each([
  [0, 100],
  [0.999, 119],
])("with the random number %d, a proposer probes after %i ticks", (random, ticks) => {
  const election = new Election(configuration, () => random);
  election.heard(1);
  expect(ticksUntil(() => election.tick())).toBe(ticks);
});

test("a slow election does not multiply the timeout", () => {
  const election = new Election(configuration, () => 0);
  election.succeeds(1);
  ticksUntil(() => election.tick());
  election.standDown();
  expect(ticksUntil(() => election.tick())).toBe(100);
});

test("an acceptor has no leader after its start, and then keeps one for the timeout", () => {
  const role = new Acceptor(configuration, 2);
  const isSilent = () =>
    sentKind(step(role, proposer(3), { kind: "Probe", round: 1 }), "ProbeReply")[0]?.leaderSilent === true;
  expect(isSilent()).toBe(true);
  step(role, proposer(1), heartbeat(1, 0));
  expect(ticksUntil(() => (role.pass(1), isSilent()))).toBe(100);
});

test("a leader counts on silent acceptors, and on its own disk, for twice the timeout", () => {
  const { nodes, quorums } = configuration;
  const attendance = new Attendance(timing, nodes, nodes, 0);
  expect(ticksUntil(() => (attendance.tick(0), !attendance.reaches(membershipOf(nodes, quorums))))).toBe(200);
  const disk = new OwnDisk(timing, 0);
  expect(ticksUntil(() => (disk.tick(1), disk.isStalled))).toBe(201);
});

test("a removed node stops, although the leader's removal notices come more often than the timeout", () => {
  const changing = configurationOf(3, { timing, identities: 6 });
  const script = new Script(changing, (node) => new Proposer(changing, node, () => 0.15 * node));
  script.ticks(60);
  script.tell("proposer", 1, { kind: "Reconfigure", sequence: 7, add: 0, remove: 3 });
  script.ticks(timing.timeoutTicks);
  expect(script.delivered("proposer", 3)).toMatchObject([{ kind: "removed" }]);
});
