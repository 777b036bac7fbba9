/**
 * Writes docs/benchmarks.md from runs of `synod bench`: `npm run benchmarks`. It takes about twenty minutes on an idle
 * machine.
 */
import { protocols } from "@synod/actors";
import type { BenchReport } from "../packages/test-tools/src/bench/bench.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

/** Runs of every protocol. One client shows the cost of a single command, and many clients show the throughput. */
const familyRuns = [
  ["--clients", "1"],
  ["--clients", "1", "--volatile"],
  ["--clients", "512"],
  ["--clients", "512", "--volatile"],
];
/** Runs of Byzantine Paxos, which signs its messages, with signatures in both places. */
const signingRuns = [
  ["--clients", "1"],
  ["--clients", "512"],
  ["--clients", "4096"],
].flatMap((load) =>
  [[], ["--volatile"]].flatMap((kept) =>
    ["inline", "pool"].map((place) => ["--protocol", "byzantine", "--signatures", place, ...load, ...kept]),
  ),
);
const clients = [4096, 512, 64, 1];
const runs = clients.flatMap((count) =>
  ["role", "node"].flatMap((placement) =>
    [["--volatile"], []].map((kept) => ["--clients", String(count), "--placement", placement, ...kept]),
  ),
);

const heading = [
  "| clients | placement | kept | commands/s | **per core-second** | floor | **ratio** | p50 ms | p99 ms | floor p50 | batch | syncs/s |",
  "| ---: | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |",
];

function row(report: BenchReport): string {
  const cells = [
    report.clients,
    report.placement,
    report.durable ? "durable" : "volatile",
    grouped(report.opsPerSecond),
    grouped(report.opsPerCoreSecond),
    grouped(report.floor.opsPerCoreSecond),
    report.ratioToFloor,
    report.p50Ms,
    report.p99Ms,
    report.floor.p50Ms,
    report.meanBatch,
    grouped(report.syncsPerSecond),
  ];
  return `| ${cells.join(" | ")} |`;
}

const familyHeading = [
  "| protocol | nodes | clients | kept | message delays | messages per command | p50 ms | p99 ms | commands/s | **per core-second** | floor | **ratio** | batch |",
  "| --- | ---: | ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |",
];

function familyRow(report: BenchReport): string {
  const cells = [
    report.protocol,
    report.nodes,
    report.clients,
    report.durable ? "durable" : "volatile",
    report.messageDelays,
    report.messagesPerCommand,
    report.p50Ms,
    report.p99Ms,
    grouped(report.opsPerSecond),
    grouped(report.opsPerCoreSecond),
    grouped(report.floor.opsPerCoreSecond),
    report.ratioToFloor,
    report.meanBatch === 0 ? "" : report.meanBatch,
  ];
  return `| ${cells.join(" | ")} |`;
}

const signingHeading = [
  "| clients | kept | signatures | p50 ms | p99 ms | commands/s | **per core-second** | floor | **ratio** | batch |",
  "| ---: | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |",
];

function signingRow(report: BenchReport): string {
  const cells = [
    report.clients,
    report.durable ? "durable" : "volatile",
    report.signatures === "pool" ? "on the pool" : "inline",
    report.p50Ms,
    report.p99Ms,
    grouped(report.opsPerSecond),
    grouped(report.opsPerCoreSecond),
    grouped(report.floor.opsPerCoreSecond),
    report.ratioToFloor,
    report.meanBatch,
  ];
  return `| ${cells.join(" | ")} |`;
}

/** Other operations than small puts, and other sizes. */
const askedRuns: readonly (readonly [asked: string, clients: number, ...words: string[]])[] = [
  ["put", 512],
  ["get, confirmed by a quorum", 512, "--operation", "get"],
  ["get, under a lease", 512, "--operation", "get", "--reads", "leased"],
  ["get, up to a second old", 512, "--operation", "stale-get"],
  ["nine gets to a put", 512, "--operation", "mixed"],
  ["command of a JSON machine", 512, "--operation", "command"],
  ["put, a million keys", 512, "--keys", "1000000"],
  ["put, 1 KiB", 512, "--payload", "1024"],
  ["put, 64 KiB", 64, "--payload", "65536"],
  ["put, 512 KiB", 16, "--payload", "524288"],
];

const askedHeading = [
  "| asked | clients | kept | per second | **per core-second** | MiB/s | p50 ms | p99 ms |",
  "| --- | ---: | --- | ---: | ---: | ---: | ---: | ---: |",
];

function askedRow(asked: string, report: BenchReport): string {
  const cells = [
    asked,
    report.clients,
    report.durable ? "durable" : "volatile",
    grouped(report.opsPerSecond),
    grouped(report.opsPerCoreSecond),
    report.operation === "put" ? ((report.opsPerSecond * report.payloadBytes) / 2 ** 20).toFixed(1) : "",
    report.p50Ms,
    report.p99Ms,
  ];
  return `| ${cells.join(" | ")} |`;
}

const reports = runs.map((words): BenchReport => JSON.parse(bench(["--seconds", "6", ...words])));
const family = [...protocols.keys()].flatMap((name) =>
  familyRuns.map((words): BenchReport => JSON.parse(bench(["--protocol", name, "--seconds", "2", ...words]))),
);
const signing = signingRuns.map((words): BenchReport => JSON.parse(bench(["--seconds", "3", ...words])));
const asked = askedRuns.flatMap(([name, count, ...words]) =>
  [[], ["--volatile"]].map((kept) =>
    askedRow(name, JSON.parse(bench(["--seconds", "3", "--clients", String(count), ...kept, ...words]))),
  ),
);
writeFigures("benchmarks.ts", [
  ...heading,
  ...reports.map(row),
  "",
  "## All protocols",
  "",
  "Each protocol runs with the number of nodes that survives one failure, and with a thread for each role. With one client, each",
  "command travels alone, so its messages show the cost of the protocol. The floor is the route through a leader with as many",
  "nodes, whatever the protocol.",
  "",
  ...familyHeading,
  ...family.map(familyRow),
  "",
  "## Signatures",
  "",
  "Byzantine Paxos with four nodes and a thread for each role. Signatures are made and verified either in the threads of the",
  "roles (inline) or in a pool that all nodes share, with one thread fewer than there are processors. Both work in batches: all",
  "messages of a turn are signed together, and messages that arrive during a verification form the next batch. The pool helps if",
  "there are more processors than busy roles. On two processors it only adds a step.",
  "",
  ...signingHeading,
  ...signing.map(signingRow),
  "",
  "## Other operations, and larger values",
  "",
  "Three nodes with a thread for each role. Values have 16 bytes unless the row says otherwise.",
  "",
  ...askedHeading,
  ...asked,
]);
