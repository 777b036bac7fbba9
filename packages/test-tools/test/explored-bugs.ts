/** The known bugs that the long tests look for in small clusters. */
import { bugsFound, casesOf, exhibits, limitsOf, type Exploration } from "@synod/museum/internal";
import { expect, test } from "vitest";
import type { Violation } from "../src/explore/steps.ts";
import { explore } from "../src/explore/task.ts";

/** The fewest steps that break a rule. */
const fewest: Readonly<Record<string, number>> = {
  "abort-without-phase-1": 8,
  "accepted-taken-for-chosen": 9,
  "addition-told-before-the-sync": 13,
  "any-too-early": 22,
  "auxiliary-forgets-early": 19,
  "auxiliary-in-memory": 17,
  "ballot-raised-in-place": 18,
  "ballot-reused": 22,
  "change-of-an-earlier-leader": 36,
  "classic-rule-for-fast-votes": 25,
  "commit-by-minority": 8,
  "commit-vote-before-sync": 15,
  "dead-mains-votes": 12,
  "decision-before-sync": 9,
  "delivered-before-all-hold": 10,
  "delivered-out-of-order": 15,
  "delivered-twice": 12,
  "fast-quorum-too-small": 18,
  "first-vote-read-back": 25,
  "gap-filled-blindly": 17,
  "gap-skipped": 15,
  "handed-over-without-phase-1": 8,
  "heuristic-abort": 15,
  "history-replaced": 13,
  "history-without-quorum": 10,
  "joiner-counted-too-early": 38,
  "longest-history-is-safe": 23,
  "lowest-value": 23,
  "members-of-the-first-answer": 33,
  "minority-learned": 8,
  "old-votes-commit": 22,
  "own-log-trusted": 16,
  "phase-1-of-old-members": 32,
  "prepare-for-one-slot": 18,
  "promise-broken": 16,
  "promise-not-persisted": 17,
  "promise-not-read-back": 17,
  "quorum-off-by-one": 16,
  "quorums-that-miss": 18,
  "ragged-end-cut-by-each": 10,
  "refusal-counted": 19,
  "reply-before-sync": 17,
  "report-of-what-it-began-with": 22,
  "reports-forgotten": 20,
  "row-seen-half-written": 14,
  "same-identity": 16,
  "silence-is-consent": 18,
  "stale-promise-counted": 16,
  "two-configurations": 20,
  "value-of-another-slot": 17,
  "values-counted-together": 14,
  "view-without-majority": 6,
  "vote-in-memory": 17,
  "vote-is-no-promise": 23,
  "vote-not-persisted": 18,
  "votes-across-ballots": 15,
};

/** From a new cluster on, the search for these bugs takes too long for a test. So here it begins later. */
const laterBeginnings: Readonly<Record<string, string>> = {
  "first-vote-read-back": "two-leaders",
  "old-votes-commit": "same-value-again",
  "vote-is-no-promise": "two-leaders",
};

export function violationIn({ target, begins, ...howFar }: Exploration): Violation | undefined {
  return explore({ target, begins, ...limitsOf(target, howFar), visited: new SharedArrayBuffer(4) }).violation;
}

/** Tests that exploring finds the bugs of `multi`, or those of all other protocols. */
export function testKnownBugs(isOfMulti: boolean): void {
  const names = exhibits
    .filter(({ name, simulation }) => name in bugsFound && (simulation.name === "multi") === isOfMulti)
    .map(({ name }) => name);
  test.each(names)("the bug %s is found with the fewest steps", (name) => {
    const target = { kind: "exhibit", name } as const;
    const [usual = ""] = Object.keys(casesOf(target));
    const violation = violationIn({ target, begins: laterBeginnings[name] ?? usual });
    // A role that throws an error would hide whether the bug breaks a rule.
    expect(violation?.rule).not.toContain(" stops: ");
    expect(violation?.steps.length).toBe(fewest[name]);
  });
}
