/** The copies of leases. They are renewed while a copy runs, because their owners still talk to the source. */
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { callEach } from "../call-each.ts";
import type { Lease } from "../snapshot/read-store.ts";

/** The destination of the leases. */
export interface LeaseTarget {
  /** Resolves with false if the lease exists. */
  grant(lease: Lease): Promise<boolean>;
  /** Resolves with undefined if the lease has ended. */
  renew(id: bigint): Promise<Lease | undefined>;
}

/** How often it looks for leases that need a renewal, in milliseconds. */
const checkMs = 100;
const renewalsPerTtl = 3;

export class RenewedLeases implements Disposable {
  readonly #target: LeaseTarget;
  /** When each lease is renewed next. */
  readonly #renewAt = new Map<bigint, number>();
  #isClosed = false;
  #failure: { readonly cause: unknown } | undefined;

  constructor(target: LeaseTarget) {
    this.#target = target;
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

  /** Grants the leases that the target lacks, and keeps all of them alive from now on. */
  async add(leases: readonly Lease[]): Promise<void> {
    await callEach(leases, async (lease) => {
      if (this.has(lease.id)) return;
      const isNew = await this.#target.grant(lease);
      this.#schedule(lease);
      if (!isNew) await this.#renew(lease.id);
    });
  }

  /** Gives each lease its full time, in which its owner must switch over. */
  async renewAll(): Promise<void> {
    this.requireAlive();
    await callEach(this.ids, (id) => this.#renew(id));
  }

  protected forget(id: bigint): void {
    this.#renewAt.delete(id);
  }

  async #keepAlive(): Promise<void> {
    while (!this.#isClosed) {
      const now = performance.now();
      const due = this.ids.filter((id) => (this.#renewAt.get(id) ?? Infinity) <= now);
      await callEach(due, (id) => this.#renew(id));
      await setTimeout(checkMs, undefined, { ref: false });
    }
  }

  async #renew(id: bigint): Promise<void> {
    if (this.#isClosed) return;
    const sentAt = performance.now();
    const renewed = await this.#target.renew(id);
    if (!this.has(id)) return;
    if (renewed === undefined) throw new Error(`the copy of the lease ${hexOf(id)} has ended too early`);
    this.#schedule(renewed, sentAt);
  }

  #schedule({ id, ttlSeconds }: Lease, since = performance.now()): void {
    this.#renewAt.set(id, since + (1000 * ttlSeconds) / renewalsPerTtl);
  }
}

/** The id as `etcdctl` shows it. */
export function hexOf(id: bigint): string {
  return BigInt.asIntN(64, id).toString(16);
}
