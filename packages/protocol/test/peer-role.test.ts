import { describe, expect, test } from "vitest";
import { PeerRole, startOf, type NodeView, type PeerState, type PeerStep, type Round } from "../src/internal.ts";

/** `a0` is the peer a with its first folder, and `a1` is a after a wipe. */
const identity = (token: string) => ({ name: token.slice(0, 1), token });
const list = (tokens: string) => tokens.split(" ").map(identity);
const founders = list("a0 b0 c0");
const view: NodeView = { membership: 0, members: [1, 2, 3], highest: 3, met: [1, 2, 3] };

const fresh = (token: string, more: Partial<PeerState> = {}): PeerState => ({
  ...{ ...identity(token), size: 3, listed: founders },
  ...more,
});
const member = (token: string, node: number, more: Partial<PeerState> = {}): PeerState =>
  fresh(token, { founders, node, view, ...more });
const proposing = (token: string, tokens = "a0 b0 c0"): PeerState => fresh(token, { proposal: list(tokens) });
const listing = (tokens: string, size = list(tokens).length) => ({ listed: list(tokens), size });
const both = (more: Partial<PeerState>) => [member("a0", 1, more), member("b0", 2, more)];

/** The round of a peer that has found itself, and has these answers from the others. */
function roundOf(own: PeerState, others: readonly PeerState[], more: Partial<Round> = {}): Round {
  return { own, answers: [own, ...others], silent: [], isLost: false, names: new Map(), nowMs: 0, ...more };
}

const newRole = (): PeerRole => new PeerRole({ mayFound: true });
const waits = (words: string) => ({ kind: "wait", reason: expect.stringContaining(words) });
const change = (add: number, remove: number): PeerStep => ({ kind: "change", add, remove });
const rest: PeerStep = { kind: "rest" };
const silent = { silent: ["an address"] };

function table(rows: Readonly<Record<string, readonly [Round, object]>>): void {
  test.each(Object.entries(rows))("%s", (_, [round, step]) => expect(newRole().step(round)).toEqual(step));
}

describe("a new peer among new peers", () => {
  const others = [proposing("a0"), proposing("b0")];
  table({
    "founds when all have proposed the same": [roundOf(proposing("c0"), others), { kind: "found", founders, node: 3 }],
    "proposes in one round, and founds only in a later one": [roundOf(fresh("c0"), others), waits("same list")],
    "waits for a peer that has not proposed": [
      roundOf(proposing("c0"), [proposing("a0"), fresh("b0")]),
      waits("b must still reach exactly a, b, c"),
    ],
    "waits for a peer that has proposed an earlier folder": [
      roundOf(proposing("c1", "a0 b0 c1"), others),
      waits("a, b must still reach"),
    ],
    "waits for a silent address": [roundOf(proposing("c0"), [proposing("a0")], silent), waits("no answer from")],
    "waits when the DNS lacks a peer": [
      roundOf(proposing("c0", "a0 c0"), [proposing("a0", "a0 c0")]),
      waits("2 peers, not to 3"),
    ],
    "waits when two have one name": [roundOf(fresh("c0"), [fresh("a0"), fresh("a1")]), waits("the name a")],
    "does not take another peer of its name for itself": [
      roundOf(fresh("c1"), [], { answers: [...others, proposing("c0")] }),
      waits("its own address"),
    ],
  });

  test("never founds if it may only join", () => {
    expect(new PeerRole({ mayFound: false }).step(roundOf(proposing("c0"), others))).toEqual(waits("may only join"));
  });
});

