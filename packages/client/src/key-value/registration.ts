/**
 * An entry in a registry, such as the address of a service. It exists as long as its client. If the client could not
 * reach the cluster for so long that its entry was deleted, it makes a new one as soon as it can.
 */
import {
  abortedBy,
  admit,
  afterEarlierSteps,
  requireKnown,
  passed,
  Cancelled,
  MachineHalted,
  Overloaded,
  Timeout,
} from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import { textOrBase64 } from "../base/json.ts";
import { copyOf, encodeValue } from "../base/texts.ts";
import { LeasedKey, leaveToExpire, requireName, type Data, type LeasedStore } from "./leased-key.ts";
import type { LockOptions } from "./lock.ts";
import { isNoSpace, noSpacePauseMs } from "./no-space.ts";
import { nothingToDo, ownOptions, storeOptions } from "./write-options.ts";

export type RegistrationOptions = Pick<LockOptions, "ttlMs" | "signal">;

export class Registration implements AsyncDisposable {
  readonly #store: LeasedStore;
  readonly #name: string;
  readonly #ttlMs: Pick<LockOptions, "ttlMs">;
  readonly #over = new AbortController();
  /** The last value that was stored, and those of later updates that have not ended. */
  readonly #values: { readonly value: Data }[];
  #entry: Promise<LeasedKey>;
  /** The result of `#entry`, so that calls need not wait for a later turn; undefined while an entry is made. */
  #present: LeasedKey | undefined;
  /** The entry that was lost last. Its key may still exist. */
  #lost: LeasedKey | undefined;

  private constructor(store: LeasedStore, name: string, value: Data, { ttlMs, signal }: RegistrationOptions) {
    this.#store = store;
    this.#name = requireName(name);
    this.#values = [{ value: copyOf(value) }];
    this.#ttlMs = ttlMs === undefined ? {} : { ttlMs };
    this.#entry = this.#enter(signal);
  }

  /** Resolves when the entry exists. */
  static async open(
    store: LeasedStore,
    name: string,
    value: Data,
    options: RegistrationOptions = {},
  ): Promise<Registration> {
    const registration = new Registration(store, name, value, options);
    await registration.#entry;
    return registration;
  }

  /** Fires when the entry is released, or cannot be made again: its reason is then the error, such as Closed. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** Replaces the data of the entry. Rejects with the reason of `signal` after that has fired. */
  async update(value: Data, options?: CallOptions): Promise<void> {
    requireKnown("update", options, storeOptions);
    // Encoding refuses an invalid value now, before an earlier update may write it as the newest one.
    const values = this.#values;
    const own = { value: encodeValue(value) };
    values.push(own);
    try {
      await this.#write(own.value, options);
    } catch (failure) {
      if (values.includes(own)) values.splice(values.indexOf(own), 1);
      throw failure;
    }
    values.splice(0, values.indexOf(own));
  }

  /** Deletes the entry. If this fails, it continues in the background until the client closes. */
  async release(): Promise<void> {
    this.#over.abort(new DOMException("the entry is released: to store a value again, call register", "AbortError"));
    const entry = this.#present ?? (await this.#entry.catch(leaveToExpire));
    if (entry !== undefined) return entry.release();
    // Commands take effect in order, so this also waits for the deletion of a new key whose creation was just cancelled.
    if (this.#lost !== undefined) await LeasedKey.revoke(this.#lost).catch(leaveToExpire);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  toJSON(): object {
    return { name: this.#name, value: typeof this.#value === "string" ? this.#value : textOrBase64(this.#value) };
  }

  get #value(): Data {
    return this.#values.at(-1)?.value ?? "";
  }

  async #write(value: Data, options: CallOptions | undefined): Promise<void> {
    for (let waitsForEntry = this.#present === undefined; ; waitsForEntry = true) {
      this.signal.throwIfAborted();
      try {
        const entry = this.#present ?? (await this.#nextEntry(options));
        // During that wait, a later update may have overtaken this one.
        if (await entry.write(waitsForEntry ? this.#value : value, options)) return;
      } catch (failure) {
        // A new entry is made with the newest value, which may be this one.
        throw waitsForEntry ? afterEarlierSteps(failure) : failure;
      }
    }
  }

  /** A new entry is made without a deadline, but the caller waits for it only until its own. */
  async #nextEntry(options: CallOptions | undefined): Promise<LeasedKey> {
    const { store, time } = this.#store;
    const afterMs = admit(options);
    const signal = options?.signal;
    const waiting = abortedBy(signal);
    const late = passed(afterMs, time, waiting.signal);
    try {
      // If the cluster does not answer, this read fails with the reason.
      const linearizable = { ...ownOptions(options), staleMs: 0 };
      const read = store.transact(nothingToDo, linearizable);
      const [entry] = await Promise.all([Promise.race([this.#entry, late.then(() => undefined)]), read]);
      if (entry !== undefined) return entry;
      if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason });
      throw new Timeout({
        afterMs,
        reason: `the entry has ended, and was not made again in ${afterMs} ms; the store may be full`,
      });
    } finally {
      waiting.abort();
    }
  }

  async #enter(signal = this.#over.signal): Promise<LeasedKey> {
    this.#present = undefined;
    const entry = await LeasedKey.create(this.#store, `${this.#name}/`, this.#value, { ...this.#ttlMs, signal });
    this.#present = entry;
    entry.signal.addEventListener("abort", () => this.#enterAgain(entry));
    return entry;
  }

  #enterAgain(lost: LeasedKey): void {
    if (this.#over.signal.aborted) return;
    this.#lost = lost;
    this.#entry = this.#enterWhenPossible();
    this.#entry
      .catch((failure: unknown) => this.#over.abort(failure))
      // The old entry may have outlasted an outage. It goes last, so that readers always find one.
      .then(() => lost.release())
      .catch(leaveToExpire);
  }

  /** After an outage, many other calls may wait, the store may be full, or the replicas may be halted until their code is corrected. */
  async #enterWhenPossible(): Promise<LeasedKey> {
    for (;;) {
      try {
        return await this.#enter();
      } catch (failure) {
        const mayPass = failure instanceof Overloaded || failure instanceof MachineHalted || isNoSpace(failure);
        if (!mayPass || this.signal.aborted) throw failure;
      }
      await passed(noSpacePauseMs, this.#store.time, this.signal);
    }
  }
}
