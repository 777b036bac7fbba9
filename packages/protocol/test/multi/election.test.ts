/** When a proposer may try to lead: every set of answers of 3 and 5 acceptors, with majorities and other quorums. */
import { describe, expect, test } from "vitest";
import { flexible, majority, noBallot, unchanged } from "../../src/internal.ts";
import { configurationOf, Proposer, usualLease } from "../../src/multi/index.ts";
import { Election } from "../../src/leader/election.ts";
import { acceptor, heartbeat, promised, proposer, sentKind, step, tick } from "./stage.ts";

type Answer = "none" | "silent" | "heard";

function* answersOf(count: number): Generator<readonly Answer[]> {
  if (count === 0) return yield [];
  for (const before of answersOf(count - 1)) {
    for (const answer of ["none", "silent", "heard"] as const) yield [...before, answer];
  }
}

function probing(quorums = majority(3)): Election {
  const election = new Election(configurationOf(quorums.acceptors, { quorums }), () => 0);
  while (!election.tick());
  return election;
}

test("a proposer tries to lead when a phase 1 quorum has no leader and a phase 2 quorum answers, in any order", () => {
  for (const quorums of [
    majority(3),
    flexible(3, 3, 1),
    flexible(3, 1, 3),
    majority(5),
    flexible(5, 4, 2),
    flexible(5, 2, 4),
  ]) {
    for (const answers of answersOf(quorums.acceptors)) {
      const count = (wanted: Answer): number => answers.filter((each) => each === wanted).length;
      const reached = count("silent") + count("heard");
      const may = count("silent") >= quorums.phase1 && reached >= Math.max(quorums.phase1, quorums.phase2);
      for (const order of [answers.keys(), [...answers.keys()].reverse()]) {
        const election = probing(quorums);
        let tries = 0;
        for (const index of order) {
          const answer = answers[index];
          if (answer === "none") continue;
          const reply = {
            kind: "ProbeReply",
            round: election.round,
            promised: noBallot,
            leaderSilent: answer === "silent",
          } as const;
          // Each acceptor answers twice, and counts once.
          for (let times = 0; times < 2; times++) if (election.probed(index + 1, reply)) tries += 1;
        }
        expect(tries, `${quorums.phase1}+${quorums.phase2}: ${answers}`).toBe(may ? 1 : 0);
      }
    }
  }
});

test("a proposer waits longer after each late answer, until there is a leader", () => {
  const election = probing();
  const reply = (round: number) => ({ kind: "ProbeReply", round, promised: noBallot, leaderSilent: true }) as const;
  const waits = (): number => {
    for (let ticks = 1; ; ticks++) if (election.tick()) return ticks;
  };
  const isElected = (): boolean => [1, 2].map((node) => election.probed(node, reply(election.round))).includes(true);
  expect(isElected()).toBe(true);
  const first = waits();
  expect(isElected()).toBe(true);
  expect(waits()).toBe(2 * first);
  const probe = waits();
  for (const round of [1, 2, 3]) election.probed(round, reply(election.round - round));
  waits();
  expect(waits()).toBe(2 * probe);
  election.heard(7);
  expect(waits()).toBe(first);
});

test("a heartbeat tells more about the leader than a promise for a higher ballot, whose owner may never lead", () => {
  const election = probing();
  const heard = { kind: "ProbeReply", round: election.round, promised: 3, leaderSilent: false } as const;
  election.probed(1, heard);
  expect([election.leader, election.missesLeader]).toEqual([3, true]);
  election.heard(2);
  expect([election.leader, election.isProbing, election.missesLeader]).toEqual([2, false, false]);
  // Old answers do not count.
  const later = probing();
  later.probed(1, { ...heard, round: later.round });
  while (!later.tick());
  expect(later.leader).toBe(0);
});

test("with leases, a proposer tries to lead only when a phase 2 quorum has granted none", () => {
  const quorums = flexible(3, 1, 3);
  const tries = (lease: typeof usualLease | undefined): readonly boolean[] => {
    const election = new Election(configurationOf(3, { quorums, lease }), () => 0);
    while (!election.tick());
    const { round } = election;
    const probed = (node: number, leaderSilent: boolean): boolean =>
      election.probed(node, { kind: "ProbeReply", round, promised: noBallot, leaderSilent });
    return [probed(1, false), probed(2, true), probed(3, true), probed(1, true)];
  };
  expect(tries(undefined)).toEqual([false, false, true, false]);
  expect(tries(usualLease)).toEqual([false, false, false, true]);
});

describe("answers that do not count", () => {
  const silent = (round: number, promised = noBallot) =>
    ({ kind: "ProbeReply", round, promised, leaderSilent: true, chosenThrough: 0, memberships: unchanged }) as const;

  test("are those of an earlier round, except for their ballot", () => {
    const election = probing();
    const { round } = election;
    expect(election.probed(1, silent(round))).toBe(false);
    while (!election.tick());
    expect(election.probed(3, silent(round, 7))).toBe(false);
    expect(election.highest).toBe(7);
    // The two answers of the earlier round do not count together with this one.
    expect(election.probed(2, silent(election.round))).toBe(false);
    expect(election.probed(3, silent(election.round))).toBe(true);
  });

  test("are those that arrive after a heartbeat of a leader", () => {
    const election = probing();
    election.heard(4);
    expect(election.probed(1, silent(election.round))).toBe(false);
    expect(election.probed(2, silent(election.round))).toBe(false);
    expect(election.leader).toBe(1);
  });
});

