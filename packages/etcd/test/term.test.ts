/** Patroni refuses a member whose term is lower than one that it has seen in an earlier answer of any member. */
import { performance } from "node:perf_hooks";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EtcdServer } from "../src/index.ts";
import { MemberListRequest, MembersResponse } from "../src/messages/cluster.ts";
import { RawClient } from "./raw-client.ts";
import { newNode } from "./beside-replica.ts";

const report = vi.fn<() => Promise<number>>();
let now = 0;
let server: EtcdServer;

beforeEach(async () => {
  vi.spyOn(performance, "now").mockImplementation(() => now);
  report.mockReset().mockResolvedValue(7);
  const view = async () => ({ leader: 1n, term: await report(), index: 1, appliedIndex: 1, storedBytes: 0 });
  const cluster = { clusterId: 1n, memberId: 1n, view, members: async () => [] };
  server = await EtcdServer.startOn(newNode().ownStore, { cluster, host: "127.0.0.1", port: 0 });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await server.close();
});

async function termAfter(idleMs: number): Promise<number> {
  now += idleMs;
  const answer = await fetch(`http://127.0.0.1:${server.port}/v3/cluster/member/list`, { method: "POST" });
  const { header } = (await answer.json()) as { header: { raft_term: string } };
  return Number(header.raft_term);
}

test("the first answer over gRPC has the term of the cluster", async () => {
  const client = new RawClient(server.port);
  const answer = await client.call("/etcdserverpb.Cluster/MemberList", [MemberListRequest, MembersResponse], {});
  client.close();
  expect(Number(answer.header?.raft_term)).toBe(7);
});

test("a member that was idle during an election answers with the new term", async () => {
  expect(await termAfter(0)).toBe(7);
  report.mockResolvedValue(8);
  expect(await termAfter(2000)).toBe(8);
});

test("a busy member asks once a second, and its calls do not wait for that", async () => {
  await termAfter(0);
  const reported = Promise.withResolvers<number>();
  report.mockReturnValue(reported.promise);
  expect([await termAfter(999), await termAfter(1)]).toEqual([7, 7]);
  reported.resolve(8);
  expect(await termAfter(0)).toBe(8);
  expect(report).toHaveBeenCalledTimes(2);
});

test("the term remains if the reports are older, fail or never arrive", async () => {
  await termAfter(0);
  report.mockResolvedValue(1);
  expect([await termAfter(60_000), await termAfter(0)]).toEqual([7, 7]);
  report.mockRejectedValue(new Error("closed"));
  expect(await termAfter(60_000)).toBe(7);
  report.mockReturnValue(new Promise(() => undefined));
  expect(await termAfter(60_000)).toBe(7);
});
