/**
 * Clients that hold locks, and write to a resource outside the cluster with the fencing token of each lock. A write may
 * be delayed for longer than the client holds the lock.
 */
import type { Lock } from "@synod/client";
import type { LockChecker } from "@synod/simulator";
import type { Randomness } from "@synod/world/internal";
import { setTimeout as pause } from "node:timers/promises";
import type { LoadContext } from "./load.ts";

const keys = ["lock/a", "lock/b"] as const;
const ttlMs = { least: 1000, most: 4000 } as const;
/** The possible delays of a write. */
const delaysMs: readonly number[] = [1, 100, 8000];

export interface LockTally {
  taken: number;
  lost: number;
  writes: number;
  /** Writes that the resource refused, because their client had lost the lock. */
  refused: number;
}

export interface LockContext extends Pick<LoadContext, "cluster"> {
  readonly checker: LockChecker;
  readonly locks: LockTally;
}

/** Acquires one lock after another until the signal aborts. */
export async function runHolder(
  { cluster, checker, locks }: LockContext,
  name: string,
  randomness: Randomness,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    // If the client closes while it holds a lock, the lock ends only after its time to live.
    using client = cluster.client();
    for (let left = randomness.integer(1, 5); left > 0 && !signal.aborted; left--) {
      const options = { ttlMs: randomness.integer(ttlMs.least, ttlMs.most), holder: name, signal };
      const lock = await unlessOver(client.lock(randomness.pick(keys), options), signal);
      if (lock === undefined) return;
      locks.taken += 1;
      const ended = checker.takes(lock, name);
      await use(lock);
      if (!lock.isHeld) locks.lost += 1;
      if (left > 1) await lock.release().catch(passOver);
      else client.close();
      ended();
    }
  }

  async function use(lock: Lock): Promise<void> {
    for (let writes = randomness.integer(0, 10); writes > 0 && lock.isHeld && !signal.aborted; writes--) {
      checker.looks(lock.key);
      void pause(randomness.integer(0, randomness.pick(delaysMs))).then(() => {
        if (checker.writes(lock, name)) locks.writes += 1;
        else locks.refused += 1;
      });
      await pause(randomness.integer(0, 500));
    }
  }
}

/** Undefined when the signal has ended the call. */
async function unlessOver<Result>(call: Promise<Result>, signal: AbortSignal): Promise<Result | undefined> {
  try {
    return await call;
  } catch (failure) {
    if (signal.aborted) return undefined;
    throw failure;
  }
}

/** Ignores errors of the cluster: other clients get the lock after its time to live. */
function passOver(failure: unknown): void {
  if (!(failure instanceof Error)) throw failure;
}
