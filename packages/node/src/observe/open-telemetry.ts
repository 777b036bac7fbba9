/**
 * Passes the metrics to the OpenTelemetry meter of the service that runs the node. An exporter to Prometheus may change
 * their names: it appends the unit, `_ratio` to a gauge with unit `1`, and `_total` to a counter, unless the name
 * already ends like that. The units and instruments here are chosen so that each name stays the same, and the same
 * alarms work.
 *
 * https://opentelemetry.io/docs/specs/otel/compatibility/prometheus_and_openmetrics/#otlp-metric-points-to-prometheus
 */
import type { BatchObservableCallback, Meter, Observable } from "@opentelemetry/api";
import { metrics } from "./metrics.ts";
import { machineMetrics } from "./metrics/machines.ts";
import type { Metric, Sample } from "./metrics/metric.ts";
import type { Observer } from "./observer.ts";

/**
 * OpenTelemetry has no instrument for a histogram that was counted elsewhere. So its three series are reported as
 * up-down counters, because `_total` would be appended to the name of an ordinary counter.
 */
const histogramSeries = ["bucket", "sum", "count"] as const;

/** The SDK repeats the last value of a series for ever. Without these zeros, a node that has stopped would look ready. */
const zeroWithoutNode = ["synod_ready", "synod_known_leader", "synod_is_leader", "synod_has_lease"];
/** For the same reason, a series of these ends with a 0. Otherwise a former leader would keep its dead letters. */
const endingWithZero = new Set(machineMetrics.filter(({ type }) => type === "gauge").map(({ name }) => name));

const observersByMeter = new WeakMap<Meter, Set<Observer>>();

/** Registers the metrics, once for each meter. Returns the set of observers that the meter reads each time it collects. */
export function attachMeter(meter: Meter): Set<Observer> {
  const known = observersByMeter.get(meter);
  if (known !== undefined) return known;
  const observers = new Set<Observer>();
  observersByMeter.set(meter, observers);
  const instruments = new Map(metrics.flatMap((metric) => instrumentsOf(meter, metric)));
  // Some protocols never report a leader, and a 0 would stay for ever.
  const reported = new Set(["synod_ready"]);
  let lastSeries = new Map<string, readonly [name: string, labels: Sample["labels"]]>();
  const read: BatchObservableCallback = async (result) => {
    const series: typeof lastSeries = new Map();
    const report = (name: string, value: number, labels?: Sample["labels"]): void => {
      const instrument = instruments.get(name);
      if (instrument !== undefined) result.observe(instrument, value, labels);
      reported.add(name);
      if (endingWithZero.has(name) && value !== 0) series.set(JSON.stringify([name, labels]), [name, labels]);
    };
    if (observers.size === 0) for (const name of zeroWithoutNode) if (reported.has(name)) report(name, 0);
    for (const seen of await Promise.all(Array.from(observers, (observer) => observer.look()))) {
      for (const metric of metrics)
        for (const sample of metric.read(seen)) report(nameOf(metric, sample.series), sample.value, sample.labels);
    }
    for (const [key, [name, labels]] of lastSeries) if (!series.has(key)) report(name, 0, labels);
    lastSeries = series;
  };
  meter.addBatchObservableCallback(read, [...instruments.values()]);
  return observers;
}

function instrumentsOf(meter: Meter, metric: Metric): readonly (readonly [string, Observable])[] {
  const { name, type, help: description } = metric;
  const unit = unitOf(name);
  if (type === "gauge") return [[name, meter.createObservableGauge(name, { description, unit })]];
  if (type === "counter") return [[name, meter.createObservableCounter(name, { description, unit })]];
  return histogramSeries.map((series) => {
    const own = nameOf(metric, series);
    const options = { description, unit: series === "sum" ? unit : "" };
    return [own, meter.createObservableUpDownCounter(own, options)];
  });
}

function nameOf({ name }: Metric, series: Sample["series"]): string {
  return series === undefined ? name : `${name}_${series}`;
}

/** The unit in the notation of UCUM; undefined for counts. */
function unitOf(name: string): string {
  if (name.includes("_seconds")) return "s";
  return name.includes("_bytes") ? "By" : "";
}
