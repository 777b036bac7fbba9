/**
 * All metrics of a node, for Prometheus and OpenTelemetry. Names and units follow Prometheus; docs/observability.md
 * explains each metric.
 */
import { backupMetrics } from "./metrics/backup.ts";
import { machineMetrics } from "./metrics/machines.ts";
import { clientMetrics, networkMetrics } from "./metrics/network.ts";
import { slotMetrics } from "./metrics/slots.ts";
import { storageMetrics } from "./metrics/storage.ts";
import { processMetrics } from "./metrics/process.ts";
import type { Metric } from "./metrics/metric.ts";

export const metrics: readonly Metric[] = [
  ...slotMetrics,
  ...clientMetrics,
  ...networkMetrics,
  ...storageMetrics,
  ...machineMetrics,
  ...backupMetrics,
  ...processMetrics,
];
