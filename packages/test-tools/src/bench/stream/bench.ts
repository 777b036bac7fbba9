/**
 * `synod bench --operation send`: members send plain messages as fast as all members can receive them. The same work
 * without a protocol is measured for comparison.
 */
import type { Placement } from "@synod/actors";
import { Cluster, type StartError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join } from "node:path";
import { createHistogram, performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { attempt, type ProgramError } from "@synod/cli/failure";
import { clusterOptionsOf, makeFolder, type ClusterSettings } from "../bench.ts";
import { CostMeter, type Costs } from "../costs.ts";
import { rounded, type Measurement } from "../measure.ts";
import { clusterStream } from "./cluster.ts";
import { startStreamFloor } from "./floor.ts";
import type { Stream, StreamSettings } from "./stream.ts";

export interface StreamBenchSettings extends ClusterSettings, StreamSettings {
  readonly seconds: number;
  readonly volatile: boolean;
  readonly data: string | undefined;
}

/**
 * One operation is a message that all members have received, so the slowest member counts. Latencies are from writing
 * to receiving.
 */
export interface StreamMeasurement extends Measurement {
  /** The same as `opsPerSecond` and `opsPerCoreSecond`. */
  readonly messagesPerSecond: number;
  readonly messagesPerCoreSecond: number;
}

/** The output of `--json`. */
export interface StreamReport extends StreamMeasurement, Costs {
  readonly protocol: string;
  readonly operation: "send";
  readonly nodes: number;
  readonly placement: Placement;
  readonly senders: number;
  /** One client for each member that sends. */
  readonly clients: number;
  readonly payloadBytes: number;
  readonly durable: boolean;
  /** The same messages through the same rings, in memory and without a protocol. */
  readonly floor: StreamMeasurement;
  /** Messages per core-second, divided by those of the floor. */
  readonly ratioToFloor: number;
  /** The median latency, divided by that of the floor. */
  readonly p50RatioToFloor: number;
  /** How many bytes one core copies in a second, one value at a time. */
  readonly copiedBytesPerSecond: number;
  /** Bytes per core-second, divided by `copiedBytesPerSecond`. */
  readonly ratioToCopying: number;
}

/** The cluster and the floor are measured in turns, so that other work on this machine slows both equally. */
const rounds = 4;

export const benchStream = Effect.fnUntraced(function* (
  settings: StreamBenchSettings,
): Effect.fn.Return<StreamReport, StartError | ProgramError, Scope.Scope> {
  const { protocol, nodes, placement, senders, payloadBytes, volatile, seconds } = settings;
  const folder = yield* makeFolder(settings.data);
  const data = volatile ? {} : { data: join(folder, "cluster") };
  const cluster = yield* Cluster.scoped({ ...clusterOptionsOf(settings), ...data });
  const { promise: failure, reject } = Promise.withResolvers<never>();
  failure.catch(() => undefined);
  const stream = yield* attempt(async () => clusterStream(cluster, settings, reject));
  yield* attempt(() => stream.ready());
  const floor = yield* startStreamFloor(settings);
  const own = new StreamMeter(stream);
  const bare = new StreamMeter(floor);
  const costs = new CostMeter(cluster);
  const copying: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const run = (meter: StreamMeter) =>
      attempt(() => Promise.race([failure, meter.round((seconds * 1000) / rounds, failure, reject)]));
    yield* costs.round(run(own));
    yield* run(bare);
    copying.push(copiedBytesPerSecond());
  }
  const measured = own.report();
  const floorMeasured = bare.report();
  const copiedBytes = Math.max(...copying);
  return {
    protocol,
    operation: "send",
    nodes,
    placement,
    senders,
    clients: senders,
    payloadBytes,
    durable: !volatile,
    ...measured,
    ...costs.report(own.seen, measured.opsPerSecond),
    floor: floorMeasured,
    ratioToFloor: rounded(measured.messagesPerCoreSecond / floorMeasured.messagesPerCoreSecond, 3),
    p50RatioToFloor: rounded(measured.p50Ms / floorMeasured.p50Ms, 2),
    copiedBytesPerSecond: copiedBytes,
    ratioToCopying: rounded((measured.messagesPerCoreSecond * payloadBytes) / copiedBytes, 3),
  };
});

