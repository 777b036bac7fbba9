import { marksOf, tell, verdictAt, type Film } from "@synod/stage/internal";
import { expect, test } from "vitest";
import { filmExhibit, filmSeed, readExhibitLink, readSeedLink, topics } from "../src/internal.ts";

const twoValues = (first: string, second: string, slot = 2) =>
  `Two values are chosen in slot ${slot}, ${first} and then ${second}.`;
const learnersDiffer = "Learner 1 knows V in slot 2, and learner 2 knows W.";
const staleRead = (client: number, line: string) =>
  `Client ${client} read the journal without ${line}, which had been written before.`;

/** For each script, the sentence of the message that its mistake points at, and the last verdict. */
const expected: Readonly<Record<string, readonly [mistake: string, harm: string]>> = {
  "promise-broken": ["Acceptors 1 and 2 accept V in slot 2 in ballot 1.", twoValues("W", "V")],
  "vote-is-no-promise": ["Acceptor 3 accepts V in slot 2 in ballot 1.", twoValues("W", "V")],
  "promise-not-persisted": ["Acceptors 1 and 2 accept V in slot 2 in ballot 1.", twoValues("V", "W")],
  "reply-before-sync": ["Acceptors 1 and 2 accept V in slot 2 in ballot 1.", learnersDiffer],
  "prepare-for-one-slot": ["tells of U, accepted in slot 2 in ballot 1.", twoValues("V", "W", 3)],
  "own-log-trusted": ["to accept W in slot 2 in ballot 3.", twoValues("V", "W")],
  "lowest-value": ["to accept V in slot 2 in ballot 3.", twoValues("W", "V")],
  "gap-filled-blindly": ["to accept no-op in slot 2 in ballot 2.", twoValues("V", "no-op")],
  "reports-forgotten": ["to accept V in slot 2 in ballot 4.", twoValues("W", "V")],
  "ballot-raised-in-place": ["to accept V in slot 2 in ballot 4.", twoValues("W", "V")],
  "handed-over-without-phase-1": ["to accept W in slot 2 in ballot 2.", twoValues("V", "W")],
  "refusal-counted": ["Acceptor 2 refuses ballot 2", twoValues("V", "W")],
  "ballot-reused": ["to promise ballot 2", "Learner 2 takes W for chosen in slot 2, but no quorum has accepted it."],
  "quorum-off-by-one": ["what is chosen in slot 2: V.", twoValues("V", "W")],
  "quorums-that-miss": ["Acceptors 4 and 5 promise ballot 5", twoValues("V", "W")],
  "same-acceptor-twice": ["what is chosen in slot 2: V.", learnersDiffer],
  "minority-learned": ["Learner 1 answers client 1: done", learnersDiffer],
  "votes-across-ballots": ["Learners 1 and 2 answer clients 1 and 2: done, as line 1.", learnersDiffer],
  "stale-read": ["run the commands up to slot 1.", staleRead(1, "W")],
  "deposed-confirmed": ["Acceptors 1 and 2 confirm to proposer 1", staleRead(1, "W")],
  "read-before-recovery": ["run the commands up to slot 1.", staleRead(2, "V")],
};

const run = (link: string) => filmExhibit(readExhibitLink(`exhibit/${link}`));
const endOf = ({ steps }: Film): number => steps.at(-1) ?? 0;
const names = Object.values(topics).flatMap((scripts) => scripts.map(({ name }) => name));

test.each(names)("%s ends in its harm, with arrows, and the correct code survives its script", (name) => {
  const { film, pointed, mistake } = run(name);
  const told = tell(film.messages, "multi", film);
  const pointedAt = (at: number) => told.get(at)?.find(({ messages }) => messages.some((index) => pointed.has(index)));
  const [deed = "no expectation", harm] = expected[name] ?? [];
  expect(pointedAt(mistake?.at ?? -1)?.deed).toContain(deed);
  expect(film.steps).toContain(mistake?.at);
  expect(verdictAt(film, endOf(film))).toEqual({ tone: "bad", text: harm });
  expect(pointedAt(endOf(film))).toBeDefined();
  expect(film.steps.length).toBeLessThanOrEqual(16);
  expect(run(`${name}/correct`).film.breach).toBeUndefined();
});

test("cards show what the roles with the bug do", () => {
  const raised = run("ballot-raised-in-place").film;
  expect(raised.moments.at(-1)?.get("proposer 1")?.status).toMatchObject({ state: "leading", ballot: 4 });
  const { film, mistake } = run("vote-is-no-promise");
  const at = mistake?.at ?? 0;
  const voter = film.moments[at]?.get("acceptor 3");
  expect(voter?.status.ballot).toBe(1);
  expect(voter && marksOf(film, "acceptor 3", voter, at)[0]?.text).toBe("slot 2: V in ballot 1");
});

test.each([
  ["lowest", /no exhibit "lowest"/],
  ["lowest-value/wrong", /no exhibit "exhibit\/lowest-value\/wrong"/],
  ["gap-skipped", /has no script: npx synod museum gap-skipped/],
])("the link of %s is refused", (link, message) => {
  expect(() => run(link)).toThrow(message);
});

test("the film of a seed has its violation, and the messages before it", () => {
  const { breach, messages } = filmSeed(readSeedLink("seed/1/exhibit-vote-not-persisted"));
  expect(breach?.message).toMatch(/^durability: the vote of acceptor/);
  expect(messages.map(({ kind }) => kind)).toContain("Accept");
});
