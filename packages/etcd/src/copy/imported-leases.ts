/** The copies of etcd's leases in a store. None may expire, because that would take a revision that belongs to a change of etcd. */
import type { CallOptions } from "@synod/calls/internal";
import { callEach } from "../call-each.ts";
import type { Lease } from "../snapshot/read-store.ts";
import { isRefusal, type EtcdStore } from "../store.ts";
import { ImportRefused } from "./import-refused.ts";
import { hexOf, RenewedLeases } from "./renewed-leases.ts";

export class ImportedLeases extends RenewedLeases {
  readonly #store: EtcdStore;
  readonly #options: CallOptions;

  constructor(store: EtcdStore, options: CallOptions) {
    super({
      grant: async ({ id, ttlSeconds }) =>
        (await unless("leaseExists", store.grantLease({ id, ttlSeconds }, options))) !== undefined,
      renew: (id) => unless("noLease", store.renewLease(id, options)),
    });
    this.#store = store;
    this.#options = options;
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
    await callEach(suspects, async ({ id, ttlSeconds }) => {
      const there = await unless("noLease", this.#store.lease(id, { ...this.#options, keys: true }));
      if (there === undefined || (there.ttlSeconds === ttlSeconds && there.keys.every((key) => isKeyOf(id, key))))
        return;
      throw new ImportRefused(
        `etcd and the cluster have different leases with the id ${hexOf(id)}: revoke one of them, or import into a new cluster`,
      );
    });
  }

  /** Revokes leases that have ended in etcd. A lease stays until the deletions of its keys are copied. */
  async remove(ids: readonly bigint[]): Promise<void> {
    await callEach(ids, async (id) => {
      const there = await unless("noLease", this.#store.lease(id, { ...this.#options, keys: true }));
      if (there !== undefined && there.keys.length > 0) return;
      this.forget(id);
      await unless("noLease", this.#store.revokeLease(id, this.#options));
    });
  }
}

/** Resolves with undefined if the store refuses a call for this reason. */
async function unless<Answer>(
  refusal: "noLease" | "leaseExists",
  answer: Promise<Answer>,
): Promise<Answer | undefined> {
  try {
    return await answer;
  } catch (failure) {
    if (!isRefusal(failure, refusal)) throw failure;
    return undefined;
  }
}
