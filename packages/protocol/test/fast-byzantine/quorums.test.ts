/** Compares the rule for quorums with all combinations of quorums, reporters and lying acceptors in small clusters. */
import { describe, expect, test } from "vitest";
import { QuorumError } from "@synod/protocol";
import * as fastByzantine from "@synod/protocol/internal/fast-byzantine";

const { quorumsOf, mostFaults } = fastByzantine;

/** All sets of `size` of the first `count` acceptors, as bit masks. */
function sets(count: number, size: number): readonly number[] {
  return Array.from({ length: 2 ** count }, (_, mask) => mask).filter((mask) => bits(mask) === size);
}

function bits(mask: number): number {
  let count = 0;
  for (let rest = mask; rest !== 0; rest &= rest - 1) count += 1;
  return count;
}

/** Whether honest acceptors that voted for a learned value are always a majority of the reporters. */
function showsLearned(acceptors: number, faults: number, learn: number): boolean {
  const reporters = sets(acceptors, acceptors - faults);
  const liars = sets(acceptors, faults);
  return sets(acceptors, learn).every((learned) =>
    reporters.every((reporting) => liars.every((lying) => 2 * bits(learned & reporting & ~lying) > acceptors - faults)),
  );
}

function isAllowed(options: fastByzantine.QuorumOptions): boolean {
  try {
    quorumsOf(options);
    return true;
  } catch (failure) {
    if (failure instanceof QuorumError) return false;
    throw failure;
  }
}

describe("quorums", () => {
  test("are allowed exactly when reports show every learned value, and a value can be learned without t acceptors", () => {
    let allowed = 0;
    for (let acceptors = 1; acceptors <= 7; acceptors++) {
      for (let faults = 0; faults <= 2 && faults < acceptors; faults++) {
        for (let fastFaults = 0; fastFaults <= faults; fastFaults++) {
          for (let learn = 1; learn <= acceptors; learn++) {
            const expected = learn <= acceptors - fastFaults && showsLearned(acceptors, faults, learn);
            const found = isAllowed({ acceptors, faults, fastFaults, learn });
            expect(found, JSON.stringify({ acceptors, faults, fastFaults, learn })).toBe(expected);
            if (found) allowed += 1;
          }
        }
      }
    }
    expect(allowed).toBe(25);
  });

  test.each([
    [6, 1, 1, 5, 5, 3],
    [11, 2, 2, 9, 9, 5],
    [4, 1, 0, 4, 3, 2],
    [7, 1, 1, 6, 6, 4],
    [1, 0, 0, 1, 1, 1],
  ])("%i acceptors, f = %i, t = %i: learned by %i, %i reports, %i of them vouch", (n, f, t, learn, reports, vouch) => {
    expect(quorumsOf({ acceptors: n, faults: f, fastFaults: t })).toMatchObject({ learn, reports, vouch });
  });

  test("of 5f + 1 acceptors have 4f + 1 members, which remain when f are silent", () => {
    for (let faults = 0; faults <= 5; faults++) {
      const { learn, reports, elect } = quorumsOf({ acceptors: 5 * faults + 1, faults });
      expect(learn).toBe(4 * faults + 1);
      expect(reports).toBe(4 * faults + 1);
      expect(elect).toBeLessThanOrEqual(reports);
    }
  });

  test("are refused with the names of two that have too few acceptors in common", () => {
    expect(() => quorumsOf({ acceptors: 6, faults: 1, learn: 4 })).toThrow(
      "quorums have too few acceptors in common: a value is learned from {1, 2, 3, 4}, and {2, 3, 4, 5, 6} report to " +
        "the next leader; in both are only 2, 3, 4; if 1 of them lie, 2 of 5 reports contain the value, which is no " +
        "majority; learning must need 5 of 6 acceptors",
    );
  });

  test("are refused for fewer acceptors than 3f + 2t + 1", () => {
    expect(() => quorumsOf({ acceptors: 5, faults: 1 })).toThrow("3 * 1 + 2 * 1 + 1 = 6 are needed");
    expect(() => quorumsOf({ acceptors: 3, faults: 1, fastFaults: 0 })).toThrow(QuorumError);
  });

  test("tolerate f lying acceptors of 5f + 1", () => {
    expect([1, 5, 6, 10, 11, 16].map(mostFaults)).toEqual([0, 0, 1, 1, 2, 3]);
  });
});
