import { expect, test } from "vitest";
import { Round } from "../src/comparison/round.ts";

test("a node whose edited code gives another state does not say that it differs from itself", () => {
  const round = new Round(7, 1, [1, 2, 3]);
  round.reports.set(1, { digest: 10, fingerprint: 1 });
  round.reports.set(2, { digest: 20, fingerprint: 1 });
  round.own = { digest: 30, fingerprint: 2 };
  expect(round.verdict).toMatchObject({
    kind: "undecided",
    why: expect.stringContaining("node 1 has another state than its own earlier process and node 2, and no majority"),
  });
});