describe("a founder that the others have not waited for", () => {
  const unmet = { view: { ...view, met: [] } };
  const found = { kind: "found", founders, node: 3 };
  table({
    "founds after a restart if nobody has met its node": [
      roundOf(fresh("c0"), [member("a0", 1, unmet), fresh("b0")]),
      found,
    ],
    "does not found if a joining peer has met its node": [
      roundOf(fresh("c0"), [member("a0", 1, unmet), fresh("b0"), member("d0", 4, { view: { ...view, met: [3] } })]),
      waits("only 1 of its 3"),
    ],
    "does not found if another founder has lost its first node": [
      roundOf(fresh("c0"), [member("a0", 4, unmet), fresh("b0")]),
      waits("only 0 of its 3"),
    ],
    "does not found again if it was the only founder": [
      roundOf(fresh("c0"), [member("d0", 2, { founders: list("c0"), view: { ...unmet.view, members: [1] } })]),
      { kind: "wait", reason: expect.any(String) },
    ],
    "takes a new number if one has met its node": [
      roundOf(fresh("c0"), [member("a0", 1, unmet), member("b0", 2)]),
      { kind: "claim", founders, view: expect.objectContaining({ highest: 3 }) },
    ],
    "waits for a founder that may have met its node": [
      roundOf(fresh("c0"), [member("a0", 1, unmet)], silent),
      waits("only 1 of its 3"),
    ],
  });

  test("does not found again if all folders are from one image, and a survivor has met its node", () => {
    const image = founders.map(({ name }) => ({ name, token: "image" }));
    const cloned = { token: "image", listed: image };
    const round = roundOf(fresh("a", cloned), [fresh("b", cloned), member("c", 3, { ...cloned, founders: image })]);
    expect(newRole().step(round)).toEqual(waits("only 1 of its 3 members run"));
  });

  test("founds what this process has proposed", () => {
    const role = newRole();
    role.step(roundOf(fresh("c0"), [fresh("a0"), fresh("b0")]));
    expect(role.step(roundOf(fresh("c0"), [member("a0", 1)], silent))).toEqual(found);
  });
});

describe("a peer without a node beside a cluster", () => {
  const claim = { kind: "claim", founders, view };
  table({
    "claims a number after a wipe": [roundOf(fresh("c1"), both(listing("a0 b0 c1"))), claim],
    "claims a number when its node is lost": [
      roundOf(member("c0", 3, { view: undefined }), both({}), { isLost: true }),
      claim,
    ],
    "claims a number in the cluster that lists it, although it reaches another one first": [
      roundOf(fresh("c1"), [
        member("x0", 1, { founders: list("x0"), view: { ...view, members: [1] }, ...listing("x0") }),
        ...both(listing("a0 b0 c1")),
      ]),
      claim,
    ],
    "waits while the members list another peer of its name": [roundOf(fresh("c1"), both({})), waits("most members")],
    "waits beside one running survivor": [
      roundOf(fresh("c1"), [member("a0", 1), fresh("b1")]),
      waits("only 1 of its 3"),
    ],
    "does not advise a recovery if its list lacks most members of a cluster that works": [
      roundOf(fresh("d0"), [member("a0", 1, { view: { ...view, lacksLeader: false } })]),
      waits("the cluster works, but only 1 of its 3 members are in the list"),
    ],
    "waits beside a survivor whose node does not run": [
      roundOf(fresh("c1"), [member("a0", 1, { view: undefined }), fresh("b1")]),
      waits("none of its members runs"),
    ],
    "waits beside data without a record": [
      roundOf(fresh("c1"), [fresh("a1", { hasOldData: true }), fresh("b1")]),
      waits("a has data"),
    ],
    "does not advise a recovery from data that a recovery has replaced": [
      roundOf(fresh("c1", { hasOldData: true, isSetAside: true }), [fresh("b1")]),
      waits("it reaches no member of the new one"),
    ],
    "does not name replaced data as a survivor": [
      roundOf(fresh("c1"), [member("a0", 1), fresh("b1", { hasOldData: true, isSetAside: true })]),
      waits("of which a has data"),
    ],
    "advises to stop every survivor before a recovery, and to use all their folders": [
      roundOf(fresh("c1"), both({ view: { ...view, members: [1, 2, 3, 4, 5] } })),
      waits(
        "stop a and b, and run `synod recover --data FOLDER --from FOLDER --from COPY` on a, with a copy of the folder of b",
      ),
    ],
    "counts two copies of a folder as one member": [
      roundOf(fresh("c1"), [member("a0", 1), member("b0", 1)]),
      waits("only 1 of its 3"),
    ],
  });
});

