/**
 * Measures how long writes are impossible after the leader was killed: the time from `kill -9` to the next acknowledged
 * write.
 */
import { createHistogram, performance } from "node:perf_hooks";
import { rounded } from "../measure.ts";
import type { Contender } from "./contender.ts";
import type { Server } from "./processes.ts";

export interface Failover {
  readonly cluster: string;
  readonly kills: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly mostMs: number;
}

/** How long to wait for a restarted process or a new leader, in milliseconds. A small machine needs some time. */
const patienceMs = 60_000;
/** The pauses between two checks, and between two writes, in milliseconds. */
const pauseMs = 5;
const writeEveryMs = 50;

export async function measureFailover(contender: Contender, kills: number): Promise<Failover> {
  const histogram = createHistogram({ lowest: 1, highest: 60e9, figures: 3 });
  for (let count = 1; count <= kills; count++) {
    const leader = await leaderOf(contender);
    await until(() => contender.put("failover", `before ${count}`).then(() => true));
    const since = performance.now();
    const ended = leader.end("SIGKILL");
    await nextWrite(contender, count);
    histogram.record(Math.round((performance.now() - since) * 1e6));
    await ended;
    await leader.start();
    await until(() => contender.isBack(leader));
  }
  const ms = (nanoseconds: number): number => rounded(nanoseconds / 1e6, 1);
  return {
    cluster: contender.name,
    kills,
    p50Ms: ms(histogram.percentile(50)),
    p99Ms: ms(histogram.percentile(99)),
    mostMs: ms(histogram.max),
  };
}

/**
 * Sends a new write every few milliseconds, and resolves when one of them is acknowledged. A single write could wait
 * for seconds, because a member of etcd without a leader holds requests back.
 */
async function nextWrite(contender: Contender, count: number): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // A refused write is not repeated, because the next one follows soon.
  const write = (): void =>
    void contender.put("failover", `after ${count}`).then(
      () => resolve(),
      () => undefined,
    );
  const writing = setInterval(write, writeEveryMs);
  const giveUp = setTimeout(() => reject(new Error(`${contender.name} accepts no writes any more`)), patienceMs);
  write();
  try {
    await promise;
  } finally {
    clearInterval(writing);
    clearTimeout(giveUp);
  }
}

async function leaderOf(contender: Contender): Promise<Server> {
  let leader: Server | undefined;
  await until(async () => {
    leader = await contender.leader();
    return leader !== undefined;
  });
  if (leader === undefined) throw new Error(`${contender.name} has no leader`);
  return leader;
}

/** Checks a condition again and again until it holds. */
async function until(holds: () => Promise<boolean>): Promise<void> {
  const end = performance.now() + patienceMs;
  for (;;) {
    try {
      if (await holds()) return;
    } catch (failure) {
      if (performance.now() > end) throw failure;
    }
    if (performance.now() > end) throw new Error(`gave up waiting after ${patienceMs} ms`);
    await new Promise((later) => setTimeout(later, pauseMs));
  }
}