class StreamMeter {
  readonly #stream: Stream;
  #messages = 0;
  #seconds = 0;
  #cpuSeconds = 0;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  /** How many messages every member has received, including the warm-up. */
  get seen(): number {
    return Math.max(1, Math.min(...this.#stream.viewers.map(({ seen }) => seen)));
  }

  /**
   * Warms up for a fifth of the time, measures, and waits for messages that are still on their way. It measures for
   * longer if a member has not received any message in that time.
   */
  async round(milliseconds: number, failure: Promise<never>, failed: (reason: unknown) => void): Promise<void> {
    const stop = this.#stream.send(failed);
    await setTimeout(milliseconds / 5);
    const before = this.#stream.viewers.map(({ seen }) => seen);
    const received = (): number =>
      Math.min(...this.#stream.viewers.map(({ seen }, index) => seen - (before[index] ?? 0)));
    const from = performance.now();
    const cpuFrom = process.cpuUsage();
    do await Promise.race([failure, setTimeout(milliseconds)]);
    while (received() === 0);
    const cpu = process.cpuUsage(cpuFrom);
    this.#seconds += (performance.now() - from) / 1000;
    this.#cpuSeconds += (cpu.user + cpu.system) / 1e6;
    this.#messages += received();
    await stop();
  }

  report(): StreamMeasurement {
    const times = createHistogram({ lowest: 1, highest: 60e9, figures: 3 });
    for (const { histogram } of this.#stream.viewers) times.add(histogram);
    const opsPerSecond = Math.round(this.#messages / this.#seconds);
    const opsPerCoreSecond = Math.round(this.#messages / this.#cpuSeconds);
    return {
      operations: this.#messages,
      seconds: rounded(this.#seconds, 2),
      opsPerSecond,
      messagesPerSecond: opsPerSecond,
      cpuSeconds: rounded(this.#cpuSeconds, 2),
      opsPerCoreSecond,
      messagesPerCoreSecond: opsPerCoreSecond,
      p50Ms: rounded(times.percentile(50) / 1e6, 3),
      p99Ms: rounded(times.percentile(99) / 1e6, 3),
      p999Ms: rounded(times.percentile(99.9) / 1e6, 3),
    };
  }
}

/** This is much larger than the processor's caches. */
const copiedBytes = 64 * 1024 * 1024;
const pieceBytes = 1024 * 1024;

function copiedBytesPerSecond(): number {
  const piece = new Uint8Array(pieceBytes).fill(1);
  const target = new Uint8Array(copiedBytes).fill(1);
  const cpuFrom = process.cpuUsage();
  for (let at = 0; at < copiedBytes; at += pieceBytes) target.set(piece, at);
  const { user, system } = process.cpuUsage(cpuFrom);
  return Math.round((copiedBytes / Math.max(1, user + system)) * 1e6);
}

export function showStream(report: StreamReport): string {
  const { floor } = report;
  const mebibytes = ({ messagesPerSecond }: StreamMeasurement): string =>
    ((messagesPerSecond * report.payloadBytes) / 2 ** 20).toFixed(1);
  const rows: readonly (readonly [string, string, string])[] = [
    ["", "synod", "floor"],
    ["messages per second", String(report.messagesPerSecond), String(floor.messagesPerSecond)],
    ["MiB per second", mebibytes(report), mebibytes(floor)],
    ["messages per core-second", String(report.messagesPerCoreSecond), String(floor.messagesPerCoreSecond)],
    ["processor seconds", String(report.cpuSeconds), String(floor.cpuSeconds)],
    ["p50 ms", String(report.p50Ms), String(floor.p50Ms)],
    ["p99 ms", String(report.p99Ms), String(floor.p99Ms)],
  ];
  return [
    `${report.protocol}, ${report.nodes} members, ${report.senders} of them send, ${report.durable ? "durable" : "volatile"}, ` +
      `in one process; ${report.payloadBytes}-byte messages, each seen by all, ${report.seconds} s`,
    ...rows.map(([name, own, bare]) => `${name.padEnd(26)}${own.padStart(12)}${bare.padStart(12)}`.trimEnd()),
    `ratio to floor: ${report.ratioToFloor} in messages per core-second; ${report.ratioToCopying} of what a core copies`,
  ].join("\n");
}
