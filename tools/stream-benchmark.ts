/**
 * Writes the section about atomic multicast in docs/benchmarks.md. It compares members that send plain messages with a
 * program without a protocol, and with Multi-Paxos under the same load. This is a part of `npm run benchmarks`, and
 * takes about six minutes.
 */
import type { BenchReport } from "../packages/test-tools/src/bench/bench.ts";
import type { StreamReport } from "../packages/test-tools/src/bench/stream/bench.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

const small = 16;
const large = 1_000_000;
/** The size of the largest value in a store. */
const largeValue = 512 * 1024;

/** The numbers of members, and how many of them send: one or all. */
const sending: readonly (readonly [members: number, senders: number])[] = [
  [1, 1],
  [3, 1],
  [3, 3],
  [8, 1],
  [8, 8],
  [16, 1],
  [16, 16],
];

const derecho = ["--protocol", "derecho", "--operation", "send"];

/**
 * The duration of a run. With many members, it takes a second until all have received the first messages, and there are
 * only a few large messages per second.
 */
function secondsOf(members: number, payloadBytes: number): string {
  return members > 8 ? "6" : payloadBytes === large ? "4" : "1";
}

function streamRow(members: number, senders: number, payloadBytes: number, isDurable = false): string {
  const words = ["--nodes", members, "--senders", senders, "--payload", payloadBytes].map(String);
  const kept = isDurable ? [] : ["--volatile"];
  const asked = [...derecho, ...words, ...kept, "--seconds", secondsOf(members, payloadBytes)];
  const { messagesPerSecond, messagesPerCoreSecond, floor, ...report }: StreamReport = JSON.parse(bench(asked));
  const cells = [
    members,
    senders,
    payloadBytes === large ? "1 MB" : `${payloadBytes} bytes`,
    isDurable ? "durable" : "volatile",
    grouped(messagesPerSecond),
    ((messagesPerSecond * payloadBytes) / 2 ** 20).toFixed(1),
    grouped(messagesPerCoreSecond),
    grouped(floor.messagesPerCoreSecond),
    report.ratioToFloor,
    payloadBytes === large ? report.ratioToCopying : "",
    report.p50Ms,
  ];
  return `| ${cells.join(" | ")} |`;
}

/**
 * Measures calls that wait for their answers. Messages go through one member or through all in turn, and puts go
 * through the leader.
 */
function callRows(payloadBytes: number, clients: number, rows: typeof sending): readonly string[] {
  const load = ["--payload", payloadBytes, "--clients", clients].map(String);
  const measured = (members: number, asked: readonly string[]): readonly string[] => {
    const words = [
      ...asked,
      "--nodes",
      String(members),
      "--placement",
      "node",
      ...load,
      "--volatile",
      "--seconds",
      "2",
    ];
    const { opsPerSecond, opsPerCoreSecond }: BenchReport = JSON.parse(bench(words));
    return [grouped(opsPerSecond), grouped(opsPerCoreSecond)];
  };
  const puts = new Map(
    [...new Set(rows.map(([members]) => members))].map((members) => [members, measured(members, [])]),
  );
  return rows.map(([members, senders]) => {
    const sent = measured(members, [...derecho, "--senders", String(senders)]);
    const what = payloadBytes === small ? `${small} bytes` : "512 KiB";
    return `| ${[members, senders, clients, what, ...sent, ...(puts.get(members) ?? [])].join(" | ")} |`;
  });
}

writeFigures("stream-benchmark.ts", [
  "| members | that send | message | kept | **messages/s at each** | MiB/s at each | per core-second | floor | **ratio** | of copying | p50 ms |",
  "| ---: | ---: | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |",
  ...[small, large].flatMap((payloadBytes) => [
    ...sending.map(([members, senders]) => streamRow(members, senders, payloadBytes)),
    streamRow(3, 3, payloadBytes, true),
  ]),
  "",
  "Both protocols have the same load: in memory, a thread for each node, and one message or put under way for each client. In",
  "`derecho`, the members exchange only the place of a message in memory. In Multi-Paxos, the leader sends the values themselves,",
  "and each node stores them.",
  "",
  "| members | that send | clients | each | derecho: messages/s | per core-second | Multi-Paxos: puts/s | per core-second |",
  "| ---: | ---: | ---: | --- | ---: | ---: | ---: | ---: |",
  ...callRows(small, 4096, sending),
  ...callRows(
    largeValue,
    16,
    sending.filter(([members, senders]) => members === senders),
  ),
]);
