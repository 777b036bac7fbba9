/** A leader whose members change. Each test checks one of its rules. */
import { expect, test } from "vitest";
import { changed, changeRefusals, encodeMembership, flexible, isMembershipValue, limits } from "../../src/internal.ts";
import { membershipOf, Memberships, unchanged } from "../../src/internal.ts";
import { Acceptor, configurationOf, Proposer, type Message } from "../../src/multi/index.ts";
import { electedProposer } from "./leading.ts";
import { acknowledge, admin, answerRoll, configuration, leader, reconfigure } from "./reconfiguring.ts";
import { replacing, to, vote, windowSlots } from "./reconfiguring.ts";
import { accept, acceptor, client, flush, heartbeat, learner, promised, proposer, sentKind, step } from "./stage.ts";
import { tick, turn, value, type Did } from "./stage.ts";

test("a joining node gets heartbeats and must answer before the change is proposed", () => {
  const role = leader();
  expect(sentKind(reconfigure(role, 4, 0), "Accept")).toEqual([]);
  const beats: number[] = [];
  while (beats.length === 0) beats.push(...to(tick(role), "Heartbeat"));
  expect(beats).toEqual(expect.arrayContaining([acceptor(4), learner(4), proposer(4)]));
  acknowledge(role, 4);
  const accepts = sentKind(answerRoll(role, [1, 2, 4]), "Accept").filter(({ slot }) => slot === 1);
  expect(accepts).toHaveLength(3);
  expect(accepts.every((each) => isMembershipValue(each.value))).toBe(true);
});

test("a node that is removed while it catches up does not become a member", () => {
  const role = leader();
  reconfigure(role, 4, 0);
  const told = reconfigure(role, 0, 4, 2);
  expect(sentKind(told, "ChangeRefused").map(({ sequence, reason }) => [sequence, changeRefusals[reason]])).toEqual([
    [1, "the node was removed while it joined"],
  ]);
  acknowledge(role, 1, 0, 2);
  expect(sentKind(acknowledge(role, 2, 0, 2), "Reconfigured")).toMatchObject([{ sequence: 2 }]);
  acknowledge(role, 4);
  flush(role);
  for (const node of [1, 2, 4]) acknowledge(role, node, 0, 1000);
  expect(sentKind(flush(role), "Accept")).toEqual([]);
});

test("the removal of a node must wait if its joining is proposed", () => {
  const told = reconfigure(replacing(), 0, 4, 2);
  expect(sentKind(told, "Reconfigured")).toEqual([]);
  expect(sentKind(told, "ChangeRefused").map(({ reason }) => changeRefusals[reason])).toEqual([
    "another change is under way",
  ]);
});

test("the removal of a node must wait if an earlier leader has proposed its joining", () => {
  const accepted = sentKind(turnOfAccepts(replacing()), "Accept").slice(0, 1);
  const { role } = electedProposer(configuration, 2);
  for (const node of [1, 2]) step(role, acceptor(node), { ...promised(2, 1), accepted });
  // The first request comes before this leader proposes the joining again, and the second one after that.
  const told = [1, 2].map((sequence) => reconfigure(role, 0, 4, sequence));
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2], 2);
  flush(role);
  expect(role.status().members).toBe("1,2,4");
  for (const did of told) {
    expect(sentKind(did, "Reconfigured")).toEqual([]);
    expect(sentKind(did, "ChangeRefused").map(({ reason }) => changeRefusals[reason])).toEqual([
      "another change is under way",
    ]);
  }
});

test("a change is refused if the joining node never answers, or never catches up", () => {
  const role = leader();
  for (let slot = 1; slot <= 9; slot++) {
    step(role, client(1), { kind: "Request", sequence: slot, command: value("a") });
    flush(role);
    vote(role, slot, [1, 2]);
  }
  for (const answers of [false, true]) {
    reconfigure(role, 4, 0, answers ? 2 : 1);
    const refusals: number[] = [];
    for (let ticks = 0; refusals.length === 0; ticks++) {
      if (ticks % 5 === 0)
        for (const node of answers ? [1, 2, 3, 4] : [1, 2, 3]) acknowledge(role, node, node === 4 ? 5 : 9);
      refusals.push(...sentKind(tick(role), "ChangeRefused").map(({ reason }) => reason));
      expect(sentKind(flush(role), "Accept")).toEqual([]);
    }
    const reason = answers ? "the new node has not caught up in time" : "the new node has not answered";
    expect(refusals.map((each) => changeRefusals[each])).toEqual([reason]);
  }
});

