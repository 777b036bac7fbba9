/**
 * The protocol that most users run gets more seeds than the others. In a file of its own they keep one core busy while the
 * other core runs the other protocols.
 */
import { expect, test } from "vitest";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";
import { simulationOf } from "../src/simulate.ts";
import { runSeeds } from "./seeds.ts";
import { separateNodes } from "./separate-nodes.ts";

/** Common enough for so few seeds. The rarest ones of the protocol's `situations` take more seeds. */
const situations: readonly string[] = [
  ...["leader-changes", "log-catch-ups", "repairs", "trims", "reads", "restarts", "memberships-chosen"],
  ...["old-leaders-refused", "leaders-again", "sessions-forgotten", "calls-at-once", "locks-lost", "changes-told"],
  ...["transfer-leader-done", "replace-node-done", "members-behind-at-a-change", "members-unknown", "lost-names"],
  ...["full-windows", "no-quorum", "overloads", "promise-pages", "reads-confirmed", "redirects", "repeated-requests"],
  ...["slots-finished", "snapshots-restored", "snapshots-taken", "states-compared", "torn-tails", "votes-let-go"],
];

/** For slow and busy machines. */
const timeout = 900_000;

test("100 seeds of multi break no rule, and reach all expected situations", { timeout }, () => {
  runSeeds("multi", 100, situations);
});

test(
  "20 further seeds of separate nodes, with a thrifty leader and reads at followers, break no rule",
  { timeout },
  () => {
    const thrifty = simulationOf(newMultiProtocol(separateNodes));
    for (let seed = 101; seed <= 120; seed++) expect(thrifty.run({ seed }).violation, `seed ${seed}`).toBeUndefined();
  },
);
