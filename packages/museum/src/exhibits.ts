/**
 * All exhibits there are.
 */
import { durabilityExhibits } from "./roles/acceptor-durability.ts";
import { promiseExhibits } from "./roles/acceptor-promises.ts";
import { byzantineExhibits } from "./protocols/byzantine.ts";
import { cheapExhibits } from "./protocols/cheap.ts";
import { clientExhibits } from "./clients/clients.ts";
import { commitExhibits } from "./protocols/commit.ts";
import { derechoExhibits } from "./protocols/derecho.ts";
import { electionExhibits } from "./roles/election.ts";
import { executorExhibits } from "./roles/executors.ts";
import { rowExhibits } from "./disks/rows.ts";
import type { Exhibit } from "./exhibit.ts";
import { fastQuorumExhibits } from "./protocols/fast-quorums.ts";
import { fastValueExhibits } from "./protocols/fast-values.ts";
import { historyExhibits } from "./protocols/generalized.ts";
import { fastByzantineExhibits } from "./protocols/fast-byzantine.ts";
import { learnerExhibits } from "./roles/learner.ts";
import { lockExhibits } from "./clients/locks.ts";
import { leaseExhibits } from "./roles/leases.ts";
import { logDamageExhibits } from "./disks/log-damage.ts";
import { logErrorExhibits } from "./disks/log-errors.ts";
import { logRoomExhibits } from "./disks/log-room.ts";
import { logRecoveryExhibits } from "./disks/log-recovery.ts";
import { logExhibits } from "./disks/log.ts";
import { peerExhibits } from "./peers/peers.ts";
import { ballotExhibits } from "./roles/proposer-ballots.ts";
import { quorumExhibits } from "./roles/proposer-quorums.ts";
import { sleepExhibits } from "./roles/sleep.ts";
import { stallExhibits } from "./roles/stalls.ts";
import { valueExhibits } from "./roles/proposer-values.ts";
import { readIndexExhibits } from "./roles/read-indexes.ts";
import { readExhibits } from "./roles/reads.ts";
import { reconfigurationExhibits } from "./roles/reconfiguration.ts";
import { administrationExhibits } from "./roles/administration.ts";
import { farewellExhibits } from "./roles/farewells.ts";
import { manyCallsExhibits } from "./clients/many-calls.ts";
import { oldLeaderExhibits } from "./roles/old-leaders.ts";
import { unfinishedChangeExhibits } from "./roles/unfinished-changes.ts";
import { quotaExhibits } from "./clients/quota.ts";
import { renameExhibits } from "./disks/renames.ts";
import { revisionExhibits } from "./clients/revisions.ts";
import { sessionExhibits } from "./clients/sessions.ts";
import { snapshotDamageExhibits } from "./disks/snapshots-damage.ts";
import { snapshotInstallExhibits } from "./disks/snapshots-install.ts";
import { snapshotExhibits } from "./disks/snapshots.ts";
import { watchExhibits } from "./clients/watches.ts";

const all: readonly Exhibit[] = [
  ...durabilityExhibits,
  ...promiseExhibits,
  ...ballotExhibits,
  ...quorumExhibits,
  ...valueExhibits,
  ...learnerExhibits,
  ...readExhibits,
  ...readIndexExhibits,
  ...leaseExhibits,
  ...electionExhibits,
  ...stallExhibits,
  ...sleepExhibits,
  ...oldLeaderExhibits,
  ...reconfigurationExhibits,
  ...unfinishedChangeExhibits,
  ...farewellExhibits,
  ...administrationExhibits,
  ...executorExhibits,
  ...rowExhibits,
  ...cheapExhibits,
  ...logExhibits,
  ...logRecoveryExhibits,
  ...logErrorExhibits,
  ...logRoomExhibits,
  ...logDamageExhibits,
  ...snapshotExhibits,
  ...snapshotInstallExhibits,
  ...snapshotDamageExhibits,
  ...renameExhibits,
  ...sessionExhibits,
  ...clientExhibits,
  ...manyCallsExhibits,
  ...lockExhibits,
  ...watchExhibits,
  ...revisionExhibits,
  ...quotaExhibits,
  ...byzantineExhibits,
  ...fastByzantineExhibits,
  ...commitExhibits,
  ...fastQuorumExhibits,
  ...fastValueExhibits,
  ...historyExhibits,
  ...derechoExhibits,
  ...peerExhibits,
];

/** A directed search leaves out everything that its options do not ask for, because that would only delay it. */
function directed(options: NonNullable<Exhibit["options"]>): NonNullable<Exhibit["options"]> {
  const plain = { locksAndWatches: false, leasesAndTransactions: false, cornerCases: false, longValues: false };
  return { ...(options.faults === undefined && { membersChange: false }), ...plain, separateNodes: false, ...options };
}

/** The exhibits in the order of a tour: first the roles of the protocols, then storage and clients. */
export const exhibits: readonly Exhibit[] = all.map((exhibit) =>
  exhibit.options === undefined ? exhibit : { ...exhibit, options: directed(exhibit.options) },
);
