/** Metrics of the disk: its speed, and what the node stores on it. */
import { syncBounds, type SyncReport } from "@synod/storage/internal";
import type { Observation } from "../observer.ts";
import { fieldOf, only, type Metric, type Sample } from "./metric.ts";
import { statusOf } from "../statuses.ts";

function syncsOf({ threads }: Observation): readonly (readonly [role: string, report: SyncReport])[] {
  return threads.flatMap(({ syncs }) => Object.entries(syncs));
}

/** In Prometheus, each bucket of a histogram also counts the smaller values. */
export function histogramOf(
  labels: Readonly<Record<string, string>>,
  { counts, seconds }: Pick<SyncReport, "counts" | "seconds">,
  bounds = syncBounds,
): readonly Sample[] {
  let count = 0;
  const buckets = counts.map((each, index): Sample => {
    count += each;
    return { series: "bucket", labels: { ...labels, le: String(bounds[index] ?? "+Inf") }, value: count };
  });
  return [...buckets, { series: "sum", labels, value: seconds }, { series: "count", labels, value: count }];
}

function ofLogs(field: string): Metric["read"] {
  return ({ threads }) =>
    threads
      .flatMap(({ roles }) => roles)
      .flatMap(({ role, status }) => {
        const value = status[field];
        return value === undefined ? [] : [{ value: Number(value), labels: { role } }];
      });
}

export const storageMetrics: readonly Metric[] = [
  {
    name: "synod_sync_duration_seconds",
    type: "histogram",
    help: "The duration of a sync of a role's log to disk. Each write waits for one.",
    read: (seen) => syncsOf(seen).flatMap(([role, report]) => histogramOf({ role }, report)),
  },
  {
    name: "synod_sync_running_seconds",
    type: "gauge",
    help: "The duration of the running sync so far; 0 if there is none.",
    read: (seen) => syncsOf(seen).map(([role, { runningSeconds }]) => ({ value: runningSeconds, labels: { role } })),
  },
  {
    name: "synod_sync_waiting_messages",
    type: "gauge",
    help: "Messages of a role that wait for a sync before they leave.",
    read: ofLogs("waitingMessages"),
  },
  {
    name: "synod_dropped_messages_total",
    type: "counter",
    help: "Messages that a role refused because too many were waiting for a sync.",
    read: ofLogs("droppedMessages"),
  },
  {
    name: "synod_store_bytes",
    type: "gauge",
    help: "What the store and machines take of the quota; only with multi and cheap.",
    read: fieldOf("learner", "storeBytes"),
  },
  {
    name: "synod_store_quota_bytes",
    type: "gauge",
    help: "The quota of the store; only with multi and cheap.",
    read: fieldOf("learner", "quotaBytes"),
  },
  {
    name: "synod_store_full",
    type: "gauge",
    help: "1 while the store has no room for the last write that it refused; only with multi and cheap.",
    read: fieldOf("learner", "isStoreFull"),
  },
  {
    name: "synod_machine_bytes",
    type: "gauge",
    help: "The estimated memory of machines; only with multi and cheap.",
    read: fieldOf("learner", "machineBytes"),
  },
  {
    name: "synod_machine_limit_bytes",
    type: "gauge",
    help: "What the executor's heap allows them; only on the leader of multi and cheap.",
    read: fieldOf("learner", "machineLimitBytes"),
  },
  {
    name: "synod_row_bytes",
    type: "gauge",
    help: "What tables, jobs, runs, timers and the stored objects of machines take.",
    read: fieldOf("learner", "rowBytes"),
  },
  {
    name: "synod_row_limit_bytes",
    type: "gauge",
    help: "The limit for that; only on the leader.",
    read: fieldOf("learner", "rowLimitBytes"),
  },
  {
    name: "synod_log_bytes",
    type: "gauge",
    help: "Bytes of a role's log on the disk.",
    read: ofLogs("logBytes"),
  },
  {
    name: "synod_snapshot_bytes",
    type: "gauge",
    help: "Bytes of the node's newest snapshot; 0 when there is none.",
    read: fieldOf("learner", "snapshotBytes"),
  },
  {
    name: "synod_snapshot_slot",
    type: "gauge",
    help: "The slot of the node's newest snapshot; 0 when there is none.",
    read: fieldOf("learner", "snapshotSlot"),
  },
  {
    name: "synod_snapshot_timestamp_seconds",
    type: "gauge",
    help: "The time of the node's newest snapshot, in seconds since 1970.",
    read: (seen) => {
      const { snapshotTime } = statusOf(seen, "learner");
      return only(snapshotTime === undefined ? undefined : Number(snapshotTime) / 1000);
    },
  },
  {
    name: "synod_storage_damages_total",
    type: "counter",
    help: "Damaged parts of logs and damaged snapshots that the role found and does not need.",
    read: ofLogs("storageDamages"),
  },
  {
    name: "synod_snapshots_without_room_total",
    type: "counter",
    help: "Snapshots that were abandoned because the disk was full.",
    read: fieldOf("learner", "snapshotsWithoutRoom"),
  },
];
