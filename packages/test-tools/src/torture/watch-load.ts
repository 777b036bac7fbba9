/**
 * Clients that watch some keys. One client writes increasing numbers to each key. So the test notices a watch that goes
 * back, or misses the last number.
 */
import { ChangesMissed, type CallOptions } from "@synod/calls/internal";
import type { KeyValueClient } from "@synod/client";
import type { Randomness } from "@synod/world/internal";
import { setTimeout as pause } from "node:timers/promises";
import type { LoadContext } from "./load.ts";

const prefix = "watched/";
const keys = Array.from({ length: 8 }, (_, index) => `${prefix}${index}`);
const mostPauseMs = 300;
const deadlineMs = 3000;
/** The time limit for each watching client to learn the last values. */
const hearingMs = 120_000;

export interface WatchTally {
  changes: number;
  /** How often a watch had to start again. */
  missed: number;
}

/** The last values, by key. */
export type Written = Map<string, number>;

/**
 * Writes until `last` aborts, and then once more to each key.
 *
 * @param stop aborts when the run ends; then nothing more must be waited for
 */
export async function runWriter(
  { cluster }: LoadContext,
  randomness: Randomness,
  last: AbortSignal,
  stop: AbortSignal,
): Promise<Written> {
  using client = cluster.client();
  const written: Written = new Map();
  const write = async (key: string, options: CallOptions): Promise<void> => {
    const next = (written.get(key) ?? 0) + 1;
    written.set(key, next);
    await client.put(key, String(next), options);
  };
  while (!last.aborted && !stop.aborted) {
    // A write without an answer may still take effect, but only before the next one.
    await write(randomness.pick(keys), { deadlineMs }).catch(() => undefined);
    await pause(randomness.integer(0, mostPauseMs));
  }
  for (const key of keys) if (!stop.aborted) await write(key, { deadlineMs: hearingMs, signal: stop });
  return written;
}

export class WatchingClient {
  readonly #ground: LoadContext;
  readonly #tally: WatchTally;
  readonly #find: (violation: string) => void;
  readonly #name: string;
  readonly #known = new Map<string, number>();
  #revision: number | undefined;

  constructor(ground: LoadContext, name: string, tally: WatchTally, find: (violation: string) => void) {
    this.#ground = ground;
    this.#name = name;
    this.#tally = tally;
    this.#find = find;
  }

  /** Watches until the signal aborts. Sometimes a new client continues where the previous one stopped. */
  async run(randomness: Randomness, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      using client = this.#ground.cluster.client();
      await this.#watch(client, randomness.integer(1, 200), signal);
    }
  }

  /**
   * Resolves when the client knows all these values, or with a description of the missing one when the time limit has
   * passed.
   */
  async knows(written: Written, signal: AbortSignal): Promise<string | undefined> {
    const until = performance.now() + hearingMs;
    for (;;) {
      const missing = [...written].find(([key, number]) => this.#known.get(key) !== number);
      if (missing === undefined || signal.aborted) return undefined;
      const [key, number] = missing;
      if (performance.now() > until) {
        return `${this.#name} was not informed that ${key} contains ${number}: its last value is ${this.#known.get(key)}`;
      }
      await pause(100);
    }
  }

  async #watch(client: KeyValueClient, most: number, signal: AbortSignal): Promise<void> {
    let told = 0;
    try {
      for await (const { key, value, revision } of client.watch(prefix, { from: this.#revision, signal })) {
        this.#hears(key, Number(value), revision);
        told += 1;
        if (told >= most) return;
      }
    } catch (failure) {
      if (!(failure instanceof ChangesMissed) || failure.reached !== undefined) throw failure;
      this.#tally.missed += 1;
      this.#revision = undefined;
    }
  }

  #hears(key: string, number: number, revision: number): void {
    this.#tally.changes += 1;
    const known = this.#known.get(key) ?? 0;
    if (!(number >= known)) this.#find(`${this.#name} was informed that ${key} contains ${number}, after ${known}`);
    if (revision < (this.#revision ?? 0)) {
      this.#find(`${this.#name} was informed of revision ${revision}, after ${this.#revision}`);
    }
    this.#known.set(key, number);
    this.#revision = revision;
  }
}
