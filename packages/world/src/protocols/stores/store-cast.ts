/**
 * The common part of the simulations for all protocols that replicate a state machine: clients, replicas, and the
 * condition for the end of a run.
 */
import { limits, type Address } from "@synod/protocol";
import type { Cast, Life, Setting } from "../../protocol.ts";
import type { Tally } from "../../base/tally.ts";
import type { ServiceMessage } from "@synod/protocol";
import type { SessionOptions } from "@synod/client";
import type { Caller, CallerSurroundings } from "../../protocol.ts";
import { drawCrowd, newSessionCrowd, type CrowdOptions } from "./crowd.ts";
import { drawLockCrowd, realLockParts, type LockParts } from "./lock-crowd.ts";
import { keyValueWorkload } from "../../workloads/key-value.ts";
import { drawLongValues } from "../../workloads/long-values.ts";
import type { Workload } from "../../workloads/workload.ts";
import type { ChosenSlots, ReplicaCheckers } from "./replica-checkers.ts";
import type { Replicas } from "./replicas.ts";
import { openRoleLog, type RoleLogParts } from "./role-log.ts";
import { drawStoreCrowd, type StoreParts } from "./store-crowd.ts";

export interface StoreOptions<Message, Entry> {
  readonly setting: Setting;
  readonly nodes: readonly number[];
  readonly checkers: ReplicaCheckers<ChosenSlots>;
  readonly replicas: Replicas<Message, Entry>;
  /** How clients use the protocol. */
  readonly clients: Omit<CrowdOptions, "workload" | "thinkMicroseconds">;
  readonly log?: RoleLogParts;
  readonly locks?: LockParts;
  /** For protocols whose store can have revisions. */
  readonly revisions?: StoreParts;
}

const roles = ["proposer", "acceptor", "learner"] as const;

/** The probability that replicas begin with the store of a new cluster. The others have that of an earlier release. */
const newStoreChance = 0.85;

/** Creates the common part. A protocol adds its roles, their watcher, and the number of nodes that it can lose. */
export function storeCast<Message, Entry>({
  setting,
  nodes,
  checkers,
  replicas,
  clients,
  log,
  locks = realLockParts,
  revisions,
}: StoreOptions<Message, Entry>) {
  const { randomness } = setting;
  const { access } = clients;
  const mayHaveRevisions = access().unordered !== true;
  const { earlierStore = setting.locksAndWatches !== true && !randomness.stream("new-store").chance(newStoreChance) } =
    setting;
  checkers.hasRevisions = mayHaveRevisions && !earlierStore;
  const workload = setting.workload ?? drawWorkload(setting, checkers.hasRevisions);
  const { clients: count, thinkMicroseconds } = drawCrowd(randomness.stream("crowd"));
  const newSessionCaller = newSessionCrowd({
    ...clients,
    workload: checkers.watchedWorkload(workload),
    thinkMicroseconds,
  });
  const lockCrowd = drawLockCrowd({
    setting,
    checkers,
    access,
    parts: locks,
  });
  // The checker of watches does not follow a store whose revisions begin during the run.
  const others =
    lockCrowd.length > 0 || revisions === undefined
      ? lockCrowd
      : drawStoreCrowd({ setting, checkers, access, parts: revisions });
  let made = 0;
  return {
    nodes,
    rolesOf: () => roles,
    clients: count + others.length,
    segmentBytes: randomness.pick([512, 4096, 65_536]),
    model: workload.model,
    needingClocks: ["leases", "locks"],
    consumer: replicas.consumer,
    openLog: (life: Life) => openRoleLog(life, log),
    beforeDamage: (node: number) => checkers.snapshots.beforeDamage(node, replicas.survivingSnapshot(node)),
    newCaller(
      surroundings: CallerSurroundings<ServiceMessage>,
      askReplica?: SessionOptions["askReplica"],
    ): Caller<ServiceMessage> {
      const newCaller = others[made - count] ?? newSessionCaller;
      made += 1;
      return newCaller(surroundings, askReplica);
    },
    unsettled: (isUp: (address: Address) => boolean) => replicas.unsettled(nodes, isUp),
    finalCheck: () => checkers.finish(),
  };
}

function drawWorkload({ randomness, longValues, machine }: Setting, hasRevisions: boolean): Workload {
  if (!longValues || machine !== undefined) return keyValueWorkload;
  return drawLongValues(randomness.stream("long-values"), hasRevisions ? limits.largeStoredBytes : limits.storedBytes);
}

/** The condition for a stable leader: if a quorum hears it, it remains the leader, even if nothing happens. */
export function steadyLeader(
  { consensus }: ReplicaCheckers<ChosenSlots>,
  reached: Tally,
): NonNullable<Cast<never, never, never>["stability"]> {
  return {
    ticks: 300,
    mostChanges: 2,
    leaderChanges: () => reached.get("leader-changes"),
    chosenThrough: () => consensus.chosenThrough,
  };
}
