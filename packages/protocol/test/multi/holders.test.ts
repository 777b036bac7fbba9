/**
 * Chosen values must not be lost when a member leaves. So a change waits until enough remaining members have all
 * values.
 */
import { expect, test } from "vitest";
import { changeRefusals, isMembershipValue, majority, membershipOf } from "../../src/internal.ts";
import * as cheap from "../../src/cheap/internal.ts";
import type { Proposer } from "../../src/multi/index.ts";
import { Changing } from "../../src/multi/changing.ts";
import { acknowledge, admin, leader, reconfigure, replacing, vote } from "./reconfiguring.ts";
import { acceptor, client, flush, learner, promised, sent } from "./stage.ts";
import { sentKind, step, tick, value, type Did } from "./stage.ts";

/** Later than any heartbeat so far. */
const now = 1000;

/** A leader that has chosen two slots. */
function leaderOfSlots(): Proposer {
  const role = leader();
  for (const slot of [1, 2]) {
    step(role, client(1), { kind: "Request", sequence: slot, command: value("a") });
    flush(role);
    vote(role, slot, [1, 3]);
  }
  return role;
}

const proposesChange = (role: Proposer): boolean =>
  sentKind(flush(role), "Accept").some((accept) => isMembershipValue(accept.value));

test.each([
  ["has dropped what its learner lacks", 2, 1],
  ["does not know all chosen slots", 1, 0],
])("a change that removes a member is refused if each other member %s", (_, slot, missingThrough) => {
  const role = leaderOfSlots();
  reconfigure(role, 0, 3);
  const refusals: string[] = [];
  while (refusals.length === 0) {
    for (const node of [1, 2]) acknowledge(role, node, slot, now, missingThrough);
    // The leaving node has all values, and takes them with it.
    acknowledge(role, 3, 2, now);
    expect(proposesChange(role)).toBe(false);
    refusals.push(...sentKind(tick(role), "ChangeRefused").map(({ reason }) => changeRefusals[reason] ?? ""));
  }
  expect(refusals).toEqual(["too few of the new members have the whole state yet"]);
  reconfigure(role, 0, 3, 2);
  acknowledge(role, 1, slot, now, missingThrough);
  acknowledge(role, 2, 2, now);
  expect(proposesChange(role)).toBe(true);
});

test("two of three new members must have all values, because one may be lost", () => {
  const role = leaderOfSlots();
  step(role, admin, { kind: "Reconfigure", sequence: 1, add: 4, remove: 3 });
  acknowledge(role, 4, 2);
  flush(role);
  for (const node of [1, 2, 4]) acknowledge(role, node, 2, now, node === 2 ? 0 : 1);
  expect(proposesChange(role)).toBe(false);
  acknowledge(role, 4, 2, now);
  // Node 2 had all values a moment ago.
  acknowledge(role, 2, 2, now, 1);
  expect(proposesChange(role)).toBe(false);
  acknowledge(role, 1, 2, now);
  expect(proposesChange(role)).toBe(true);
});

test("a removed member is needed until a quorum of the new members has all earlier values", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  const promise = (node: number, missingThrough: number): Did =>
    step(role, acceptor(node), { ...promised(1, 4, [], 3), missingThrough });
  promise(1, 2);
  expect(sentKind(promise(2, 0), "Reconfigured")).toEqual([]);
  // The learner of node 1 is asked for a snapshot. Once its node has all values, it is asked for another promise.
  expect(sent(acknowledge(role, 1, 3, now, 2))).toEqual([{ to: learner(1), message: { kind: "CatchUp", from: 2 } }]);
  expect(sent(acknowledge(role, 1, 3, now))).toMatchObject([{ to: acceptor(1), message: { kind: "Prepare" } }]);
  expect(sentKind(promise(1, 0), "Reconfigured")).toMatchObject([{ number: 1, from: 4 }]);
  // The change is complete.
  expect(sent(acknowledge(role, 1, 3, now, 2))).toEqual([]);
});

test("an auxiliary stores no values, so it does not count as a member that has them", () => {
  const members = membershipOf([1, 2, 3, 4], majority(4), { auxiliaries: [4] });
  const next = cheap.withoutMain(members, 3) ?? expect.unreachable();
  const changing = new Changing({ add: 0, remove: 3 }, next);
  changing.beginCheck(1, 2);
  const answer = { kind: "HeartbeatAck", ballot: 1, round: 1, chosenThrough: 2, missingThrough: 0 } as const;
  changing.hears(2, { ...answer, missingThrough: 1 });
  for (const node of [1, 4]) changing.hears(node, answer);
  expect(changing.readyAt(2, 1)).toBeUndefined();
  changing.hears(2, answer);
  expect(changing.readyAt(2, 1)?.mains).toEqual([1, 2]);
});
