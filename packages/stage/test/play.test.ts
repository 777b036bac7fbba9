/**
 * Tests scenarios with changes of a user: the same changes give the same run.
 */
import { describe, expect, test } from "vitest";
import { chapters, film, quorumsAt, readLink, scenarios, verdictAt, writeLink, type Film } from "../src/index.ts";
import { LinkError, sentenceOf, tell, type Move } from "../src/internal.ts";

const play = (link: string): Film => film(readLink(link).play);

/** A scenario with `moves` at certain times after its beginning. */
const playWith = (link: string, at: number, moves: readonly Omit<Extract<Move, { who: string }>, "at">[]): Film => {
  const { prologue } = play(link);
  return film({ ...readLink(link).play, more: 120, moves: moves.map((move) => ({ at: prologue + at, ...move })) });
};

const first = new Map(scenarios.toReversed().map((scenario) => [scenario.protocol, scenario]));

test.each([...first.values()])("$protocol: the film has the messages of the trace, with sentences", (scenario) => {
  const { messages, notes, outcome, moments, breach } = play(`${scenario.protocol}/${scenario.name}`);
  expect({ messages, notes, outcome, breach }).toEqual({ ...scenario.run(), protocol: undefined, scenario: undefined });
  expect(messages.filter(({ kind }) => sentenceOf({ kind }, scenario.protocol) === undefined)).toEqual([]);
  expect(moments.length).toBeGreaterThan(messages.at(-1)?.at ?? 0);
});

describe("a user", () => {
  test("crashes the leader, and another one is elected; the link gives the same run", () => {
    const crashed = playWith("multi/steady-state", 3, [{ act: "crash", who: "node 1" }]);
    const leaders = [2, 3].filter(
      (node) => crashed.moments.at(-1)?.get(`proposer ${node}`)?.status.state === "leading",
    );
    expect(leaders).toHaveLength(1);
    expect(crashed.breach).toBeUndefined();
    expect(play(`http://127.0.0.1:1/#${writeLink({ play: crashed.play, at: 3 })}`).hash).toBe(crashed.hash);
  });

  test("holds back a message, and delivers it later", () => {
    const { messages } = play("basic/no-failure");
    const index = messages.findIndex(({ kind, to }) => kind === "Accept" && to === "acceptor 3");
    const held = play(`basic/no-failure/4-hold-${index}`);
    expect(held.messages[index]).toMatchObject({ lost: "held" });
    expect(held.outcome?.chosen).toEqual(["V"]);
    const freed = play(`basic/no-failure/4-hold-${index}/9-deliver-${index}`);
    expect(freed.messages[index]).toMatchObject({ arrives: 9 });
    expect(freed.messages.filter(({ kind, from }) => kind === "Accepted" && from === "acceptor 3")).not.toEqual([]);
  });

  test("wipes the disks of a quorum, so two values are chosen", () => {
    const acceptors = ["acceptor 1", "acceptor 2", "acceptor 3"];
    const blows = acceptors.flatMap((who) => [{ act: "wipe", who } as const, { act: "restart", who } as const]);
    expect(playWith("basic/crash-and-restart", 8, blows).breach?.message).toBe(
      "two values are chosen, V and then W: three disks were lost",
    );
  });

  test.each([
    ["basic/no-failure", "acceptor 2", /^learner 2 stops, .* contradict each other: acceptor 2 lied$/],
    ["byzantine/no-failure", "acceptor 2", undefined],
  ])("makes a role of %s lie, which only some protocols tolerate", (link, who, breach) => {
    const lied = playWith(link, 0, [{ act: "lie", who }]);
    expect(lied.breach?.message ?? "").toMatch(breach ?? /^$/);
    expect(lied.outcome?.answered["client 1"]).toBeDefined();
  });
});

/** The last verdict of a scenario. */
const endOf = (link: string) => {
  const shown = play(link);
  return verdictAt(shown, shown.moments.length - 1);
};

test("a value counts as chosen even if no learner knows it and the disks are lost", () => {
  const lost = [1, 2].flatMap((node) => [`6-wipe-acceptor-${node}`, `7-restart-acceptor-${node}`]);
  expect(endOf(["basic/chosen-unknown", ...lost].join("/"))).toEqual({
    tone: "bad",
    text: "Two values are chosen, V and then W: two disks were lost.",
  });
});

