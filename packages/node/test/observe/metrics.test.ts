import type { Meter } from "@opentelemetry/api";
import { DataPointType, MeterProvider, type MetricData } from "@opentelemetry/sdk-metrics";
import { newClusterName } from "@synod/cluster/internal";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { metrics } from "../../src/observe/metrics.ts";
import { machineMetrics, rowsByTable } from "../../src/observe/metrics/machines.ts";
import { attachMeter } from "../../src/observe/open-telemetry.ts";
import { patient, soon } from "../patience.ts";
import { makeFolders, newThreeNodes } from "../three-nodes.ts";
import { observed } from "./observations.ts";
import { Reader } from "./reader.ts";

const page = readFileSync(join(import.meta.dirname, "../../../../docs/observability.md"), "utf8");

test("the docs describe every metric with its own help text", () => {
  const rows = [...page.matchAll(/^\| `((?:synod|process)_\w+)` +\| (\w+) +\| (.*?) +\|$/gm)];
  const documented = rows.map(([, name, type, help]) => ({ name, type, help }));
  expect(documented).toEqual(metrics.map(({ name, type, help }) => ({ name, type, help })));
});

test.each([
  ["synod_authority_end_timestamp_seconds", { certificateEnds: 1000, authorityEnds: 7000 }, 7],
  ["synod_backup_failing", { backup: { target: "b", isWriting: true, failure: "EIO" } }, 1],
  ["synod_backup_failing", { backup: { target: "b", isWriting: true } }, 0],
  ["synod_backup_failing", { backup: { target: "b", isWriting: false, failure: "EIO" } }, 1],
])("%s of %j is %i", (name, seen, value) => {
  const metric = metrics.find((each) => each.name === name);
  expect(metric?.read({ ...observed(), ...seen })).toEqual([{ value }]);
});

/**
 * What a metric is called in Prometheus that comes there by way of OpenTelemetry, as the normalizeName of
 * github.com/prometheus/otlptranslator 1.0.0 has it, which the collector and Prometheus use: as far as these units go.
 */
function nameInPrometheus({ descriptor: { name, unit }, ...data }: MetricData): string {
  const words = name.split("_").filter((word) => word !== "");
  const unitWord = new Map([
    ["s", "seconds"],
    ["By", "bytes"],
  ]).get(unit);
  if (unitWord !== undefined && !words.includes(unitWord)) words.push(unitWord);
  const ending =
    data.dataPointType === DataPointType.SUM && data.isMonotonic
      ? "total"
      : data.dataPointType === DataPointType.GAUGE && unit === "1"
        ? "ratio"
        : undefined;
  return [...words.filter((word) => word !== ending), ...(ending === undefined ? [] : [ending])].join("_");
}

