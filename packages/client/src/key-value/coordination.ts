/**
 * The part of the client with which programs coordinate: locks, elections, semaphores, barriers and registries.
 */
import type { Connection } from "../session/connection.ts";
import { requireKnown, signalOption } from "../base/known-options.ts";
import { promiseOf } from "../base/routine.ts";
import { passBarrier, type BarrierOptions } from "./barrier.ts";
import { Election } from "./election.ts";
import type { LeasedStore } from "./leased-key.ts";
import { holderOf, type HolderOptions, type LockHolder } from "./lock-holder.ts";
import { lockOptions, type Lock, type LockOptions } from "./lock.ts";
import { ttlOf } from "./lock-record.ts";
import { lockStoreOf, type LockStore } from "./lock-store.ts";
import { Registration, type RegistrationOptions } from "./registration.ts";
import { takePlace, type SemaphoreOptions } from "./semaphore.ts";
import { StoreClient } from "./store.ts";
import { takeLock } from "./take-lock.ts";
import type { Held } from "./tenure.ts";

export class CoordinationClient extends StoreClient {
  readonly #connection: Connection;
  #lockStore: LockStore | undefined;

  constructor(connection: Connection) {
    super(connection);
    this.#connection = connection;
  }

  /**
   * Takes a lock as soon as it is free. Waiting clients get it in the order in which they called. The client keeps it
   * until `release`, or until it has not reached the cluster for `ttlMs`; then the `signal` of the lock fires, and
   * another client may take it. Rejects with UnreadableReply when the key contains something other than a lock, with
   * Cancelled when the signal fires, and as `cas` does.
   *
   * @example
   * await using lock = await store.lock("jobs/cleaner", { holder: hostname() });
   * while (lock.isHeld) await cleanSome({ signal: lock.signal, token: lock.token });
   */
  async lock(key: string, options?: LockOptions): Promise<Lock> {
    requireKnown("lock", options, lockOptions);
    return promiseOf(takeLock(this.#locks, this.#connection.time, key, { ...options, ttlMs: ttlOf(options?.ttlMs) }));
  }

  /**
   * The current holder of a lock; undefined when it is free. The answer takes up to a third of the holder's `ttlMs`,
   * because the holder must first show that it is alive; for a dead holder it takes its whole `ttlMs`. Rejects as
   * `lock` does.
   */
  async holder(key: string, options?: HolderOptions): Promise<LockHolder | undefined> {
    requireKnown("holder", options, signalOption);
    return promiseOf(holderOf(this.#locks, this.#connection.time, key, options?.signal));
  }

  /**
   * An election. Its leader is the holder of the lock with this key.
   *
   * @example
   * const election = store.election("billing/leader");
   * await using leadership = await election.campaign({ holder: hostname() });
   * while (leadership.isHeld) await billSome({ signal: leadership.signal, token: leadership.token });
   */
  election(key: string): Election {
    const lock = (name: string, options?: LockOptions): Promise<Lock> => this.lock(name, options);
    return new Election({ key, store: this.#locks, time: this.#connection.time, lock });
  }

  /**
   * Takes one of the `size` places of a semaphore as soon as one is free: a lock that several clients can have at the
   * same time. Waiting clients get places in the order in which they called. The client keeps its place as long as it
   * would keep a lock. Rejects with Cancelled when the signal fires, and as `grantLease` does.
   *
   * @example
   * await using place = await store.semaphore("uploads", { size: 3 });
   * await upload({ signal: place.signal });
   */
  async semaphore(key: string, options: SemaphoreOptions): Promise<Held> {
    requireKnown("semaphore", options, { size: true, ...lockOptions });
    return takePlace(this.#leased, key, options);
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
  get #locks(): LockStore {
    const connection = this.#connection;
    connection.requireRevisions();
    return (this.#lockStore ??= lockStoreOf(connection.session, () => connection.isClosed, connection.generation));
  }
}
