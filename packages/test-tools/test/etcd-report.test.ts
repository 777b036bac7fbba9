import { expect, test } from "vitest";
import { showEtcd } from "../src/bench/etcd/compare.ts";

test("the comparison with etcd names the calls that have failed", () => {
  const figures = { opsPerSecond: 1, opsPerServerSecond: 1, clientMicros: 1, p50Ms: 1, p99Ms: 1, failed: 0 };
  const row = { operation: "put", clients: 64, ratio: 1, synod: { ...figures, failed: 7 }, etcd: figures } as const;
  const lines = showEtcd({ version: "3.7.3", payloadBytes: 100, rows: [row], failures: [] }).split("\n");
  expect(lines.filter((line) => line.includes("failed"))).toEqual(["synod: 7 calls of put with 64 clients failed"]);
});