describe("a node that is no member yet", () => {
  const stays = waits("has its 3 members");
  table({
    "replaces its former self": [roundOf(member("c1", 4), both(listing("a0 b0 c1"))), change(4, 3)],
    "is added if it wants more members": [
      roundOf(member("d0", 4, { size: 4 }), both(listing("a0 b0 d0", 4)), silent),
      change(4, 0),
    ],
    "waits if the members no longer list it": [
      roundOf(member("d0", 4, { size: 4 }), both({}), silent),
      waits("most members have it"),
    ],
    "keeps a member that runs under another name": [
      roundOf(member("d0", 4), [member("a0", 1, listing("a0 d0 x0")), member("x0", 2, listing("a0 d0 x0"))]),
      change(4, 3),
    ],
    "replaces a member that most do not list": [roundOf(member("d0", 4), both(listing("a0 b0 d0"))), change(4, 3)],
    "keeps a member that only its own list lacks": [roundOf(member("d0", 4), both(listing("a0 b0 c0 d0"))), stays],
    "keeps a member that the others do not reach": [roundOf(member("d0", 4), both(listing("a0 b0 d0", 4))), stays],
    "keeps a member whose address leads most others to a copy of a folder": [
      roundOf(member("d0", 4), both(listing("a0 a0 b0 d0"))),
      stays,
    ],
    "keeps a member that it does not reach": [roundOf(member("d0", 4), both(listing("a0 b0 d0")), silent), stays],
  });

  test("retires some time after a higher number has become a member", () => {
    const role = newRole();
    const others = both({ view: { ...view, membership: 1, members: [1, 2, 5], highest: 5 } });
    const steps = [0, 4999, 5000].map((nowMs) => role.step(roundOf(member("c1", 4), others, { nowMs })).kind);
    expect(steps).toEqual(["wait", "wait", "retire"]);
  });
});

describe("a member", () => {
  const two = listing("a0 b0");
  const unreached = listing("a0 b0", 3);
  const cloned = listing("a0 a0 b0");
  const a = member("a0", 1, two);
  const b = member("b0", 2, two);
  table({
    "removes a member that no remaining one lists": [roundOf(a, [b]), change(0, 3)],
    "leaves that to the first of them": [roundOf(b, [a]), rest],
    "does not remove itself when its name leads to another machine": [
      roundOf(a, [], { answers: [fresh("a1", two), b] }),
      rest,
    ],
    "keeps a member that another one lists": [roundOf(a, [member("b0", 2)]), rest],
    "keeps a member that another one does not reach": [roundOf(a, [member("b0", 2, unreached)]), rest],
    "keeps a member whose address is silent": [roundOf(a, [b], silent), rest],
    "keeps a member whose address leads to a copy of another one's folder": [
      roundOf(member("a0", 1, cloned), [member("b0", 2, cloned), member("a0", 1, cloned)]),
      rest,
    ],
    "keeps a member that the DNS lacks": [roundOf(member("a0", 1, unreached), [member("b0", 2, unreached)]), rest],
  });
});