test("a change is refused if too few of the new members answer now, even if they have answered before", () => {
  const role = leader();
  for (const node of [1, 2, 3]) acknowledge(role, node);
  step(role, admin, { kind: "Reconfigure", sequence: 1, add: 0, remove: 2 });
  expect(sentKind(answerRoll(role, [1, 2]), "Accept")).toEqual([]);
  const refusals: Message[] = [];
  let ticks = 0;
  for (; refusals.length === 0; ticks++) {
    if (ticks % 5 === 0) for (const node of [1, 2]) acknowledge(role, node, 0, 1000);
    // An answer to an earlier heartbeat does not show that the node is still up.
    acknowledge(role, 3, 0, 1);
    refusals.push(...sentKind(tick(role), "ChangeRefused"));
  }
  expect(ticks).toBe(5 * configuration.timing.electionTicks + 1);
  expect(refusals).toMatchObject([{ reachable: 1, needed: 2 }]);
  const [refused] = refusals;
  expect(refused?.kind === "ChangeRefused" && changeRefusals[refused.reason]).toBe("too few of the new members answer");
  step(role, admin, { kind: "Reconfigure", sequence: 2, add: 0, remove: 3 });
  expect(sentKind(answerRoll(role, [1]), "Accept")).toEqual([]);
  acknowledge(role, 2, 0, 1000);
  expect(sentKind(flush(role), "Accept").some((each) => isMembershipValue(each.value))).toBe(true);
});

test("old members choose the slots before a change, filled with no-ops; new members first promise the slots after it", () => {
  const role = replacing();
  expect(role.status()).toMatchObject({ slotsInFlight: 3 });
  vote(role, 1, [1, 2]);
  const chosen = flush(role);
  // Slot 4 is the first that the new members choose. The leader proposes nothing for it before a quorum has promised.
  expect(to(chosen, "Prepare")).toEqual([acceptor(1), acceptor(2), acceptor(4)]);
  expect(sentKind(chosen, "Prepare").every(({ ballot, from }) => ballot === 1 && from === 4)).toBe(true);
  vote(role, 2, [1, 3]);
  vote(role, 3, [2, 3]);
  step(role, client(1), { kind: "Request", sequence: 5, command: value("x") });
  const inForce = flush(role);
  expect(role.status().members).toBe("1,2,4");
  expect(sentKind(inForce, "Accept")).toEqual([]);
  step(role, acceptor(1), promised(1, 4));
  expect(sentKind(flush(role), "Accept")).toEqual([]);
  step(role, acceptor(4), promised(1, 4));
  expect(to(flush(role), "Accept")).toEqual([acceptor(1), acceptor(2), acceptor(4)]);
  // The vote of node 3, which has left, does not count.
  vote(role, 4, [1, 3]);
  expect(role.status().commitPoint).toBe(3);
  vote(role, 4, [4]);
  expect(role.status().commitPoint).toBe(4);
});

test("the leader proposes to the new members the values that they accepted under an earlier leader", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  step(role, acceptor(1), promised(1, 4));
  step(role, acceptor(4), promised(1, 4, [[5, 0.5, "earlier"]]));
  const accepts = sentKind(flush(role), "Accept");
  expect(accepts.map(({ slot, value: bytes }) => [slot, String.fromCharCode(...bytes)])).toEqual(
    [4, 4, 4, 5, 5, 5].map((slot) => [slot, slot === 4 ? "" : "earlier"]),
  );
});

test("a leader stands down when the new members know more chosen slots than it does", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  step(role, acceptor(4), promised(1, 4, [], 4));
  tick(role);
  expect(role.status().state).toBe("following");
});

