/**
 * The protocol that most users run gets more seeds than the others. In a file of its own they keep one core busy while the
 * other core runs the other protocols.
 */
import { expect, test } from "vitest";
import { runSeeds } from "./seeds.ts";

/** Common enough for so few seeds. The rarest ones of the protocol's `situations` take more seeds. */
const situations: readonly string[] = [
  ...["leader-changes", "log-catch-ups", "repairs", "trims", "reads", "restarts", "memberships-chosen"],
  ...["old-leaders-refused", "leaders-again", "sessions-forgotten", "calls-at-once", "locks-lost", "changes-told"],
  ...["transfer-leader-done", "replace-node-done", "members-behind-at-a-change", "members-unknown", "lost-names"],
  ...["full-windows", "no-quorum", "overloads", "promise-pages", "reads-confirmed", "redirects", "repeated-requests"],
  ...["slots-finished", "snapshots-restored", "snapshots-taken", "states-compared", "torn-tails", "votes-let-go"],
  ...["joiners-behind", "machine-migrate", "stores-full", "transactions-full-again", "machines-full-again"],
  ...["turns-deposed", "machine-versions-skipped", "machine-migrations-chained", "semaphores-shared"],
  "lock-waiters-in-order",
];

/** For slow and busy machines. */
const timeout = 900_000;

test("100 seeds of multi break no rule, and reach all expected situations", { timeout }, () => {
  const counts = runSeeds("multi", 100, situations);
  // A third of the seeds have separate nodes. Each of their paths must be taken often, not just once.
  for (const name of [
    "read-indexes",
    "accepts-held",
    "node-writes",
    "node-reads",
    "node-reads-serializable",
    "node-watches",
  ])
    expect(counts[name], name).toBeGreaterThan(30);
});
