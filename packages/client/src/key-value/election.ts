/**
 * Elects one of several clients as the leader, for example the instance of a service that does a certain job. The
 * leader is the client that holds a lock.
 */
import { leavable, requireKnown, signalOption, eachOf, promiseOf } from "@synod/calls/internal";
import { holderOf, tellHoldersUntil, type HolderOptions, type LockHolder } from "./lock-holder.ts";
import type { LockLink } from "./lock-queue.ts";
import type { Lock, LockOptions } from "./lock.ts";

export interface ElectionOptions {
  readonly key: string;
  readonly link: LockLink;
  readonly lock: (key: string, options?: LockOptions) => Promise<Lock>;
}

export class Election {
  readonly #options: ElectionOptions;
  #leadership: Lock | undefined;

  constructor(options: ElectionOptions) {
    this.#options = options;
  }

  /**
   * Resolves once this client leads. Candidates lead in the order in which they called. The leadership lasts until
   * `resign`, until its lock is released, or until the client has not reached the cluster for `ttlMs`; then the
   * `signal` of the lock fires. Rejects as `lock` does.
   */
  async campaign(options?: LockOptions): Promise<Lock> {
    const { key, lock } = this.#options;
    const leadership = await lock(key, options);
    this.#leadership = leadership;
    return leadership;
  }

  /** Gives up leadership, if this election still has it. Rejects like `release` of a lock. */
  async resign(): Promise<void> {
    await this.#leadership?.release();
  }

  /** The client that is the leader; undefined when there is none. Answers like `holder`. */
  async leader(options?: HolderOptions): Promise<LockHolder | undefined> {
    requireKnown("leader", options, signalOption);
    const { key, link } = this.#options;
    return promiseOf(holderOf(link, key, options?.signal));
  }

  /** Reports the present leader, and then each new one; undefined if no client leads. Ends when this client closes. */
  leaders(options?: HolderOptions): AsyncGenerator<LockHolder | undefined, undefined> {
    requireKnown("leaders", options, signalOption);
    return leavable((over) => this.#tell(over), options?.signal);
  }

  async *#tell(signal: AbortSignal): AsyncGenerator<LockHolder | undefined, void, void> {
    const { key, link } = this.#options;
    for await (const { by } of eachOf(tellHoldersUntil(link, key, signal))) yield by;
  }
}