test("a repeated request for a change is answered, too, and another change is refused meanwhile", () => {
  const role = replacing();
  expect(sentKind(reconfigure(role, 5, 0, 2), "ChangeRefused").map(({ reason }) => changeRefusals[reason])).toEqual([
    "another change is under way",
  ]);
  reconfigure(role, 4, 3, 3);
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  expect(sentKind(flush(role), "Reconfigured")).toEqual([]);
  for (const sequence of [4, 4]) expect(sentKind(reconfigure(role, 4, 3, sequence), "Reconfigured")).toEqual([]);
  step(role, acceptor(1), promised(1, 4, [], 3));
  const told = step(role, acceptor(2), promised(1, 4, [], 3));
  expect(sentKind(told, "Reconfigured").map(({ sequence }) => sequence)).toEqual([1, 3]);
  reconfigure(role, 4, 3, 5);
  acknowledge(role, 1, 3, 1000);
  const confirmed = sentKind(acknowledge(role, 2, 3, 1000), "Reconfigured");
  expect(confirmed).toMatchObject([4, 5].map((sequence) => ({ sequence, from: 4 })));
});

test("a change is answered when a quorum of the new members durably knows that all earlier slots are chosen", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  for (const node of [1, 4]) step(role, acceptor(node), promised(1, 4));
  flush(role);
  const answers = (node: number, chosenThrough: number): Did =>
    step(role, acceptor(node), { kind: "HeartbeatAck", ballot: 1, round: 1, chosenThrough, missingThrough: 0 });
  // An acceptor that knows all earlier slots is asked for another promise, which makes this knowledge durable.
  expect(to(answers(1, 2), "Prepare")).toEqual([]);
  expect(to(answers(3, 3), "Prepare")).toEqual([]);
  expect(to(answers(1, 3), "Prepare")).toEqual([acceptor(1)]);
  expect(to(answers(4, 3), "Prepare")).toEqual([acceptor(4)]);
  const receivers = (): readonly number[] => {
    const beats: number[] = [];
    while (beats.length === 0) beats.push(...to(tick(role), "Heartbeat"));
    return beats;
  };
  expect(receivers()).toContain(acceptor(3));
  expect(sentKind(step(role, acceptor(4), promised(1, 4, [], 3)), "Reconfigured")).toEqual([]);
  expect(to(answers(4, 3), "Prepare")).toEqual([]);
  const settled = step(role, acceptor(1), promised(1, 5, [], 4));
  expect(sentKind(settled, "Reconfigured")).toEqual([{ kind: "Reconfigured", sequence: 1, number: 1, from: 4 }]);
  expect(receivers()).not.toContain(acceptor(3));
  expect(to(answers(2, 3), "Prepare")).toEqual([]);
});

test("a leader that was removed continues until the members can elect another leader", () => {
  const role = leader();
  step(role, admin, { kind: "Reconfigure", sequence: 1, add: 0, remove: 1 });
  answerRoll(role, [2, 3]);
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  for (const node of [2, 3]) step(role, acceptor(node), promised(1, 4));
  tick(role);
  expect(role.status()).toMatchObject({ state: "leading", members: "2,3" });
  for (const node of [2, 3]) step(role, acceptor(node), promised(1, 4, [], 3));
  tick(role);
  expect(role.status().state).toBe("following");
});

test("a restarted proposer sends Prepare to the present members once all slots of the former ones are known", () => {
  const quorums = flexible(3, 3, 3);
  const moved = configurationOf(3, { identities: 9, quorums });
  const next = changed(membershipOf([1, 2, 3], quorums), { add: 4, remove: 1 }, 9);
  if (typeof next === "string") throw new Error(next);
  const { bytes } = Memberships.first(membershipOf([1, 2, 3], quorums), 1).chosen(4, encodeMembership(next));
  for (const chosenThrough of [3, 4]) {
    const role = new Proposer(moved, 2, () => 0);
    let round = 0;
    while (round === 0) round = sentKind(tick(role), "Probe")[0]?.round ?? 0;
    const reply = {
      kind: "ProbeReply",
      round,
      promised: 0,
      leaderSilent: true,
      chosenThrough,
      memberships: bytes,
    } as const;
    const asked = [2, 3, 4].flatMap((node) => to(step(role, acceptor(node), reply), "Prepare"));
    // Slot 4 is the last one that the first members choose. Node 1, which was removed, does not answer.
    expect(asked).toEqual(chosenThrough === 4 ? [4, 2, 3].map(acceptor) : []);
  }
});

