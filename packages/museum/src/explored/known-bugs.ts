/**
 * Which known bugs of the explored protocols an exploration finds, and why it cannot find the others.
 */
import type { HowFar } from "./small-cluster.ts";

/** How a known bug is found. */
export interface Search extends HowFar {
  /** How the cluster begins, if the bug needs so many steps that a search from the first state takes too long. */
  readonly scene?: string;
}

/** It takes less time to find a bug if two leaderships are enough. */
const twoLeaders: HowFar = { ballots: 4 };

/** Bugs that need two slots show without crashes, which would take a long time to explore. */
const twoSlots: HowFar = { slots: 2, ballots: 4, crashes: false };

/** Some bugs need a change of members. */
const newMembers: Search = { ballots: 5, crashes: false, scene: "new-members" };

/** The bugs that an exploration finds, and how, where the usual limits and cases do not fit. */
export const bugsFound: Readonly<Partial<Record<string, Search>>> = {
  "stale-promise-counted": {},

  "accepted-taken-for-chosen": twoLeaders,
  "change-of-an-earlier-leader": newMembers,
  "ballot-raised-in-place": { ballots: 5, crashes: false },
  "ballot-reused": twoLeaders,
  "delivered-out-of-order": twoSlots,
  "delivered-twice": twoLeaders,
  "first-vote-read-back": {},
  "gap-filled-blindly": twoSlots,
  "gap-skipped": twoSlots,
  "handed-over-without-phase-1": twoLeaders,
  "joiner-counted-too-early": { ballots: 5, crashes: false, scene: "change-of-members" },
  "lowest-value": {},
  "members-of-the-first-answer": newMembers,
  "minority-learned": twoLeaders,
  "old-votes-commit": { ballots: 5, crashes: false },
  "own-log-trusted": twoLeaders,
  "phase-1-of-old-members": newMembers,
  "prepare-for-one-slot": twoSlots,
  "promise-broken": twoLeaders,
  "promise-not-persisted": twoLeaders,
  "promise-not-read-back": twoLeaders,
  "quorum-off-by-one": { nodes: 4, crashes: false },
  "quorums-that-miss": { nodes: 5, ballots: 6, crashes: false },
  "refusal-counted": {},
  "reply-before-sync": twoLeaders,
  "reports-forgotten": {},
  "same-identity": twoLeaders,
  "two-configurations": { nodes: 5, apart: [1, 5], ballots: 7, crashes: false },
  "value-of-another-slot": twoSlots,
  "vote-in-memory": twoLeaders,
  "vote-is-no-promise": { ballots: 5 },
  "vote-not-persisted": twoLeaders,
  "votes-across-ballots": twoLeaders,

  "any-too-early": {},
  "classic-rule-for-fast-votes": { nodes: 4, crashes: false },
  "fast-quorum-too-small": {},
  "values-counted-together": {},

  "abort-without-phase-1": {},
  "commit-by-minority": {},
  "commit-vote-before-sync": {},
  "heuristic-abort": {},
  "silence-is-consent": { ballots: 6 },

  "decision-before-sync": {},

  "auxiliary-forgets-early": { slots: 2, ballots: 2, crashes: false, scene: "main-is-silent" },
  "auxiliary-in-memory": {},
  "dead-mains-votes": { slots: 2, ballots: 1, crashes: false, scene: "leaders-count" },

  "addition-told-before-the-sync": { ballots: 1, scene: "learner" },
  "history-replaced": {},
  "history-without-quorum": { ballots: 1, crashes: false, scene: "learner" },
  "longest-history-is-safe": { crashes: false, scene: "two-orders" },
  "report-of-what-it-began-with": {},

  "delivered-before-all-hold": {},
  "ragged-end-cut-by-each": {},
  "row-seen-half-written": { scene: "frozen" },
  "view-without-majority": { scene: "silence" },
};

/** The parts that an exploration runs. With `staleReads`, clients accept old answers, which has no effect here. */
const partsExplored = [
  ...["quorums", "configuration", "proposer", "acceptor", "learner", "staleReads"],
  ...["leader", "participant", "coordinator", "member"],
];

/** Why an exploration cannot find a bug in another part. */
const partsLeftOut: Readonly<Partial<Record<string, string>>> = {
  ...recordOf(["log", "memory"], "the explored roles keep their entries in a list, not in the files of a log"),
  ...recordOf(
    ["snapshots", "replica", "replication", "newMachine", "dispatcher"],
    "the explored cluster has no state machine and takes no snapshots",
  ),
  ...recordOf(["session", "comesBack", "takeLock", "watch"], "the explored cluster has no clients' sessions"),
};

