/** Reads under a lease: which acceptors grant it, for how long, and when the leader may rely on it. */
import { describe, expect, test } from "vitest";
import { flexible, majority, membershipOf } from "../../src/internal.ts";
import { Acceptor, configurationOf, Proposer, type Configuration } from "../../src/multi/index.ts";
import { Grant, Grants } from "../../src/multi/lease.ts";
import { PendingReads } from "../../src/multi/reads.ts";
import { elect } from "./leading.ts";
import { acceptor, client, flush, heartbeat, promised, proposer, sentKind, step, tick, value } from "./stage.ts";

const lease = { ticks: 100, drift: 0.1 };
const leased: Configuration = configurationOf(3, { lease });
const read = { kind: "Read", sequence: 1, learner: 2, query: value("?") } as const;

/** A clock that the test sets. */
function newClock(): { now: number; read: () => number } {
  const clock = { now: 1000, read: () => clock.now };
  return clock;
}

test.each([
  [{ ticks: 0, drift: 0 }, /lease.ticks: expected a number above 0, got 0/],
  [{ ticks: Infinity, drift: 0 }, /lease.ticks/],
  [{ ticks: NaN, drift: 0 }, /lease.ticks/],
  [{ ticks: 20, drift: 1 }, /lease.drift: expected a number from 0 to below 1, got 1/],
  [{ ticks: 20, drift: -0.1 }, /lease.drift/],
])("the lease %j is refused", (invalid, reason) => {
  const configuration = configurationOf(3, { lease: invalid });
  expect(() => new Acceptor(configuration, 1, () => 0)).toThrow(reason);
  expect(() => new Proposer(configuration, 1, () => 0, { clock: () => 0 })).toThrow(reason);
});

test("a role with leases needs a clock", () => {
  expect(() => new Acceptor(leased, 1)).toThrow(TypeError);
  expect(() => new Proposer(leased, 1, () => 0)).toThrow(TypeError);
});

