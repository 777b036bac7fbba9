/** The violation and the faults of a run, for readers who do not know the names of checkers and of faults. */
import { capital } from "@synod/stage/internal";
import { faultKinds, showSeconds, type Fault, type Violation } from "@synod/world/internal";

/** The rule of each checker. */
const rules: Readonly<Partial<Record<string, string>>> = {
  administration: "a change that is reported as done must have happened",
  agreement: "no two different values may be chosen",
  atomicity: "a transaction must commit at all participants or at none",
  ballots: "a ballot belongs to one proposer, which must not use it again after a restart",
  changes: "a watch must report every change once, and in order",
  copies: "enough members must keep a copy of each chosen value",
  damage: "a role must report damage of its disk exactly when there is some",
  delivery: "a learner must deliver each slot once, and in order",
  executors:
    "only one executor may be in charge, and it may answer only from writes that are chosen with no gap before them",
  fencing: "each holder of a lock has a higher token, and only the newest token counts",
  holdings: "a node may say that it has all chosen values only if it has them",
  idle: "auxiliaries must get no messages while all mains answer",
  instances: "a transaction must end as its chosen votes say",
  invariant: "no role may meet a state that its code rules out",
  learning: "only a chosen value may count as chosen",
  leases: "a lease must end neither before its time nor long after it",
  linearizability: "clients must be answered as by a single copy",
  "lock-queues": "clients get a lock in the order of their arrival, and keep it while they renew it",
  locks: "a lock has one holder at a time, who keeps it for its time",
  members: "only the members of a slot may choose its value",
  "node-numbers": "a node must run with one disk only",
  once: "a command must run once, and its client must get the answer of that run",
  "one-cluster": "peers must not found a second cluster",
  p2c: "P2c, a proposer must ask a quorum, and keep the value that may be chosen",
  progress: "once the faults are over, all must go on",
  promises: "an acceptor must not take part in a ballot below one that it has promised",
  durability: "what a role has told must be on its disk",
  quota: "a store must refuse exactly the writes that would let it outgrow its quota",
  ranges: "all pages of a range must show the same revision",
  reads: "a read must be sure to see all that was chosen before it",
  recovery: "after a restart, an acceptor must know what its log says",
  removals: "a member that is listed must not be removed",
  replicas: "replicas that have applied the same slots must be equal",
  reports: "an acceptor must report exactly what it has accepted",
  safety: "a ballot must keep all commands that may be chosen, in their order",
  sessions: "all replicas must know the same sessions, each of one client",
  validity: "only what was asked for may be proposed, and only what was proposed may be accepted",
  versions: "each version of a machine may begin only once, and not after a later one",
  views: "members must agree on each view, by a majority",
  votes: "an acceptor may vote for only one value in a slot and ballot",
  watches: "a watch must miss no change",
};

/** Two checkers are called `stability`. */
function ruleOf({ checker }: Violation, protocol: string): string | undefined {
  if (checker !== "stability") return rules[checker];
  return protocol === "derecho"
    ? "a member may deliver only what all members have on their disks"
    : "a leader that works must stay the leader";
}

/** The rule first, then how it was broken. */
export function tellViolation(violation: Violation, protocol: string): string {
  const { at, message } = violation;
  const rule = ruleOf(violation, protocol);
  // The checker of linearizability writes an operation as `get -> "3" (process 18, 1 to 2 ms)`.
  const how = capital(message.replace(/ -> (.*?) \(process \d+, ([^)]*)\)/, " with the answer $1, from $2,"));
  return `rule broken after ${showSeconds(at)}${rule === undefined ? "" : `: ${rule}`}. ${how}`;
}

/** Peers have faults of their own, whose names may equal those of others. */
export function tellFault({ name, nodes }: Fault, protocol: string): string {
  const title = protocol === "peers" ? undefined : faultKinds.find((kind) => kind.name === name)?.title;
  const where = nodes.length === 0 ? "" : ` at node${nodes.length === 1 ? "" : "s"} ${nodes.join(", ")}`;
  return `${name.replaceAll("-", " ")}${where}${title === undefined ? "" : ` (${title})`}`;
}
