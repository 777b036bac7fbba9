/** Finds the holder of a lock. The queue still has a holder that has died, so a holder counts only once it has renewed its place. */
import { lasting, nextOf, type Routine, type RoutineStream, Cancelled, Closed } from "@synod/calls/internal";
import { lockCalls } from "@synod/store/internal";
import { LockQueue, type LockLink } from "./lock-queue.ts";
import { minTtlMs } from "./tenure.ts";

export interface LockHolder {
  /** The option `holder` of the client that took the lock. */
  readonly holder: string | undefined;
  /** The token of its lock. */
  readonly token: number;
}

/** The holder of a lock; `by` is undefined when the lock is free. */
export interface Holding {
  readonly by: LockHolder | undefined;
}

export interface HolderOptions {
  /** Stops waiting when it aborts. */
  readonly signal?: AbortSignal | undefined;
}

/** Reports the holder of a lock, and then each change of it. */
export function* tellHolders(link: LockLink, name: string, signal?: AbortSignal): RoutineStream<Holding> {
  const { time } = link;
  const queue = new LockQueue(link, name);
  let last: { readonly renewal: number; readonly generation: number | undefined } | undefined;
  /** The token of the last reported holder; 0 when the lock was free. */
  let told: number | undefined;
  for (;;) {
    const askedAt = time.now();
    const reply = yield* queue.query(lockCalls.look(queue.name, 0), lasting(signal));
    const { holder, token = 0, renewal = 0 } = reply.front ?? {};
    const seenAt = time.now();
    const deadAt = queue.deadAt(reply);
    const generation = link.generation?.();
    // The answer shows nothing about a time after the question, and this process may have been blocked since.
    const isDead = askedAt >= deadAt;
    if (isDead) queue.expireFront();
    // A restore renews all places, which is no sign of life.
    const isAlive = last !== undefined && last.generation === generation && last.renewal !== renewal;
    const present = isDead || token === 0 ? 0 : isAlive ? token : told;
    if (present !== told) yield { by: present === 0 ? undefined : { holder, token } };
    told = present;
    // After a slow reader, a renewal may be old, and its client dead.
    last = time.now() - seenAt < minTtlMs ? { renewal, generation } : undefined;
    if (last !== undefined) yield* queue.news(0, reply, isDead ? Infinity : deadAt, signal);
  }
}

/** The current holder of a lock. */
export function* holderOf(link: LockLink, name: string, signal?: AbortSignal): Routine<Holding["by"]> {
  return (yield* nextOf(tellHolders(link, name, signal)))?.by;
}

/** Runs `tellHolders` until the client closes or the signal fires. */
export function* tellHoldersUntil(link: LockLink, name: string, signal: AbortSignal): RoutineStream<Holding> {
  try {
    yield* tellHolders(link, name, signal);
  } catch (failure) {
    if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal.aborted)) throw failure;
  }
}
