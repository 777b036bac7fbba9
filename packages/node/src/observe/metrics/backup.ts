/** Metrics of the continuous backup. */
import { only, type Metric } from "./metric.ts";

export const backupMetrics: readonly Metric[] = [
  {
    name: "synod_backup_writing",
    type: "gauge",
    help: "1 if the node writes the continuous backup now, as the leader does; only with a backup.",
    read: ({ backup }) => only(backup && Number(backup.isWriting)),
  },
  {
    name: "synod_backup_behind_seconds",
    type: "gauge",
    help: "Writes of this many last seconds may not be in the backup yet; only on the node that writes it.",
    read: ({ backup }) => only(backup?.behindSeconds),
  },
  {
    name: "synod_backup_failing",
    type: "gauge",
    help: "1 if the node cannot write the backup, or could not as the leader; only with a backup.",
    read: ({ backup }) => only(backup && Number(backup.failure !== undefined)),
  },
];
