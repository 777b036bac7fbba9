import { expect, test } from "vitest";
import { Round } from "../src/comparison/round.ts";

test("a node whose edited code gives another state does not say that it differs from itself", () => {
  const round = new Round(7, 1, [1, 2, 3]);
  round.reports.set(1, 10);
  round.reports.set(2, 20);
  round.own = 30;
  expect(round.verdict).toMatchObject({
    kind: "undecided",
    why: expect.stringContaining("node 1 has another state than its own earlier process and node 2, and no majority"),
  });
});

test.each([
  { voters: [1, 2, 3], digests: [10, 20, 20], kind: "differs" },
  { voters: [1, 2, 3, 4], digests: [10, 10, 20, 20], kind: "undecided" },
  { voters: [1, 2, 4], digests: [10, 20, 20], kind: "undecided" },
])("only more than half of the members $voters decide about $digests", ({ voters, digests, kind }) => {
  const round = new Round(7, 1, voters);
  for (const [at, digest] of digests.entries()) round.reports.set(at + 1, digest);
  round.own = round.reports.get(1);
  expect(round.verdict?.kind).toBe(kind);
});