test("a proposer follows the leader with the highest ballot", () => {
  const election = probing();
  election.heard(5);
  election.heard(4);
  expect(election.leader).toBe(2);
  election.heard(6);
  expect(election.leader).toBe(3);
});

test("a proposer counts each leadership once, including its own and later ones of the same node", () => {
  const election = probing();
  for (const ballot of [5, 5, 4]) election.heard(ballot);
  expect(election.leaderships).toBe(1);
  election.led(7);
  election.heard(8);
  expect(election.leaderships).toBe(3);
});

test("a proposer probes only when the leader has been silent for an election time", () => {
  const configuration = configurationOf(3);
  const role = new Proposer(configuration, 1, () => 0);
  for (let ticks = 0; ticks < 200; ticks++) {
    if (ticks % (configuration.timing.electionTicks - 1) === 0) step(role, proposer(2), heartbeat(2, 0));
    expect(sentKind(tick(role), "Probe")).toEqual([]);
  }
  step(role, proposer(2), heartbeat(2, 0));
  const probes = Array.from({ length: configuration.timing.electionTicks }, () => sentKind(tick(role), "Probe"));
  expect(probes.map(({ length }) => length)).toEqual([...probes.slice(1).map(() => 0), 3]);
});

test("a proposer reports the number of acceptors that answer if they are no quorum", () => {
  for (const [answering, reached] of [
    [[], 0],
    [[1], 1],
    // Node 4 has left. It still answers, and does not count.
    [[1, 4], 1],
    [[1, 2], undefined],
  ] as const) {
    const election = probing();
    for (const node of answering) {
      election.probed(node, { kind: "ProbeReply", round: election.round, promised: 5, leaderSilent: false });
    }
    while (!election.tick());
    expect(election.shortage).toEqual(reached === undefined ? undefined : { reachable: reached, needed: 2 });
  }
});

test("a proposer names the leader from which acceptors still get heartbeats", () => {
  const role = new Proposer(configurationOf(3), 1, () => 0);
  let probe = sentKind(tick(role), "Probe")[0];
  while (probe === undefined) probe = sentKind(tick(role), "Probe")[0];
  step(role, acceptor(2), {
    kind: "ProbeReply",
    round: probe.round,
    promised: 6,
    leaderSilent: false,
    chosenThrough: 0,
    memberships: unchanged,
  });
  expect(role.status().leader).toBe(3);
});

describe("a proposer whose acceptor is behind", () => {
  const configuration = configurationOf(3);
  const { windowSlots } = configuration.limits;

  /** Lets the next probe succeed with the answers of its own acceptor and of node 2. Returns whether it prepares. */
  function prepares(role: Proposer, own: number | undefined, other: number): boolean {
    let probe;
    while (probe === undefined) [probe] = sentKind(tick(role), "Probe");
    const { round } = probe;
    const reply = {
      kind: "ProbeReply",
      round,
      promised: noBallot,
      leaderSilent: true,
      memberships: unchanged,
    } as const;
    step(role, acceptor(own === undefined ? 3 : 1), { ...reply, chosenThrough: own ?? other });
    step(role, acceptor(2), { ...reply, chosenThrough: other });
    return role.status().state === "preparing";
  }

  const newProposer = () => new Proposer(configuration, 1, () => 0);

  test("prepares at once if it lacks only slots that may have been in flight", () => {
    expect(prepares(newProposer(), 100, 100 + windowSlots)).toBe(true);
    expect(prepares(newProposer(), 100_000, 100)).toBe(true);
  });

  test("gives the others a whole election time to lead", () => {
    const role = newProposer();
    expect(prepares(role, 100, 101 + windowSlots)).toBe(false);
    for (let ticks = 1; ticks < configuration.timing.electionTicks; ticks++)
      expect(sentKind(tick(role), "Probe")).toEqual([]);
  });

  test("leads if no other node does", () => {
    const role = newProposer();
    expect([prepares(role, 0, 5000), prepares(role, 0, 5000)]).toEqual([false, true]);
  });

  test("gives way again in the next election", () => {
    const role = newProposer();
    expect(prepares(role, 0, 5000)).toBe(false);
    step(role, proposer(2), heartbeat(2, 5000));
    expect(prepares(role, 0, 5000)).toBe(false);
  });

  test("gives way again after it has led", () => {
    const role = newProposer();
    expect([prepares(role, 0, 5000), prepares(role, 0, 5000)]).toEqual([false, true]);
    for (const node of [1, 2]) step(role, acceptor(node), promised(1, 1));
    expect(role.status().state).toBe("leading");
    step(role, acceptor(2), { kind: "Rejected", ballot: 1, promised: 2 });
    expect(prepares(role, 0, 5000)).toBe(false);
  });

  test("does not judge by the answers of an earlier election", () => {
    const role = newProposer();
    expect(prepares(role, 0, 5000)).toBe(false);
    step(role, proposer(2), heartbeat(2, 5000));
    expect(prepares(role, undefined, 9000)).toBe(true);
  });
});