test("an old value stays because the quorums share an acceptor, and a proposer that ignores it gets a second value chosen", () => {
  const kept = quorumsAt(play("basic/old-value"), 10);
  expect(kept).toMatchObject({
    promises: { proposer: "proposer 2", by: ["acceptor 2", "acceptor 3"] },
    accepted: [{ value: "V", by: ["acceptor 1", "acceptor 2"] }],
    shared: ["acceptor 2"],
    conclusion: expect.stringMatching(/acceptor 1 may have accepted it, too.*must propose V/),
  });
  expect(quorumsAt(play("basic/free-choice"), 10)?.conclusion).toMatch(
    /any two acceptors include one of them.*free to propose/,
  );
  const ignored = play("basic/old-value/8-insist-proposer-2");
  expect(quorumsAt(ignored, 11)?.conclusion).toMatch(/was told of V, and proposes W all the same/);
  expect(quorumsAt(ignored, 12)?.accepted.map(({ value, by }) => [value, by.length])).toEqual([
    ["V", 2],
    ["W", 2],
  ]);
  expect(ignored.breach?.message).toBe("two values are chosen, V and then W: proposer 2 proposed a value of its own");
});

test("a proposer relies on the first promises of a quorum, whatever the others say", () => {
  expect(quorumsAt(play("basic/proposer-fails"), 10)?.promises?.by).toEqual(["acceptor 1", "acceptor 2"]);
});

test("the vote of a lying acceptor does not count", () => {
  const accepted = (link: string, unit: number) =>
    quorumsAt(play(link), unit)?.accepted.map(({ value, by }) => [value, by.map((who) => who.split(" ")[1]).join()]);
  expect(accepted("basic/lying-node", 4)).toEqual([
    ["W", "2"],
    ["V", "3"],
  ]);
  expect(accepted("byzantine/lying-acceptor", 3)).toEqual([["A", "1,2,3"]]);
});

test("a new leader fills the gaps, and in Paxos Commit the chosen votes are the decision", () => {
  expect(quorumsAt(play("multi/new-leader-fills-gaps"), 60)?.conclusion).toMatch(
    /accepted values in slots 13 to 16.*In slots 11 and 12 they accepted nothing: there proposer 2 proposes a no-op/,
  );
  expect(quorumsAt(play("commit/leader-dies"), 3)?.conclusion).toBe(
    "Yes is chosen as the vote of participants 1 and 2. So the transaction is committed, even if no node knows it yet.",
  );
});

/** All sentences at one time of a scenario. */
const toldAt = (link: string, at: number): string => {
  const shown = play(link);
  const told = tell(shown.messages, shown.play.protocol, shown).get(at) ?? [];
  return told.map(({ deed }) => deed).join(" ");
};

test.each([
  // A repeated vote is not a new one.
  ["basic/learner-asks", 10, "Acceptor 2 tells learner 1 once more that it has accepted V in ballot 1."],
  ["byzantine/lying-acceptor", 2, /Acceptor 4 tells .* what the leader proposed to it in slot 2. That is a lie./],
  ["multi/read", 7, "Proposer 1 shows that it leads, and asks acceptors 1, 2 and 3 whether that is still so."],
  ["multi/chained", 62, /Acceptor 2 tells proposer 3 that it hears a leader./],
  ["basic/two-old-values", 4, /Proposer 1 crashes before that arrives./],
  ["basic/proposer-fails-unseen", 4, /^Acceptor 1 accepts V in ballot 1./],
  ["two-phase/coordinator-dies", 27, /Participants 1 and 2 ask coordinator 1 and each other what was decided./],
])("the sentence of %s at time %i is true", (link, at, text) => {
  expect(toldAt(link, at)).toEqual(typeof text === "string" ? text : expect.stringMatching(text));
});

test("participants of three-phase commit are in doubt, but not blocked, when the coordinator dies", () => {
  expect(verdictAt(play("three-phase/coordinator-dies"), 2)).toEqual({
    tone: "open",
    text: "Participants 1 and 2 are in doubt and keep their keys locked.",
  });
});

test("in byzantine, a value that was only proposed is not accepted", () => {
  const shown = play("byzantine/no-failure");
  expect([2, 3].map((unit) => quorumsAt(shown, unit)?.accepted.map(({ value }) => value))).toEqual([[], ["A"]]);
});

test("nodes that were cut off one by one stay apart when one of them is connected again", () => {
  const { cutLinks } = play("multi/steady-state/45-cut-node-1/46-cut-node-2/47-mend-node-1/49-unite-all/51-split-1-2");
  const { prologue } = play("multi/steady-state");
  expect([45, 46, 47, 49, 51].map((time) => cutLinks[time - prologue])).toEqual([
    ["1-2", "1-3"],
    ["1-2", "1-3", "2-3"],
    ["1-2", "2-3"],
    [],
    ["1-3", "2-3"],
  ]);
});