const noEnd = "it counts repeated messages, so its cluster has infinitely many states";
const noProgress = "it breaks no rule: it only prevents progress, which an exploration does not check";
const noTime = "it needs time to pass, and in the explored clusters of multi and fast no role has a clock";
const noCatchingUp = "it needs a learner that gets chosen values from a log, and the explored learner gets all votes";
const noReads = "it gives wrong answers to reads, and the explored cluster has none";
const noSnapshots = "it needs snapshots, and the explored cluster takes none";
const noHarm = "it breaks no rule: it only sends auxiliaries messages that they do not need";
const oneInstance =
  "it needs classic ballots or the end of an instance, and an exploration of generalized reaches neither";
const tooManyOrders = "it needs five acceptors and two ballots, and their histories would have too many states";
const noData = "it loses writes of a transaction, and exploring checks only how the transaction ends";
const sameMembers = "it needs a change of members, and those of the explored cluster stay the same";
const oneSlotInFlight = "it needs several slots in flight while members change, and the explored leader then has one";
const noAdministrators =
  "it tells an administrator too early that something is done, which an exploration does not check";
const electedTwice = "it needs a node that leads twice, and breaks no rule in seven ballots without crashes";
const noRestarts = "it needs members that restart, and those of the explored cluster would have too many states then";

/** Why an exploration cannot find the other bugs. */
const bugsLeftOut: Readonly<Partial<Record<string, string>>> = {
  ...recordOf(
    [
      ...["duel-without-backoff", "elections-reset", "equal-ballot-refused", "leader-without-quorum"],
      ...["farewell-not-said", "knowledge-not-recorded", "learner-asks-the-first-members", "left-too-early"],
      ...["silence-slept-through", "stalled-leader-stays", "trim-without-members", "voter-asleep"],
    ],
    noProgress,
  ),
  ...recordOf(["change-reported-when-chosen", "transfer-reported-early"], noAdministrators),
  ...recordOf(["same-acceptor-twice", "recovery-too-early"], noEnd),
  ...recordOf(["own-vote-taken-for-chosen"], noCatchingUp),
  ...recordOf(["second-value-in-a-ballot", "second-vote-in-a-fast-ballot", "unverified-commit"], noTime),
  ...recordOf(
    [
      ...["age-from-arrival", "confirmed-for-ever", "deposed-confirmed", "heartbeats-numbered-again"],
      ...["lease-forgotten", "lease-of-a-late-timer", "lease-of-the-newest-heartbeat", "lease-without-margin"],
      ...["promise-in-a-lease", "read-before-recovery", "read-not-awaited", "stale-read", "reads-commute"],
      ...["index-before-recovery", "index-of-a-deposed-leader"],
    ],
    noReads,
  ),
  ...recordOf(["half-a-transaction"], noData),
  ...recordOf(["majority-for-a-fast-ballot"], tooManyOrders),
  ...recordOf(["held-before-it-is-logged"], noRestarts),
  ...recordOf(["classic-ballot-orders-anew", "checkpoint-behind-whatever-there-is"], oneInstance),
  ...recordOf(["auxiliary-never-idle", "snapshot-told-to-auxiliaries"], noHarm),
  ...recordOf(
    [
      ...["snapshot-within-an-instance", "needed-part-dropped", "parts-of-two-snapshots"],
      ...["trimmed-slot-always-accepted", "known-taken-for-held"],
    ],
    noSnapshots,
  ),
  ...recordOf(["vote-of-an-earlier-ballot"], electedTwice),
  ...recordOf(["members-used-at-once", "window-beyond-alpha"], oneSlotInFlight),
  ...recordOf(["cheap-change-at-once", "removed-main-goes-on"], sameMembers),
};

/** Why an exploration cannot find a bug, by its name and the parts that it replaces; undefined when it may. */
export function whyNotFound(name: string, parts: readonly string[]): string | undefined {
  const other = parts.find((part) => !partsExplored.includes(part));
  const reason = other === undefined ? undefined : (partsLeftOut[other] ?? "it is in a part that is not explored");
  return bugsLeftOut[name] ?? reason;
}

function recordOf(names: readonly string[], reason: string): Readonly<Record<string, string>> {
  return Object.fromEntries(names.map((name) => [name, reason]));
}
