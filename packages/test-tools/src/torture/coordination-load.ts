/** Clients that use a semaphore, a barrier and a registry. Each function rejects when a rule is broken. */
import { BarrierMissed, Cancelled, NoQuorum, Overloaded, SessionExpired, Timeout } from "@synod/calls/internal";
import type { Held, KeyValueClient } from "@synod/client";
import type { Randomness } from "@synod/world/internal";
import type { LoadContext } from "./load.ts";
import { until, wait } from "./until.ts";

export interface CoordinationTally {
  /** Places of the semaphore that were taken. */
  places: number;
  /** Groups that have passed the barrier. */
  groups: number;
  /** How often a client could not learn whether its group had passed, because of a compaction. */
  missed: number;
  /** Entries of the registry that have come and gone. */
  entries: number;
}

export interface CoordinationContext extends Pick<LoadContext, "cluster"> {
  readonly tally: CoordinationTally;
  readonly randomness: Randomness;
  /** Aborts when the clients should finish their work. */
  readonly last: AbortSignal;
  /** Aborts when the run ends early. Then nothing more must be waited for. */
  readonly stop: AbortSignal;
}

const semaphore = { clients: 4, size: 2 } as const;
const barrier = { groups: 2, size: 3 } as const;
const drawTtlMs = (randomness: Randomness): number => randomness.integer(1000, 4000);

/** No more clients than the semaphore has places may believe that they hold one. */
export async function useSemaphore({ cluster, tally, randomness, last }: CoordinationContext): Promise<void> {
  const { clients, size } = semaphore;
  const taken = new Set<Held>();
  const look = (): void => {
    const tokens = [...taken].filter(({ isHeld }) => isHeld).map(({ token }) => token);
    if (tokens.length > size)
      throw new Error(`it has ${size} places, but the tokens ${tokens.join(", ")} all hold one`);
  };
  const hold = async (): Promise<void> => {
    using client = cluster.client();
    const place = await client.semaphore("semaphore", { size, ttlMs: drawTtlMs(randomness), signal: last });
    tally.places += 1;
    taken.add(place);
    look();
    await wait(randomness.integer(0, randomness.pick([1000, 5000])), last);
    look();
    // Otherwise the client closes, and its place ends after its time to live.
    if (randomness.chance(0.8)) await place.release().catch(ignoreOutage);
    taken.delete(place);
  };
  const holdAll = async (): Promise<void> => {
    while (!last.aborted) {
      await hold().catch((failure: unknown) => {
        if (!(last.aborted && failure instanceof Cancelled)) throw failure;
      });
    }
  };
  await Promise.all(Array.from({ length: clients }, holdAll));
}

/** Clients pass only in full groups, each number is given once in each group, and no client of a full group is left waiting. */
export async function useBarrier(context: CoordinationContext): Promise<void> {
  const { tally, last } = context;
  while (!last.aborted) {
    try {
      await passInGroups(context, `barrier${tally.missed}`);
      tally.groups += barrier.groups;
    } catch (failure) {
      // Nobody knows how many clients are missing then, so the next groups use another barrier.
      if (!(failure instanceof BarrierMissed)) throw failure;
      tally.missed += 1;
    }
  }
}

async function passInGroups({ cluster, randomness, last, stop }: CoordinationContext, name: string): Promise<void> {
  const { groups, size } = barrier;
  const over = new AbortController();
  const signal = AbortSignal.any([stop, over.signal]);
  const numbers: number[] = [];
  let arrived = 0;
  const pass = async (): Promise<void> => {
    await wait(randomness.integer(0, 3000), AbortSignal.any([last, signal]));
    using client = cluster.client();
    arrived += 1;
    const number = await client.barrier(name, { size, ttlMs: drawTtlMs(randomness), signal });
    numbers.push(number);
    const fullGroups = Math.floor(arrived / size);
    if (!(number >= 0 && number < size) || numbers.filter((each) => each === number).length > fullGroups) {
      throw new Error(
        `${arrived} clients have come to a barrier of ${size}, and passed with the numbers ${numbers.join(", ")}`,
      );
    }
  };
  const limit = until("all clients of a full group to pass", () => numbers.length === groups * size, signal);
  await Promise.all([limit, ...Array.from({ length: groups * size }, pass)]).finally(() => over.abort());
}

/** The registry shows the last value of a client that is there, also after an outage, and nothing of one that has gone. */
export async function useRegistry({ cluster, tally, randomness, last, stop }: CoordinationContext): Promise<void> {
  using reader = cluster.client();
  const shows = (...values: readonly string[]): Promise<void> =>
    until(
      `the registry to show [${values.join()}]`,
      async () => (await registered(reader))?.join() === values.join(),
      stop,
    );
  for (let number = 1; !last.aborted; number++) {
    using client = cluster.client();
    let value = `${number}`;
    const entry = await client.register("registry", value, { ttlMs: drawTtlMs(randomness), signal: stop });
    for (let left = randomness.integer(0, 3); left > 0 && !last.aborted; left--) {
      await shows(value);
      await entry.update((value = `${number}.${left}`), { deadlineMs: Infinity, signal: stop });
      await wait(randomness.integer(0, 4000), last);
    }
    await shows(value);
    if (randomness.chance(0.7)) await entry.release().catch(ignoreOutage);
    else client.close();
    await shows();
    tally.entries += 1;
  }
}

/** Undefined if the cluster does not answer. */
async function registered(client: KeyValueClient): Promise<readonly string[] | undefined> {
  const range = { key: Buffer.from("registry/"), end: Buffer.from("registry0") };
  const reply = await client.range(range, { deadlineMs: 3000 }).catch(ignoreOutage);
  return reply?.records.map(({ value }) => Buffer.from(value).toString());
}

/** Ignores the errors of a cluster that does not answer. What could not be released ends after its time to live. */
function ignoreOutage(failure: unknown): undefined {
  if (![Timeout, NoQuorum, Overloaded, SessionExpired].some((error) => failure instanceof error)) throw failure;
}
