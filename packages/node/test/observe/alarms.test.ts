/** The alarms of Prometheus, the page for operators and the dashboard say the same, of metrics that there are. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { levels } from "@synod/node/internal";
import { metrics } from "../../src/observe/metrics.ts";

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly summary: string; readonly action: string };
}

interface Panel {
  readonly title: string;
  readonly description?: string;
  readonly targets?: readonly { readonly expr: string }[];
}

const read = (path: string): string => readFileSync(join(import.meta.dirname, "../../../..", path), "utf8");
const page = read("docs/observability.md");
const rules: readonly Rule[] = parse(read("deploy/prometheus/synod.rules.yaml")).groups.flatMap(
  (group: { readonly rules: readonly Rule[] }) => group.rules,
);
const panels: readonly Panel[] = JSON.parse(read("deploy/grafana/synod.json")).panels;
const queriesOf = ({ targets = [] }: Panel): string => targets.map(({ expr }) => expr).join("\n");

/** The names that a query may use: the metrics, the series of histograms, and those that Prometheus adds. */
const series = new Set([
  "up",
  ...metrics.flatMap(({ name, type }) =>
    type === "histogram" ? ["bucket", "sum", "count"].map((each) => `${name}_${each}`) : [name],
  ),
]);
const seriesIn = (query: string): readonly string[] => [
  ...new Set(query.replaceAll(/"[^"]*"/g, "").match(/\b(up|synod_\w+|process_\w+)\b/g)),
];

test.each(rules)("$alert asks for metrics that there are, and the dashboard shows them", ({ alert, expr }) => {
  const asked = seriesIn(expr);
  expect(asked).not.toEqual([]);
  expect(asked.filter((name) => !series.has(name))).toEqual([]);
  const shown = panels.filter(({ description = "" }) => description.includes(`${alert}.`)).map(queriesOf);
  expect(shown).toHaveLength(1);
  expect(seriesIn(shown.join("\n"))).toEqual(expect.arrayContaining([...asked]));
});

test("the dashboard uses only metrics that exist", () => {
  const asked = panels.flatMap((panel) => seriesIn(queriesOf(panel)));
  expect(asked.length).toBeGreaterThan(20);
  expect(asked.filter((name) => !series.has(name))).toEqual([]);
});

test("the page lists all alarms with advice", () => {
  const rows = [...page.matchAll(/^\| `(Synod\w+)` +\| (\w+) +\| (.*?) +\| (.*?) +\|$/gm)].map((row) => row.slice(1));
  expect(rows).toEqual(
    rules.map(({ alert, labels, annotations }) => [alert, labels.severity, annotations.summary, annotations.action]),
  );
});

test("the page lists the events of the log by their levels", () => {
  const rows = [...page.matchAll(/^\| `(info|warn|error)` +\| (.*?) +\|$/gm)];
  const listed = rows.flatMap(([, level, events = ""]) =>
    [...events.matchAll(/`(\w+)`/g)].map(([, event]) => [event, level]),
  );
  expect(Object.fromEntries(listed)).toEqual(levels);
});
