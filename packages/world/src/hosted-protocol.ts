/** Gives some runs of Multi-Paxos to queues and schedules, to machines, to a table, or to a full quota. In the others, a lock may be a semaphore. */
import { jobCast } from "./jobs/job-cast.ts";
import { fullStoreCast, type FullStoreParts } from "./protocols/multi/full-store.ts";
import { newMultiProtocol, type MultiProtocol } from "./protocols/multi/multi.ts";
import type { HostingParts } from "./machines/hosting.ts";
import { fullMachinesCast, machineCast, tableCast } from "./machines/machine-cast.ts";

/** The probability of jobs, if nothing else was drawn or asked for that their clients would replace. */
const jobsChance = 1 / 5;
/** The probability of machines, on that condition. */
const machinesChance = 1 / 8;
/** The share of these runs whose machine has a table. */
const tablesChance = 1 / 2;
/** The probability of a full store, on that condition. */
const fullStoreChance = 1 / 12;
const fullMachinesChance = 1 / 12;

const situations = {
  "batches-undone": "an executor loses its epoch before its batches are chosen",
  "batches-refused": "the log has a part of a batch twice, after a gap, or from an earlier epoch",
  "batches-in-parts": "a batch has several parts",
  "bases-rewritten": "an executor writes a new base of a machine",
  "rows-ahead": "after a restart, the stored rows are ahead of their replica",
  "rows-cut": "a crash or damage takes the last commits of rows",
  "rows-discarded": "a running node finds its rows damaged",
  "rows-imported": "the rows of a snapshot replace the stored ones",
  "indexes-awaited": "a call needs an index that is still being filled",
  "executors-ended": "an executor ends during a turn",
  "machine-migrate": "a node with newer code migrates a machine",
  "machine-reads-stale": "an executor that is not in charge answers a query",
  "machine-versions-skipped": "a migration skips a version",
  "machine-migrations-chained": "the migration of a previous version runs first",
  "turns-deposed": "a leader loses its place in the middle of its executor's turn",
  "machines-full-again": "machines refuse commands again and again, because they have reached the quota",
  "transactions-full-again": "a full store refuses a transaction again and again",
  "semaphores-shared": "a semaphore has several holders",
  "lock-waiters-in-order": "a client must wait although a lock has room, because another came first",
  "stores-full": "a store refuses a write, because it has reached its quota",
};

/** @param parts parts that replace the real ones */
export function newHostedProtocol(parts: Partial<HostingParts & FullStoreParts> = {}): MultiProtocol {
  const protocol = newMultiProtocol({ lockSize: (randomness) => randomness.pick([1, 1, 2]) });
  return {
    ...protocol,
    situations: { ...protocol.situations, ...situations },
    cast(setting) {
      const { machine, workload, locksAndWatches, leasesAndTransactions, earlierStore, randomness } = setting;
      const asked = [machine, workload, locksAndWatches, leasesAndTransactions, earlierStore];
      if (asked.some((each) => each !== undefined) || setting.isMild || setting.longValues)
        return protocol.cast(setting);
      if (!setting.membersChange && randomness.stream("jobs").chance(jobsChance)) return jobCast(setting, [], parts);
      if (randomness.stream("executors").chance(machinesChance))
        return (randomness.stream("tables").chance(tablesChance) ? tableCast : machineCast)(setting, parts);
      if (randomness.stream("full-store").chance(fullStoreChance)) return fullStoreCast(setting, parts);
      if (randomness.stream("full-machines").chance(fullMachinesChance)) return fullMachinesCast(setting, parts);
      return protocol.cast(setting);
    },
  };
}