describe("after a restart of all nodes, whose views begin with the founders", () => {
  const restarted = { view: { ...view, lacksLeader: true } };
  const announced = [[1], [2], [4, 5]].map((nodes) => ({ nodes, needsPromotion: false }));
  const stepOf = (own: PeerState, others: readonly PeerState[]) =>
    new PeerRole({ mayFound: true, isAnnounced: true }).step(roundOf(own, others, { announced }));
  const later = (...members: number[]) => ({
    view: { ...view, membership: 2, members, highest: Math.max(...members) },
  });

  test("a joining node waits for the present members, among which its former self may be", () => {
    expect(stepOf(member("c2", 5, restarted), both(restarted))).toEqual(waits("does not answer"));
    expect(stepOf(member("c2", 5, restarted), both(later(1, 2, 4)))).toEqual(change(5, 4));
    const grown = roundOf(member("d1", 5, { ...restarted, size: 4 }), both(restarted), { names: new Map([[4, "d"]]) });
    expect(newRole().step(grown)).toEqual(waits("does not answer"));
  });

  test("a peer that lists only itself removes no member before it knows a leader, because it may be none itself", () => {
    const alone = (more: Partial<PeerState>) => {
      const own = member("a0", 1, { ...listing("a0"), ...more });
      return newRole().step(roundOf(own, []));
    };
    expect([alone({}), alone(restarted)]).toEqual([change(0, 3), waits("does not answer")]);
  });

  test("an announced member keeps one vote, that of its newest node which is a member", () => {
    expect(stepOf(member("a0", 1, later(1, 2, 4, 5)), [])).toEqual(change(0, 4));
    expect(stepOf(member("a0", 1, later(1, 2, 4)), [])).toEqual(rest);
    expect(stepOf(member("a0", 1, later(1, 2, 5)), [])).toEqual(rest);
  });
});

test("a node may start unless its own cluster has removed it, and has a leader", () => {
  const later = { membership: 1, members: [2, 3, 4], highest: 4, met: [], lacksLeader: false };
  const mayStart = (node: number, more: Partial<PeerState> = {}) =>
    startOf({ founders, node, met: [], isAlone: false }, [member("b0", 2, { view: later, ...more })], 3).kind ===
    "start";
  expect([1, 3, 5].map((node) => mayStart(node))).toEqual([false, true, true]);
  expect(mayStart(1, { view: { ...later, lacksLeader: true } })).toBe(true);
  expect(mayStart(1, { founders: list("x0") })).toBe(true);
});

describe("a node that is the only member by its folder, and lists three peers", () => {
  const kept = { founders: list("a0"), node: 1, met: [], isAlone: true };
  const grown = (token: string, node: number, met: number[]) =>
    member(token, node, { founders: kept.founders, view: { ...view, members: [1], met, lacksLeader: true } });
  const start = { kind: "start" };
  const mayBeOld = waits("may be an old copy");

  test.each<[string, readonly PeerState[], object]>([
    ["waits while no other peer answers", [], mayBeOld],
    ["starts beside an empty peer, so that the cluster can grow", [fresh("b0")], start],
    ["starts beside peers that have just begun to join", [grown("b0", 2, [3]), grown("c0", 3, [2])], start],
    [
      "is lost if a node has met it that it does not know",
      [grown("b0", 2, [1, 3])],
      expect.objectContaining({ kind: "lose" }),
    ],
    ["waits beside a node that knows later members", [grown("b0", 5, [4, 6])], mayBeOld],
    ["does not take a wiped peer's word against that node's", [grown("b0", 5, [4, 6]), fresh("c1")], mayBeOld],
    [
      "waits for a peer whose node is still starting",
      [{ ...grown("b0", 2, []), view: undefined }, fresh("c1")],
      mayBeOld,
    ],
    ["waits beside data without a record", [fresh("b1", { hasOldData: true })], mayBeOld],
    ["waits beside another cluster", [member("b0", 2), fresh("c1")], waits("another cluster has its data on b")],
  ])("%s", (_, others, expected) => expect(startOf(kept, others, 3)).toEqual(expected));

  test("starts at once if it lists only itself, or beside a node that it knows", () => {
    expect(startOf(kept, [], 1)).toEqual(start);
    expect(startOf({ ...kept, met: [2] }, [grown("b0", 2, [1])], 3)).toEqual(start);
  });
});