test("a client's request that looks like a membership is refused", () => {
  const role = leader();
  const forged = Uint8Array.from([0xff, 0xff, 0xff, 0xff, 1]);
  const did = step(role, client(1), { kind: "Request", sequence: 1, command: forged });
  expect(sentKind(did, "Overloaded")).toHaveLength(1);
  expect(sentKind(flush(role), "Accept")).toEqual([]);
});

test("an acceptor reports the membership after the last slot that it knows to be chosen, also when that was trimmed", () => {
  const role = replacing();
  const all = sentKind(turnOfAccepts(role), "Accept");
  const [change] = all.filter(({ slot }) => slot === 1);
  if (change === undefined) throw new Error("expected the change to be proposed");
  const own = new Acceptor(configuration, 2);
  const told = (): Uint8Array => {
    const [reply] = sentKind(step(own, proposer(1), { kind: "Probe", round: 1 }), "ProbeReply");
    return reply?.memberships ?? unchanged;
  };
  step(own, proposer(1), change);
  expect(told()).toEqual(unchanged);
  step(own, proposer(1), heartbeat(1, 1));
  const known = told();
  expect(known.length).toBeGreaterThan(0);
  step(own, proposer(1), accept(1, 2, "a", 1));
  const trim = step(own, learner(2), { kind: "Trim", slot: 1, memberships: known });
  expect(told()).toEqual(known);
  const again = new Acceptor(configuration, 2);
  for (const entry of [...trim.persist, ...own.checkpoint()]) again.restore(entry);
  const [reply] = sentKind(step(again, proposer(1), { kind: "Probe", round: 1 }), "ProbeReply");
  expect(reply?.memberships).toEqual(known);
});

test("an acceptor also asks a leaving member for missing values, as long as that member chose their slots", () => {
  const alone = configurationOf(1, { identities: 9, alphaSlots: windowSlots, limits: { ...limits, windowSlots } });
  const next = changed(membershipOf([1], flexible(1, 1, 1)), { add: 2, remove: 1 }, 9);
  if (typeof next === "string") throw new Error(next);
  const role = new Acceptor(alone, 2);
  /** The receivers of its questions in some ticks. */
  const asked = (commitPoint: number): readonly number[] => {
    step(role, proposer(1), heartbeat(1, commitPoint));
    const did = turn((out) => {
      for (let ticks = 0; ticks < 3 * alone.timing.retryTicks; ticks++) role.tick(out);
    });
    return [...new Set(to(did, "CatchUp"))];
  };
  step(role, proposer(1), { kind: "Accept", ballot: 1, slot: 1, commitPoint: 0, value: encodeMembership(next) });
  // The change governs from slot 4 on.
  expect(asked(3)).toContain(acceptor(1));
  step(role, acceptor(1), {
    kind: "Chosen",
    from: 2,
    values: [{ value: value("a") }, { value: value("b") }],
    trimmedThrough: 0,
  });
  expect(asked(4)).not.toContain(acceptor(1));
});

test("an acceptor also asks the members that the leader names, because all members in its own log may have left", () => {
  const first = membershipOf([1, 2, 3], flexible(3, 2, 2));
  const next = changed(first, { add: 4, remove: 3 }, 9);
  if (typeof next === "string") throw new Error(next);
  const { bytes } = Memberships.first(first, windowSlots).chosen(1, encodeMembership(next));
  const role = new Acceptor(configuration, 1);
  step(role, proposer(4), { kind: "Heartbeat", ballot: 4, commitPoint: 2, round: 1, memberships: bytes });
  const did = turn((out) => {
    for (let ticks = 0; ticks < 3 * configuration.timing.retryTicks; ticks++) role.tick(out);
  });
  expect(to(did, "CatchUp").filter((each) => each !== learner(1))).toEqual([2, 3, 4].map(acceptor));
});

/** The turn in which a leader repeats its Accepts. */
function turnOfAccepts(role: Proposer): Did {
  return turn((out) => {
    for (let ticks = 0; ticks < configuration.timing.retryTicks; ticks++) role.tick(out);
  });
}