describe("an acceptor", () => {
  /** An acceptor that started long ago, and now grants a lease to the leader of ballot 2. */
  function granted(): { role: Acceptor; clock: { now: number; read: () => number } } {
    const clock = newClock();
    const role = new Acceptor(leased, 1, clock.read);
    clock.now += lease.ticks;
    expect(sentKind(step(role, proposer(2), heartbeat(2, 0)), "HeartbeatAck")).toHaveLength(1);
    return { role, clock };
  }
  const prepare = (ballot: number) => ({ kind: "Prepare", ballot, from: 1 }) as const;

  test("does not answer a higher ballot before the lease has ended on its own clock", () => {
    const { role, clock } = granted();
    clock.now += lease.ticks - 0.001;
    const early = step(role, proposer(3), prepare(3));
    expect([early.send, early.persist, early.sendAfterPersist]).toEqual([[], [], []]);
    clock.now += 0.001;
    expect(sentKind(step(role, proposer(3), prepare(3)), "Promised")).toHaveLength(1);
  });

  test("supports no other election while a successor waits for the end of the lease", () => {
    const { role, clock } = granted();
    for (let ticks = 0; ticks < lease.ticks - 1; ticks++) tick(role);
    clock.now += lease.ticks - 1;
    step(role, proposer(3), prepare(3));
    clock.now += 1;
    const { sendAfterPersist } = step(role, proposer(1), { kind: "Probe", round: 1 });
    expect(sendAfterPersist).toMatchObject([{ message: { kind: "ProbeReply", leaderSilent: false } }]);
  });

  test("extends the lease with each heartbeat", () => {
    const { role, clock } = granted();
    clock.now += lease.ticks - 1;
    step(role, proposer(2), heartbeat(2, 0));
    clock.now += lease.ticks - 1;
    expect(step(role, proposer(3), prepare(3)).persist).toEqual([]);
  });

  test("promises the ballot of the lease, refuses lower ones, and accepts proposals of a leader that others elected", () => {
    const { role } = granted();
    expect(sentKind(step(role, proposer(2), prepare(2)), "Promised")).toHaveLength(1);
    expect(sentKind(step(role, proposer(1), prepare(1)), "Rejected")).toHaveLength(1);
    const accept = { kind: "Accept", ballot: 3, slot: 1, commitPoint: 0, value: value("a") } as const;
    expect(sentKind(step(role, proposer(3), accept), "Accepted")).not.toEqual([]);
  });

  test("that restarts promises nothing for the length of a lease, because it may have granted one", () => {
    const clock = newClock();
    const role = new Acceptor(leased, 1, clock.read);
    role.restore(prepare(2));
    clock.now += lease.ticks - 0.001;
    expect(step(role, proposer(3), prepare(3)).persist).toEqual([]);
    // This includes the ballot that it has promised, because it may have voted for that leader during another's lease.
    expect(step(role, proposer(2), prepare(2)).send).toEqual([]);
    clock.now += 0.001;
    expect(sentKind(step(role, proposer(3), prepare(3)), "Promised")).toHaveLength(1);
  });

  describe("keeps to a lease although others have elected the leader of a higher ballot", () => {
    const acceptOf3 = { kind: "Accept", ballot: 3, slot: 1, commitPoint: 0, value: value("a") } as const;
    const isPromised = (role: Acceptor) => sentKind(step(role, proposer(3), prepare(3)), "Promised").length > 0;

    test("even if it has answered a heartbeat of that leader", () => {
      const { role, clock } = granted();
      step(role, proposer(3), heartbeat(3, 0));
      expect(isPromised(role)).toBe(false);
      clock.now += lease.ticks - 0.001;
      expect(isPromised(role)).toBe(false);
      clock.now += 0.001;
      expect(isPromised(role)).toBe(true);
    });

    test("even if it has voted for a proposal of that leader", () => {
      const { role, clock } = granted();
      step(role, proposer(3), acceptOf3);
      clock.now += lease.ticks - 0.001;
      expect(isPromised(role)).toBe(false);
      clock.now += 0.001;
      expect(isPromised(role)).toBe(true);
    });

    test("even if it has voted for a proposal of that leader, and restarted", () => {
      const { clock } = granted();
      const role = new Acceptor(leased, 1, clock.read);
      role.restore(acceptOf3);
      expect(isPromised(role)).toBe(false);
    });

    test("even if it has restarted, and answered a heartbeat of that leader", () => {
      const { clock } = granted();
      const role = new Acceptor(leased, 1, clock.read);
      step(role, proposer(3), heartbeat(3, 0));
      expect(isPromised(role)).toBe(false);
    });
  });

  test("that starts answers the heartbeats of a leader at once", () => {
    const role = new Acceptor(leased, 1, newClock().read);
    expect(sentKind(step(role, proposer(2), heartbeat(2, 0)), "HeartbeatAck")).toHaveLength(1);
  });

  test("answers only the heartbeats of the leader with the lease until that has ended", () => {
    const { role, clock } = granted();
    const isAcknowledged = (ballot: number): boolean =>
      sentKind(step(role, proposer(ballot), heartbeat(ballot, 0)), "HeartbeatAck").length > 0;
    clock.now += lease.ticks - 1;
    expect([isAcknowledged(3), isAcknowledged(2)]).toEqual([false, true]);
    clock.now += lease.ticks;
    expect(isAcknowledged(3)).toBe(true);
  });

  test("does not report the leader as silent during a lease", () => {
    const { role, clock } = granted();
    for (let count = 0; count < 10 * leased.timing.electionTicks; count++) tick(role);
    const silent = () => sentKind(step(role, proposer(3), { kind: "Probe", round: 1 }), "ProbeReply")[0]?.leaderSilent;
    expect(silent()).toBe(false);
    clock.now += lease.ticks;
    expect(silent()).toBe(true);
  });
});

