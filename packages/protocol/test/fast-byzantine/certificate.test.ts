/**
 * Compares the certificate of n-f reports with every history of votes and every lie. No learned value is lost, and a
 * leader with the reports of all honest acceptors can always continue.
 */
import { describe, expect, test } from "vitest";
import { keyOf } from "@synod/protocol";
import * as fastByzantine from "@synod/protocol/internal/fast-byzantine";

const { conclusive, judge, quorumsOf } = fastByzantine;

const slot = 1;
/** The report of an acceptor about one slot: a vote for a value, no vote, or that the slot is stable. */
type Said = "v" | "w" | "." | "stable";
const sayings: readonly Said[] = ["v", "w", ".", "stable"];

const digestOf = (value: "v" | "w"): Uint8Array => Uint8Array.of(value.charCodeAt(0));

function report(node: number, said: Said): fastByzantine.Report {
  const votes = said === "v" || said === "w" ? [{ slot, ballot: 1, digest: digestOf(said) }] : [];
  return { node, stableThrough: said === "stable" ? slot : 0, votes, signature: new Uint8Array(0) };
}

/** All lists of this many reports. */
function* words(length: number, letters: readonly Said[]): Iterable<readonly Said[]> {
  if (length === 0) {
    yield [];
    return;
  }
  for (const rest of words(length - 1, letters)) for (const letter of letters) yield [letter, ...rest];
}

function* subsets(items: readonly number[], size: number): Iterable<readonly number[]> {
  if (size === 0) yield [];
  for (const [index, item] of items.entries()) {
    if (size > 0) for (const rest of subsets(items.slice(index + 1), size - 1)) yield [item, ...rest];
  }
}

const systems = [
  { acceptors: 6, faults: 1 },
  { acceptors: 7, faults: 1 },
  { acceptors: 4, faults: 1, fastFaults: 0 },
] as const;

describe.each(systems)("$acceptors acceptors, of which $faults may lie", (system) => {
  const quorums = quorumsOf(system);
  const nodes = Array.from({ length: quorums.acceptors }, (_, index) => index + 1);
  const liar = quorums.acceptors;
  const honest = nodes.slice(0, -1);

  /** Whether the votes of the honest acceptors and of the liar are enough to learn a value. */
  function isLearned(votes: readonly Said[], value: "v" | "w"): boolean {
    return votes.filter((vote) => vote === value || vote === "stable").length + 1 >= quorums.learn;
  }

  test("each certificate requires the learned value, or shows that the slot is stable", () => {
    let learned = 0;
    // After v was learned, acceptors may report the slot as stable instead of their votes.
    for (const votes of words(honest.length, ["v", "w", ".", "stable"])) {
      if (!isLearned(votes, "v")) continue;
      learned += 1;
      for (const lie of sayings) {
        const reports = [...votes.map((vote, index) => report(index + 1, vote)), report(liar, lie)];
        for (const chosen of subsets(nodes, quorums.reports)) {
          const judgement = judge(
            quorums,
            2,
            chosen.flatMap((node) => reports[node - 1] ?? []),
          );
          const verdict = judgement?.verdict(slot);
          if (verdict !== "none")
            expect(verdict, `${votes.join(" ")} ${lie}`).toEqual({ digest: keyOf(digestOf("v")) });
        }
      }
    }
    expect(learned).toBeGreaterThan(0);
  });

  test("the reports of all honest acceptors are enough for a certificate, whatever the liar reports", () => {
    for (const votes of words(honest.length, sayings)) {
      // An honest acceptor reports a slot as stable only if a value was learned in it.
      const isStable = votes.includes("stable");
      if (isStable && !isLearned(votes, "v")) continue;
      for (const lie of sayings) {
        const reports = [...votes.map((vote, index) => report(index + 1, vote)), report(liar, lie)];
        const found = conclusive(quorums, 2, reports);
        expect(found, `${votes.join(" ")} ${lie}`).toBeDefined();
      }
    }
  });
});

describe("a certificate", () => {
  const quorums = quorumsOf({ acceptors: 6, faults: 1 });
  const five = [1, 2, 3, 4, 5].map((node) => report(node, "v"));

  test("is invalid with too few reports, two reports of one node, or two votes of one node for a slot", () => {
    expect(judge(quorums, 2, five.slice(1))).toBeUndefined();
    expect(judge(quorums, 2, [...five.slice(1), report(2, "w")])).toBeUndefined();
    const twice = { ...report(1, "v"), votes: [...report(1, "v").votes, ...report(1, "w").votes] };
    expect(judge(quorums, 2, [twice, ...five.slice(1)])).toBeUndefined();
    expect(judge(quorums, 2, five)).toBeDefined();
  });

  test("ignores a stable slot that only one node reports", () => {
    const judgement = judge(quorums, 2, [{ ...report(1, "."), stableThrough: 2 ** 50 }, ...five.slice(1)]);
    expect(judgement?.base).toBe(0);
    expect(judgement?.highest).toBe(slot);
  });

  test("is judged in time proportional to the reported votes, not to the highest slot", () => {
    const far = 2 ** 50;
    const votes = [{ slot: far, ballot: 1, digest: digestOf("v") }];
    const judgement = judge(quorums, 2, [
      ...five.slice(0, 2),
      ...[3, 4, 5].map((node) => ({ ...report(node, "."), votes })),
    ]);
    expect(judgement?.highest).toBe(far);
    expect(judgement?.isConclusive).toBe(true);
    expect([...(judgement?.required ?? [])]).toEqual([[far, keyOf(digestOf("v"))]]);
  });

  test("allows any value in a slot without enough votes", () => {
    const judgement = judge(
      quorums,
      2,
      [1, 2, 3, 4, 5].map((node) => report(node, node < 3 ? "v" : ".")),
    );
    expect(judgement?.verdict(slot)).toBe("any");
    expect(judgement?.verdict(slot + 1)).toBe("any");
    expect(judgement?.highest).toBe(0);
  });
});

test("21 reports with four lies contain a certificate, which is found by reading each report a few times", () => {
  const quorums = quorumsOf({ acceptors: 21, faults: 4 });
  let read = 0;
  const reports = Array.from({ length: 21 }, (_, index): fastByzantine.Report => {
    // The liars report slots as stable for which the others are divided.
    const isLiar = index < 4;
    const said = Array.from({ length: 40 }, (_each, at) => ({
      slot: at + 1,
      ballot: 1,
      digest: digestOf((index * (at + 1)) % 17 < 8 ? "v" : "w"),
    }));
    const votes = isLiar ? [] : said.filter((vote) => (index * vote.slot) % 17 !== 16);
    return {
      node: index + 1,
      stableThrough: isLiar ? 40 : 0,
      get votes() {
        read += 1;
        return votes;
      },
      signature: new Uint8Array(0),
    };
  });
  const found = conclusive(quorums, 2, reports);
  expect(found?.judgement.isConclusive).toBe(true);
  expect(read).toBeLessThan(10 * reports.length);
});
