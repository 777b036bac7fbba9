/**
 * Visits to the exhibits of some protocols. A checker finds each bug in the seed that `found.json` names, and the correct code
 * passes that seed. `npm run museum-seeds` records the seeds.
 */
import { inspect } from "node:util";
import { expect, test } from "vitest";
import { simulate } from "@synod/world";
import { exhibits, found } from "../src/internal.ts";

/** For each exhibit the checkers of the rules that its bug breaks. One of them must find it. */
export const expected: readonly (readonly [RegExp, ...string[]])[] = [
  [/^(promise-not-persisted|vote-not-persisted|reply-before-sync|vote-in-memory)$/, "durability"],
  [/^(promise-broken|vote-is-no-promise)$/, "promises"],
  [/^(promise-not-read-back|first-vote-read-back)$/, "recovery"],
  [/^(lowest-value|value-of-another-slot|gap-filled-blindly)$/, "p2c"],
  // A leader that overlooks chosen values may answer a read before it proposes anything.
  [/^reports-forgotten$/, "p2c", "reads"],
  [/^(stale-read|read-before-recovery|confirmed-for-ever|promise-in-a-lease|lease-forgotten)$/, "reads"],
  [/^(lease-of-a-late-timer|lease-without-margin|lease-of-the-newest-heartbeat)$/, "reads"],
  [/^index-of-a-deposed-leader$/, "promises"],
  [/^index-before-recovery$/, "reads"],
  [/^index-not-awaited$/, "linearizability", "ranges"],
  [/^joiner-counted-too-early$/, "p2c", "members"],
  [/^known-taken-for-held$/, "holdings"],
  [/^(second-value-in-a-ballot|refusal-counted)$/, "p2c"],
  [/^(ballot-raised-in-place|handed-over-without-phase-1|own-log-trusted)$/, "p2c"],
  [/^(ballot-reused|same-identity)$/, "ballots"],
  [/^(same-acceptor-twice|minority-learned|votes-across-ballots|unverified-commit|old-votes-commit)$/, "learning"],
  [/^vote-of-an-earlier-ballot$/, "learning"],
  [/^(equal-ballot-refused|duel-without-backoff|knowledge-not-recorded|stalled-leader-stays)$/, "progress"],
  [/^(silence-slept-through|voter-asleep)$/, "progress"],
  [
    /^(quorum-off-by-one|quorums-that-miss|commit-by-minority|byzantine-small-quorum|fast-byzantine-small-quorum)$/,
    "agreement",
  ],
  [/^(classic-rule-for-fast-votes|recovery-too-early|any-too-early|fast-quorum-too-small)$/, "p2c"],
  [/^(values-counted-together|own-vote-taken-for-chosen)$/, "learning"],
  [/^second-vote-in-a-fast-ballot$/, "votes"],
  [/^(sync-reported-early|group-commit-.*|older-segment-not-synced|checkpoint-without-promise)$/, "durability"],
  [
    /^(failed-sync-retried|page-cache-believed|write-error-ignored|vote-without-room|cut-at-the-first-damage)$/,
    "durability",
  ],
  [/^(folder-not-synced|gap-taken-for-the-end)$/, "durability", "damage"],
  [/^(named-before-durable|segments-removed-in-any-order|lost-disk-taken-for-new-node)$/, "damage"],
  [/^needed-part-dropped$/, "reports", "p2c"],
  // A torn record may also be none that can be read.
  [/^torn-tail-believed$/, "validity", "agreement", "invariant"],
  [/^(log-removed-before-snapshot|snapshot-name-not-durable|one-sync-for-two-names)$/, "durability"],
  [/^(snapshot-without-sessions|sessions-.*|parts-of-two-snapshots)$/, "replicas", "once", "sessions"],
  [/^(snapshot-of-no-moment|snapshot-ahead-of-its-state)$/, "replicas", "delivery"],
  [/^(batch-cut-by-snapshot|snapshot-over-newer-state)$/, "replicas", "once", "delivery"],
  [/^damaged-snapshot-.*$/, "replicas", "damage", "invariant"],
  [/^(answer-before-its-writes|two-executors-in-charge)$/, "executors"],
  [/^batch-after-a-gap$/, "executors", "once", "model"],
  [/^slot-without-its-rows$/, "replicas"],
  [/^log-shortened-before-rows$/, "damage"],
  [/^append-beyond-the-quota$/, "quota"],
  [/^migrated-twice$/, "versions"],
  [/^session-number-given-twice$/, "sessions"],
  [/^(reply-of-another-request|retry-under-new-number|answer-taken-by-position)$/, "once", "linearizability"],
  [/^(delivered-before-all-hold|held-before-it-is-logged)$/, "stability"],
  // An end that nobody has proposed may also leave the members without a common view.
  [/^row-seen-half-written$/, "views", "progress"],
  [/^(view-without-majority|ragged-end-cut-by-each)$/, "stability", "views"],
  [/^(lock-freed-blindly|lock-token-of-the-clock)$/, "locks", "fencing"],
  [/^(watch-begun-after-reading|watch-forgets-the-gone|watch-goes-on-behind)$/, "watches", "progress"],
  [/^(lease-ended-by-a-follower|lease-measured-anew|lease-slept-through)$/, "leases"],
  [/^watch-continued-at-the-present$/, "changes"],
  [/^range-continued-after-compaction$/, "ranges"],
  [/^(timeout-taken-for-failure|session-of-an-earlier-process)$/, "linearizability", "once"],
  [/^(founded-.*|damaged-record-taken-for-none)$/, "one-cluster"],
  [/^(late-founder-from-an-old-copy|node-number-reused)$/, "node-numbers"],
  [/^(unreachable-member-removed|member-replaced-for-one-list)$/, "removals"],
  [/^peer-listed-by-name$/, "progress"],
];

export function testExhibits(isOf: (protocol: string) => boolean): void {
  // Half of the exhibits share their seed and options with another one.
  const passed = new Set<string>();
  test.each(exhibits.filter(({ simulation }) => isOf(simulation.name)))(
    "finds $name in its seed, and finds nothing in the correct code",
    ({ name, simulation, options, violation: told }) => {
      const stale = `found.json is out of date: npm run museum-seeds ${name}`;
      const { checker, seed } = found[name] ?? {};
      if (checker === undefined || seed === undefined) throw new Error(stale);
      const { violation } = simulation.run({ ...options, seed });
      expect(violation?.checker, stale).toBe(checker);
      if (told !== undefined) expect(`${checker}: ${violation?.message}`, stale).toMatch(told);
      for (const [names, ...rules] of expected) if (names.test(name)) expect(rules).toContain(checker);
      const correct = { ...options, protocol: simulation.name, seed };
      const key = inspect(correct, { depth: Infinity });
      if (!passed.has(key)) expect(simulate(correct).violation).toBeUndefined();
      passed.add(key);
    },
  );
}
