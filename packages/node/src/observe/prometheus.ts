/** Formats the metrics for Prometheus. */
import { AggregatorRegistry, prometheusContentType } from "prom-client";
import { metrics } from "./metrics.ts";
import type { Metric, Sample } from "./metrics/metric.ts";
import type { Observation } from "./observer.ts";

export { prometheusContentType };

/**
 * This registry is made to combine numbers that other processes have counted. Here they come from the node's threads.
 */
export function prometheusText(seen: Observation, shown: readonly Metric[] = metrics): Promise<string> {
  const counted = shown.map(({ name, type, help, read }) => ({
    name,
    type,
    help,
    aggregator: "first",
    values: read(seen).map(({ value, labels = {}, series }: Sample) => ({
      value,
      labels,
      ...(series === undefined ? {} : { metricName: `${name}_${series}` }),
    })),
  }));
  return AggregatorRegistry.aggregate([counted]).metrics();
}