test("three nodes report the same values to Prometheus and OpenTelemetry", async () => {
  const reader = new Reader();
  const meter: Meter = new MeterProvider({ readers: [reader] }).getMeter("test");
  await using world = await newThreeNodes({ reads: "leased" });
  await makeFolders(world);
  const nodes = await Promise.all([1, 2, 3].map((node) => world.start(node, node === 1 ? { meter } : {})));
  await using cluster = await world.connect();
  const client = cluster.client();
  await client.put("city", "Vienna", patient);
  expect(await client.get("city", patient)).toBe("Vienna");

  const port = (await vi.waitUntil(() => nodes[0]?.observedAt, soon))?.port;
  const ask = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  await expect.poll(() => ask("/readyz")).toBe("ready\n");
  let text = "";
  const sample = (name: string): number => Number(new RegExp(`^${name} (.*)$`, "m").exec(text)?.[1]);
  await vi.waitFor(async () => {
    text = await ask("/metrics");
    expect(sample("synod_applied_slot")).toBeGreaterThan(0);
    expect(sample("synod_connected_nodes")).toBe(2);
    expect(sample("synod_members")).toBe(3);
    expect(sample("synod_clients")).toBe(1);
    expect(sample('synod_sync_duration_seconds_count{role="acceptor"}')).toBeGreaterThan(0);
  }, soon);
  const untold = metrics.filter(({ name }) => !text.includes(`\n${name}`)).map(({ name }) => name);
  // There is no view, no certificate, no snapshot yet, and no backup.
  const absent = [
    "synod_view",
    "synod_certificate_end_timestamp_seconds",
    "synod_authority_end_timestamp_seconds",
    "synod_machine_limit_bytes",
    "synod_row_bytes",
    "synod_row_limit_bytes",
    "synod_snapshot_timestamp_seconds",
  ];
  // No executor starts in a cluster without machines.
  const ofMachines = machineMetrics.map(({ name }) => name).filter((name) => name !== "synod_executor_running_seconds");
  const ofBackup = ["synod_backup_writing", "synod_backup_behind_seconds", "synod_backup_failing"];
  expect(untold).toEqual([...absent, ...ofMachines, ...ofBackup]);
  expect(text).not.toContain('thread="executor"');

  const { resourceMetrics, errors } = await reader.collect();
  expect(errors).toEqual([]);
  const collected = resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  const applied = collected.find(({ descriptor }) => descriptor.name === "synod_applied_slot");
  expect(applied?.dataPoints[0]?.value).toBeGreaterThanOrEqual(sample("synod_applied_slot"));
  const series = new Set(collected.map(nameInPrometheus));
  expect([...series].sort()).toEqual([...new Set(text.match(/^(?:synod|process)_\w+/gm))].sort());

  await nodes[0]?.close();
  const afterwards = (await reader.collect()).resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  const valuesOf = (name: string) =>
    afterwards.find(({ descriptor }) => descriptor.name === name)?.dataPoints.map(({ value }) => value);
  expect(["synod_ready", "synod_known_leader"].map(valuesOf)).toEqual([[0], [0]]);
});

test("the 100 largest tables have series of their own, and the others one together", () => {
  const empty = { key: ["id"], indexes: [], progress: undefined };
  const tables = Array.from({ length: 103 }, (_, at) => ({ ...empty, name: `table${at + 1}`, rows: at + 1 }));
  expect(rowsByTable([{ name: "shop", tables }]).slice(99)).toEqual([
    { value: 4, labels: { machine: "shop", table: "table4" } },
    { value: 6, labels: { machine: "", table: "" } },
  ]);
});

test("a meter without a node reports only that it is not ready, because its protocol may have no leader", async () => {
  const reader = new Reader();
  attachMeter(new MeterProvider({ readers: [reader] }).getMeter("test"));
  const collected = (await reader.collect()).resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  expect(collected).toMatchObject([{ descriptor: { name: "synod_ready" }, dataPoints: [{ value: 0 }] }]);
});

test("the metrics show the quota, and that the store refuses writes until keys are deleted", async () => {
  const quotaBytes = 2 ** 20;
  await using world = await newThreeNodes({ quotaBytes, cluster: newClusterName() });
  await makeFolders(world);
  const [node] = await Promise.all([1, 2, 3].map((number) => world.start(number)));
  await using cluster = await world.connect();
  const client = cluster.client();
  const port = (await vi.waitUntil(() => node?.observedAt, soon))?.port;
  const sample = async (name: string): Promise<number> => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    return Number(new RegExp(`^${name} (.*)$`, "m").exec(text)?.[1]);
  };
  const value = new Uint8Array(900_000);
  await expect.poll(() => sample("synod_store_quota_bytes"), soon).toBe(quotaBytes);
  await client.put("first", value, patient);
  await expect.poll(() => sample("synod_store_bytes"), soon).toBeGreaterThan(value.length);
  expect(await sample("synod_store_full")).toBe(0);
  await expect(client.put("second", value, patient)).rejects.toThrow("quota");
  await expect.poll(() => sample("synod_store_full"), soon).toBe(1);
  await client.delete("first", patient);
  await expect.poll(() => sample("synod_store_full"), soon).toBe(0);
});
