/**
 * The copies of etcd's leases in a store. They are renewed while the import runs, because their owners still talk to
 * etcd, and because an expiry would take a revision that belongs to a change of etcd.
 */
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { inGroups, refusalOf, type Lease } from "../snapshot/read-store.ts";
import type { CallOptions, EtcdStore } from "../store.ts";
import { ImportRefused } from "./import-refused.ts";

/** How often it looks for leases that need a renewal, in milliseconds. */
const checkMs = 100;
const renewalsPerTtl = 3;

export class ImportedLeases implements Disposable {
  readonly #store: EtcdStore;
  readonly #options: CallOptions;
  /** When each lease is renewed next. */
  readonly #renewAt = new Map<bigint, number>();
  #isClosed = false;
  #failure: { readonly cause: unknown } | undefined;

  constructor(store: EtcdStore, options: CallOptions) {
    this.#store = store;
    this.#options = options;
    this.#keepAlive().catch((cause: unknown) => (this.#failure = { cause }));
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
  }

  get ids(): readonly bigint[] {
    return [...this.#renewAt.keys()];
  }

  has(id: bigint): boolean {
    return this.#renewAt.has(id);
  }

  /** @throws the error of a renewal that has failed */
  requireAlive(): void {
    if (this.#failure !== undefined) throw this.#failure.cause;
  }

  /**
   * Rejects if the store has a different lease with the id of one of these. Two clients would share it, and each could
   * delete the keys of the other.
   *
   * @param isKeyOf whether a key belongs to the lease in etcd
   */
  async requireNoCollision(leases: readonly Lease[], isKeyOf: (id: bigint, key: Uint8Array) => boolean): Promise<void> {
    if (leases.length === 0) return;
    const taken = new Set(await this.#store.leases(this.#options));
    const suspects = leases.filter(({ id }) => taken.has(id) && !this.has(id));
    await inGroups(suspects, async ({ id, ttlSeconds }) => {
      const there = await unlessEnded(this.#store.lease(id, { ...this.#options, keys: true }));
      if (there === undefined || (there.ttlSeconds === ttlSeconds && there.keys.every((key) => isKeyOf(id, key))))
        return;
      throw new ImportRefused(
        `etcd and the cluster have different leases with the id ${hexOf(id)}: revoke one of them, or import into a new cluster`,
      );
    });
  }

  /** Grants the leases that the store lacks, and keeps all of them alive from now on. */
  async add(leases: readonly Lease[]): Promise<void> {
    await inGroups(leases, async (lease) => {
      if (this.has(lease.id)) return;
      try {
        await this.#store.grantLease({ id: lease.id, ttlSeconds: lease.ttlSeconds }, this.#options);
        this.#schedule(lease);
      } catch (failure) {
        if (refusalOf(failure) !== "leaseExists") throw failure;
        this.#schedule(await this.#store.renewLease(lease.id, this.#options));
      }
    });
  }

  /** Revokes leases that have ended in etcd. A lease stays until the deletions of its keys are copied. */
  async remove(ids: readonly bigint[]): Promise<void> {
    await inGroups(ids, async (id) => {
      const there = await unlessEnded(this.#store.lease(id, { ...this.#options, keys: true }));
      if (there !== undefined && there.keys.length > 0) return;
      this.#renewAt.delete(id);
      await unlessEnded(this.#store.revokeLease(id, this.#options));
    });
  }

  /** Gives each lease its full time, in which its owner must switch over. */
  async renewAll(): Promise<void> {
    this.requireAlive();
    await inGroups(this.ids, (id) => this.#renew(id));
  }

  async #keepAlive(): Promise<void> {
    while (!this.#isClosed) {
      const now = performance.now();
      const due = this.ids.filter((id) => (this.#renewAt.get(id) ?? Infinity) <= now);
      await inGroups(due, (id) => this.#renew(id));
      await setTimeout(checkMs, undefined, { ref: false });
    }
  }

  async #renew(id: bigint): Promise<void> {
    if (this.#isClosed) return;
    const renewed = await unlessEnded(this.#store.renewLease(id, this.#options));
    if (!this.has(id)) return;
    if (renewed === undefined) throw new Error(`the lease ${hexOf(id)} has ended in the cluster during the import`);
    this.#schedule(renewed);
  }

  #schedule({ id, ttlSeconds }: Lease): void {
    this.#renewAt.set(id, performance.now() + (1000 * ttlSeconds) / renewalsPerTtl);
  }
}

async function unlessEnded<Answer>(answer: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await answer;
  } catch (failure) {
    if (refusalOf(failure) !== "noLease") throw failure;
    return undefined;
  }
}

/** The id as `etcdctl` shows it. */
function hexOf(id: bigint): string {
  return BigInt.asIntN(64, id).toString(16);
}
