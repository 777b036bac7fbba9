/**
 * A client that attaches keys to leases. It renews a lease for a while, and then revokes it or forgets about it. It writes
 * several keys in one transaction, also keys that other clients write. The model of the store judges each answer.
 */
import type { Routine } from "@synod/calls/internal";
import { StoreError, type Operation, type Transaction, encodePagedTransaction } from "@synod/store/internal";
import { ByteWriter } from "@synod/wire";
import { showTransaction } from "../../check/store-answers.ts";
import { StoreCaller } from "./store-caller.ts";
import { drawTransaction } from "./transactions.ts";

const ttlSeconds: readonly number[] = [1, 1, 2, 5];
const sharedKeys: readonly string[] = ["s/a", "s/b"];
const encoder = new TextEncoder();

/** How much longer than its time the last lease may exist, in milliseconds with a leader, which may change once more. */
const latestMs = 5000;

export class LeaseCaller extends StoreCaller {
  #written = 0;
  /** The last leases, of which the older ones have probably ended. */
  #leases: readonly bigint[] = [];

  get waitsFor(): string {
    return `${this.name} waits for the end of its lease`;
  }

  protected override *use(): Routine<void> {
    const { randomness } = this.surroundings;
    const ttl = randomness.pick(ttlSeconds);
    const lease = yield* this.calls.grant(ttl);
    this.options.reached("leases-granted");
    this.#leases = [lease, ...this.#leases.slice(0, 1)];
    yield* this.#write(lease);
    for (let times = randomness.integer(0, 4); times > 0; times--) yield* this.#writeAnything();
    for (let times = randomness.integer(0, 4); times > 0 && !this.isFinishing; times--) {
      yield* this.mayLeave();
      yield* this.pause(randomness.integer(0, 900 * ttl));
      yield* this.calls.renew(lease);
      if (randomness.chance(0.5)) yield* this.#write(lease);
    }
    if (randomness.chance(0.2)) yield* this.calls.revoke(lease);
  }

  /** A lease that is not renewed ends, and so do all earlier ones. */
  protected override *useLast(): Routine<void> {
    const { store, report } = this.options;
    yield* this.calls.begin();
    const lease = yield* this.calls.grant(1);
    yield* this.#write(lease);
    for (let waited = 0; store.leases.has(lease); waited += store.leases.hasLeader ? 50 : 0) {
      if (waited > 1100 + latestMs) return report("leases", `lease ${lease} of 1 s still exists after ${waited} ms`);
      yield* this.pause(50);
    }
    store.leases.noneIsOverdue();
  }

  /** Writes a key of its own, and either writes or deletes a shared key. */
  *#write(lease: bigint): Routine<void> {
    const { address, randomness } = this.surroundings;
    const value = this.#newValue();
    const shared = encoder.encode(randomness.pick(sharedKeys));
    const own: Operation = { kind: "put", key: encoder.encode(`s/${address}`), value, lease };
    yield* this.#transact({
      compare: [{ key: shared, target: "version", is: "less", operand: randomness.integer(1, 4) }],
      success: [own, { kind: "put", key: shared, value, lease: randomness.pick([0n, lease]) }],
      failure: [{ kind: "delete", key: shared }, own],
    });
  }

  *#writeAnything(): Routine<void> {
    const { randomness } = this.surroundings;
    const value = this.#newValue();
    const drawn = drawTransaction(randomness, { leases: this.#leases, revision: this.options.store.known, value });
    // This comparison always holds. It makes the bytes of the transaction unique.
    const unique = { key: value, target: "version", is: "equal", operand: 0 } as const;
    try {
      yield* this.#transact({ ...drawn, compare: [unique, ...drawn.compare] });
    } catch (failure) {
      if (!(failure instanceof StoreError)) throw failure;
    }
  }

  /** A value that nobody else writes. */
  #newValue(): Uint8Array {
    const { address, randomness } = this.surroundings;
    const text = `${address}.${(this.#written += 1)};`;
    const isLong = this.options.longValues && randomness.chance(0.3);
    return encoder.encode(isLong ? text.padEnd(randomness.integer(1024, 5000), text) : text);
  }

  *#transact(transaction: Transaction): Routine<void> {
    try {
      const reply = yield* this.calls.transact(transaction);
      this.#judge(transaction, showTransaction(reply));
      this.options.store.tells(reply.revision);
      this.options.reached("transactions");
    } catch (failure) {
      if (failure instanceof StoreError) this.#judge(transaction, failure.reason);
      throw failure;
    }
  }

  #judge(transaction: Transaction, answer: string): void {
    const command = new ByteWriter();
    encodePagedTransaction(command, transaction);
    const outcome = this.options.store.outcomeOf(command.view());
    const expected = outcome && (outcome.refusal ?? showTransaction(outcome));
    if (answer !== expected)
      this.options.report("changes", `${this.name} gets ${answer} for a transaction, but should get ${expected}`);
  }
}