test.each([
  ["basic/lying-node", "bad", "Learner 1 knows V, and learner 2 knows W."],
  ["byzantine/lying-node", "good", "The request is answered, though node 1 lied."],
  ["primary-backup/stale-read", "bad", "Client 1 read V after W had been written."],
  ["multi/stale-read", "good", "Client 1 got no answer to a read, rather than a wrong one."],
  ["two-phase/coordinator-dies", "bad", /Participants 1 and 2 are in doubt.*blocked/],
  ["commit/leader-dies", "good", "The transaction is committed at all participants."],
  ["three-phase/partition", "bad", "Participant 1 committed the transaction, and participant 2 aborted it."],
  ["lock/without-tokens", "bad", "Client 1 overwrote W without holding the lock."],
  ["lock/with-tokens", "good", "The storage refused client 1, whose lock had expired."],
])("%s ends in a line: %s", (link, tone, text) => {
  expect(endOf(link)).toEqual({ tone, text: typeof text === "string" ? text : expect.stringMatching(text) });
});

test("every chapter and each of its parts has a working link", () => {
  const parts = chapters.flatMap(({ name, parts: all }) =>
    all.map((part) => [`chapter/${name}/${part.name}`, part.link]),
  );
  for (const [link = "", shown = ""] of parts) expect(readLink(link)).toMatchObject({ play: readLink(shown).play });
  expect(readLink("chapter/old-value/at-9")).toMatchObject({ at: 9, chapter: { name: "old-value", part: "kept" } });
  expect(() => readLink("chapter/none")).toThrow(/no chapter none/);
  expect(readLink("https://example.org/paxos/old-value.html")).toEqual(readLink("chapter/old-value"));
  expect(readLink("https://example.org/old-value.html#basic/no-failure")).toEqual(readLink("basic/no-failure"));
});

test("clients of a replaced primary get contradicting answers", () => {
  expect(play("primary-backup/partition").breach).toMatchObject({
    at: 52,
    message: "client 1 read V after W had been written",
  });
});

test.each([
  ["", /expected PROTOCOL\/SCENARIO/],
  ["basic/no-such", /no scenario no-such of basic/],
  ["basic/no-failure/3-explode-acceptor-1", /expected a move such as/],
  ["basic/no-failure/3-drop-<script>", /expected a move such as/],
  [`basic/no-failure/${"1-drop-1/".repeat(201)}`, /at most 200 moves/],
])("the error of a broken link names the mistake: %s", (link, message) => {
  expect(() => readLink(link)).toThrow(message);
  expect(() => readLink(link)).toThrow(LinkError);
});

test("the summary names the roles that moves name, but the play does not have", () => {
  const { summary } = play("basic/no-failure/3-lie-accepter-2/3-crash-node-9/4-pause-node-3/5-pause-acceptor-1");
  expect(summary.match(/The play has no \w+ \d/g)).toEqual(["The play has no accepter 2", "The play has no node 9"]);
});

test("a transaction is not blocked while its decision is on its way", () => {
  expect(verdictAt(play("commit/acceptor-dies/10-crash-acceptor-2/more-120"), 4).text).not.toContain("blocked");
  expect(endOf("commit/acceptor-dies/8-crash-acceptor-2/more-120").text).toContain("blocked");
});

test("a learner that knows a value which is not chosen breaks a rule", () => {
  expect(endOf("basic/free-choice/1-lie-proposer-2/more-120")).toEqual({
    tone: "bad",
    text: "Learner 2 takes W for chosen, but no quorum has accepted it.",
  });
});

test("Generalized Paxos promises one order only for commands that interfere", () => {
  expect(sentenceOf({ kind: "Response" }, "generalized")?.[1]).toContain("commands that interfere in the same order");
});

test("a liar that hides a chosen value is named as the cause", () => {
  expect(quorumsAt(play("basic/old-value/5-lie-acceptor-2"), 10)?.conclusion).toContain(
    "Acceptor 2 lies about what it has accepted. So proposer 2 cannot find out that V is chosen.",
  );
  expect(endOf("basic/old-value/1-lie-proposer-1").text).toBe(
    "Learner 1 takes no-op for chosen, but no quorum has accepted it.",
  );
});
