import { MeterProvider } from "@opentelemetry/sdk-metrics";
import { newClusterName } from "@synod/cluster/internal";
import type { Node } from "@synod/node";
import { expect, test, vi } from "vitest";
import { account } from "../accounts.ts";
import { patient, soon } from "../patience.ts";
import { makeFolders, newThreeNodes } from "../three-nodes.ts";
import { broken } from "./broken-machine.ts";
import { Reader } from "./reader.ts";
import { notes } from "./table-machine.ts";

/** The values by series, as Prometheus gets them. */
async function scrape(node: Node | undefined): Promise<Readonly<Record<string, number>>> {
  const port = (await vi.waitUntil(() => node?.observedAt, soon))?.port;
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return Object.fromEntries([...text.matchAll(/^(\w.*) (\S+)$/gm)].map(([, name, value]) => [name, Number(value)]));
}

test("only the leader reports machines and queues, also while a call is stuck and after a handover", async () => {
  const reader = new Reader();
  const meter = new MeterProvider({ readers: [reader] }).getMeter("test");
  const collectedJobs = async (): Promise<unknown> => {
    const collected = (await reader.collect()).resourceMetrics.scopeMetrics.flatMap(({ metrics }) => metrics);
    const points = collected.find(({ descriptor }) => descriptor.name === "synod_queue_jobs")?.dataPoints ?? [];
    return Math.max(...points.map(({ value }) => Number(value)));
  };
  await using world = await newThreeNodes({ cluster: newClusterName(), callLimitMs: 3000 });
  await makeFolders(world);
  const machines = [account, broken, notes];
  const nodes = await Promise.all([1, 2, 3].map((n) => world.start(n, { machines, ...(n === 1 && { meter }) })));
  await using cluster = await world.connect();
  const ofNodes = async (series: string): Promise<unknown> =>
    (await Promise.all(nodes.map(scrape))).map((values) => values[series]);
  const ofLeader = async (series: string): Promise<number | undefined> => (await scrape(nodes[0]))[series];
  await expect(cluster.clientOf(broken).touch(undefined, patient)).rejects.toThrow("initial failed");
  await cluster.transferLeadership(1, patient);
  await cluster.queue('a "b"\n\\').add("job", patient);
  await cluster.workflow("orphan").start(undefined, patient);
  await cluster.clientOf(account).pay(1, patient);
  await Promise.all([1, 2].map((id) => cluster.clientOf(notes).add(id, patient)));

  const waiting = String.raw`synod_queue_jobs{queue="a \"b\"\n\\",state="waiting"}`;
  const rows = 'synod_table_rows{machine="notes",table="all"}';
  const age = String.raw`synod_queue_oldest_waiting_seconds{queue="a \"b\"\n\\"}`;
  const ofRuns = 'queue="synod/workflows/orphan"';
  await expect.poll(() => ofLeader(`synod_queue_jobs{${ofRuns},state="waiting"}`), soon).toBe(1);
  await expect.poll(() => ofNodes(waiting), soon).toEqual([1, undefined, undefined]);
  await expect.poll(() => ofNodes(rows), soon).toEqual([2, undefined, undefined]);
  await expect.poll(() => ofLeader('synod_machine_call_seconds_total{machine="account"}'), soon).toBeGreaterThan(0);
  await expect.poll(() => ofLeader('synod_thread_heap_bytes{thread="executor"}'), soon).toBeGreaterThan(0);
  await expect.poll(() => ofNodes('synod_machine_migration_failed{machine="broken"}'), soon).toContain(1);
  expect(await collectedJobs()).toBe(1);

  const looping = expect(cluster.clientOf(account).loop(undefined, patient)).rejects.toThrow("aborted");
  await expect.poll(() => ofLeader("synod_executor_running_seconds"), soon).toBeGreaterThan(0.1);
  for (const series of [age, `synod_queue_oldest_waiting_seconds{${ofRuns}}`]) {
    const ageWhileStuck = await ofLeader(series);
    expect(await ofLeader(series)).toBeGreaterThan(ageWhileStuck ?? Infinity);
  }
  await looping;
  await expect.poll(() => ofLeader('synod_machine_aborted_calls_total{machine="account"}'), soon).toBe(1);
  expect(await ofLeader('synod_machine_calls_total{machine="account"}')).toBeGreaterThan(0);

  await cluster.transferLeadership(2, patient);
  await expect.poll(() => ofNodes(waiting), soon).toEqual([undefined, 1, undefined]);
  await expect.poll(() => ofNodes(rows), soon).toEqual([undefined, 2, undefined]);
  expect(await collectedJobs()).toBe(0);
  const statuses = await Promise.all(nodes.map((node) => node.status()));
  expect(statuses.map(({ executor }) => executor?.figures?.queues.length)).toEqual([undefined, 1, undefined]);
});
