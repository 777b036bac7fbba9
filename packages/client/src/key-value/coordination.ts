/**
 * The part of the client with which programs coordinate: locks, elections, semaphores, barriers and registries.
 */
import { type CallOptions, queryOptions, requireKnown, signalOption, promiseOf } from "@synod/calls/internal";
import type { Connection } from "../session/connection.ts";
import { passBarrier, requireSize, type BarrierOptions } from "./barrier.ts";
import { Election } from "./election.ts";
import { prefixOf, type LeasedStore } from "./leased-key.ts";
import { holderOf, type HolderOptions, type LockHolder } from "./lock-holder.ts";
import type { LockLink } from "./lock-queue.ts";
import { breakLock, lockOptions, takeLock, type Lock, type LockOptions, type SemaphoreOptions } from "./lock.ts";
import { Registration, type RegistrationOptions } from "./registration.ts";
import { StoreClient } from "./store.ts";
import { ttlOf, type Held } from "./tenure.ts";

export class CoordinationClient extends StoreClient {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    super(connection);
    this.#connection = connection;
  }

  /**
   * Takes a lock as soon as it is free. Waiting clients get it in the order in which they called. The client keeps it
   * until `release`, or until it has not reached the cluster for `ttlMs`; then the `signal` of the lock fires, and
   * another client may take it. Locks are apart from the keys, so any name will do. Rejects with
   * Cancelled when the signal fires, and as `cas` does.
   *
   * @example
   * await using lock = await store.lock("jobs/cleaner", { holder: hostname() });
   * while (lock.isHeld) await cleanSome({ signal: lock.signal, token: lock.token });
   */
  async lock(key: string, options?: LockOptions): Promise<Lock> {
    requireKnown("lock", options, lockOptions);
    return promiseOf(takeLock(this.#link, key, { ...options, size: 1, ttlMs: ttlOf(options?.ttlMs) }));
  }

  /**
   * Takes a lock away from its holder, and resolves with whether it had one. The next client gets it at once. The store refuses the
   * former holder's writes with `{ lock }`, but that client learns of its loss only up to a third of its `ttlMs` later.
   */
  async breakLock(key: string, options?: CallOptions): Promise<boolean> {
    requireKnown("breakLock", options, queryOptions);
    return promiseOf(breakLock(this.#link, key, options));
  }

  /**
   * The current holder of a lock; undefined when it is free. The answer takes up to a third of the holder's `ttlMs`,
   * because the holder must first show that it is alive; for a dead holder it takes its whole `ttlMs`. Rejects as
   * `lock` does.
   */
  async holder(key: string, options?: HolderOptions): Promise<LockHolder | undefined> {
    requireKnown("holder", options, signalOption);
    return promiseOf(holderOf(this.#link, key, options?.signal));
  }

  /**
   * An election. Its leader is the holder of the lock with this name.
   *
   * @example
   * const election = store.election("billing/leader");
   * await using leadership = await election.campaign({ holder: hostname() });
   * while (leadership.isHeld) await billSome({ signal: leadership.signal, token: leadership.token });
   */
  election(key: string): Election {
    const lock = (name: string, options?: LockOptions): Promise<Lock> => this.lock(name, options);
    return new Election({ key, link: this.#link, lock });
  }

  /**
   * Takes one of the `size` places of a semaphore as soon as one is free: a lock that several clients can have at the
   * same time. Waiting clients get places in the order in which they called. The client keeps its place as long as it
   * would keep a lock. Rejects as `lock` does.
   *
   * @example
   * await using place = await store.semaphore("uploads", { size: 3 });
   * await upload({ signal: place.signal });
   */
  async semaphore(key: string, options: SemaphoreOptions): Promise<Held> {
    requireKnown("semaphore", options, { size: true, ...lockOptions });
    requireSize(options);
    return promiseOf(takeLock(this.#link, prefixOf("semaphore", key), { ...options, ttlMs: ttlOf(options.ttlMs) }));
  }

  /**
   * Waits until `size` clients wait at this barrier, and lets them pass together. Resolves with the number of this
   * client among them, from 0 to `size - 1`. The next clients form a new group. Rejects with a RangeError if another
   * client waits with a different size, with BarrierMissed if this client cannot learn any more whether its group has
   * passed, with Cancelled when the signal fires, and as `grantLease` does.
   *
   * @example
   * const part = await store.barrier("import/start", { size: 3 });
   * await importPart(part);
   */
  async barrier(key: string, options: BarrierOptions): Promise<number> {
    requireKnown("barrier", options, { size: true, ...lockOptions });
    return passBarrier(this.#leased, key, options);
  }

  /**
   * Stores a value below a name, `NAME/...`, for as long as this client is there: until `release`, or until the client
   * has not reached the cluster for `ttlMs`. When the client reaches the cluster again, it stores the value again. A
   * `watch` of `NAME/` reports all clients that come and go.
   *
   * @example
   * await using entry = await store.register("services/billing", "10.0.0.4:8080");
   */
  async register(name: string, value: string | Uint8Array, options?: RegistrationOptions): Promise<Registration> {
    requireKnown("register", options, { ttlMs: true, signal: true });
    return Registration.open(this.#leased, name, value, options);
  }

  get #leased(): LeasedStore {
    const connection = this.#connection;
    return { store: this, time: connection.time, isClosed: () => connection.isClosed };
  }

  /** @throws WrongService if the protocol has no revisions */
  get #link(): LockLink {
    this.#connection.requireRevisions();
    return this.#connection;
  }
}