describe("a leader", () => {
  /** A leader that has sent heartbeat 1 at the time 1000, and heartbeat 2 at 1010. */
  function leading(configuration = leased): { role: Proposer; clock: { now: number } } {
    const clock = newClock();
    const role = new Proposer(configuration, 1, () => 0, { clock: clock.read });
    elect(role, configuration);
    for (const node of [1, 2]) step(role, acceptor(node), promised(1, 1));
    clock.now += 10;
    const later = Array.from({ length: configuration.timing.heartbeatTicks }, () => sentKind(tick(role), "Heartbeat"));
    expect(later.flat().at(0)?.round).toBe(2);
    return { role, clock };
  }
  const ack = (round: number) =>
    ({ kind: "HeartbeatAck", ballot: 1, round, chosenThrough: 0, missingThrough: 0 }) as const;
  const grant = (round: number) => ({ kind: "ClockReading", ballot: 1, round, shown: 0 }) as const;
  const answered = (role: Proposer): number => {
    step(role, client(1), read);
    return sentKind(flush(role), "ReadAt").length;
  };

  test("answers reads alone until the lease has ended, counted from the sending of the heartbeat", () => {
    const { role, clock } = leading();
    for (const node of [1, 3]) step(role, acceptor(node), grant(1));
    clock.now = 1000 + 90 - 0.001;
    expect(answered(role)).toBe(1);
    expect(role.status()).toMatchObject({ hasLease: true, leasedReads: 1 });
    clock.now = 1000 + 90;
    expect(answered(role)).toBe(0);
    expect(role.status()).toMatchObject({ hasLease: false, leasedReads: 1 });
  });

  test("needs leases from a phase 2 quorum", () => {
    const { role } = leading();
    step(role, acceptor(1), grant(1));
    step(role, acceptor(1), grant(2));
    // Acceptors without leases answer heartbeats, too, and grant nothing.
    for (const node of [2, 3]) step(role, acceptor(node), ack(2));
    expect(role.status()).toMatchObject({ hasLease: false });
  });

  test("ignores grants for another ballot, or for a heartbeat that it has not sent", () => {
    const { role } = leading();
    for (const node of [1, 2, 3]) step(role, acceptor(node), { ...grant(1), ballot: 4 });
    for (const node of [1, 2, 3]) step(role, acceptor(node), grant(99));
    step(role, client(1), read);
    expect(sentKind(flush(role), "ReadAt")).toEqual([]);
  });

  test("ignores leases of acceptors with a wrong clock, and confirms each read with a quorum if too few are left", () => {
    const { role, clock } = leading();
    const shows = (node: number, round: number, ticks: number) =>
      step(role, acceptor(node), { kind: "ClockReading", ballot: 1, round, shown: ticks * 1000 });
    for (const node of [1, 2, 3]) for (const round of [1, 2]) step(role, acceptor(node), ack(round));
    for (const node of [1, 2, 3]) shows(node, 1, 500);
    clock.now += 10;
    expect(shows(1, 2, 510).deliver).toEqual([]);
    expect(shows(2, 2, 530).deliver).toEqual([{ kind: "clock", node: 2 }]);
    expect(answered(role)).toBe(1);
    expect(role.status()).toMatchObject({ hasLease: true, clocksApart: "2" });
    expect(shows(3, 2, 530).deliver).toEqual([{ kind: "clock", node: 3 }]);
    expect(answered(role)).toBe(0);
    expect(role.status()).toMatchObject({ hasLease: false, clocksApart: "2,3" });
  });

  test("confirms each read with a quorum if there are no leases", () => {
    const { role } = leading(configurationOf(3));
    for (const node of [1, 2, 3]) for (const round of [1, 2]) step(role, acceptor(node), ack(round));
    expect(answered(role)).toBe(0);
    expect(role.status()).not.toHaveProperty("leasedReads");
  });
});

test("a leader needs leases from a quorum of each present membership, and must know these memberships", () => {
  const clock = newClock();
  const grants = new Grants({ lease, clock: clock.read });
  const memberships = [membershipOf([1, 2, 3], majority(3)), membershipOf([2, 3, 4], flexible(3, 2, 2))];
  const reads = new PendingReads(memberships, grants);
  const round = reads.nextRound();
  reads.add(client(1), read, 7);
  reads.answered(1, round - 1);
  grants.acknowledged(1, round);
  grants.acknowledged(2, round);
  expect(reads.leased()).toEqual([]);
  grants.acknowledged(4, round);
  reads.isHeld = true;
  expect(reads.leased()).toEqual([]);
  reads.isHeld = false;
  reads.confirmedBy(memberships, 8);
  expect(reads.leased()).toMatchObject([{ slot: 8 }]);
});

test("a lease ends for the leader before it ends for the acceptor if the clocks differ by no more than allowed", () => {
  // The leader's clock is slow and the acceptor's is fast, together by as much as allowed.
  for (const [slow, fast] of [
    [1, 1.1],
    [1 / 1.1, 1],
    [0.96, 1.055],
  ] as const) {
    for (const [delay, back] of [
      [0, 0],
      [0, 30],
      [20, 5],
    ] as const) {
      let now = 0;
      const granted = new Grant({ lease, clock: () => 500 + fast * now });
      const reckoned = new Grants({ lease, clock: () => 70 + slow * now });
      reckoned.sends(1);
      now += delay;
      granted.give(2);
      now += back;
      reckoned.acknowledged(1, 1);
      const broken: number[] = [];
      for (; reckoned.running.has(1); now += 0.01) if (!granted.forbids(3)) broken.push(now);
      expect(now).toBeGreaterThan(lease.ticks * (1 - lease.drift) - 1);
      expect(broken, `${slow} ${fast}`).toEqual([]);
    }
  }
});
