/**
 * A member of etcd answers a write only after it has applied it, so its serializable reads miss nothing that it has answered. Here the
 * leader answers, and the node's own replica may be behind. So a serializable read first lets that replica catch up.
 */
import { forwarded } from "@synod/client/internal";
import { codes } from "../errors.ts";
import type { Call } from "../server/method.ts";
import type { EtcdStore, StoreInternals } from "../store.ts";
import { asked, forwardingOf, grpcErrorOf, revisionOnly, serializable } from "./asking.ts";

/** How long a read waits for a majority, in milliseconds. Afterwards it is answered from the node's own data, however old they are. */
const majorityMs = 1000;

export class SerializableReads {
  readonly #store: EtcdStore;
  readonly #answered: () => number;
  readonly #internals: StoreInternals | undefined;
  /** The replica has this revision, or has failed to get it from a majority. */
  #settled = 0;

  /** @param answered the highest revision that the server has answered */
  constructor(store: EtcdStore, answered: () => number, internals?: StoreInternals) {
    this.#store = store;
    this.#answered = answered;
    this.#internals = internals;
  }

  /**
   * The `staleMs` of a read; undefined if the replica is so far behind that the read must be linearizable. Rejects with a GrpcError.
   *
   * @param named the revision that the read asks for, or 0. Another node may just have answered it.
   */
  staleMsFor(call: Call, named: number): number | Promise<number | undefined> {
    // A server that has just started does not know what it has answered before.
    if (this.#answered() === 0)
      return this.#reachesMajority().then((does) => (does ? undefined : serializable.staleMs));
    const revision = Math.max(this.#answered(), named);
    return revision <= this.#settled ? serializable.staleMs : this.#reach(revision, call);
  }

  /** Lets the replica apply a write that has no revision of its own, such as a compaction. */
  async catchUp(): Promise<void> {
    await this.#reachesMajority();
  }

  /** Reads need not wait for the revisions up to this one. */
  settle(revision: number): void {
    this.#settled = Math.max(this.#settled, revision);
  }

  async #reach(revision: number, call: Call): Promise<number | undefined> {
    if (await this.#has(revision, call)) return serializable.staleMs;
    const isReached = this.#reachesMajority();
    if ((await this.#appliesBefore(isReached)) && (await this.#has(revision, call))) return serializable.staleMs;
    if (await isReached) return (await this.#has(revision, call)) ? serializable.staleMs : undefined;
    // A named revision may not exist yet.
    this.settle(Math.min(revision, this.#answered()));
    return serializable.staleMs;
  }

  /**
   * Whether the replica applies a slot before the majority answers. After such a wait, the leader tells this node of each write at once,
   * as it does for watches. So the next reads need no round trip.
   */
  async #appliesBefore(answer: Promise<unknown>): Promise<boolean> {
    const applied = Promise.withResolvers<boolean>();
    const unfollow = this.#internals?.followSlots(() => applied.resolve(true));
    answer.then(() => applied.resolve(false), applied.reject);
    return applied.promise.finally(unfollow);
  }

  async #has(revision: number, call: Call): Promise<boolean> {
    const own = await asked(this.#store.range({ ...revisionOnly, ...serializable }, forwardingOf(call)));
    this.settle(own.revision);
    return revision <= this.#settled;
  }

  /** The node's replica answers this linearizable read, unless it is far behind. So it then has every acknowledged write. */
  async #reachesMajority(): Promise<boolean> {
    try {
      await this.#store.range(revisionOnly, forwarded({ deadlineMs: majorityMs }));
      return true;
    } catch (failure) {
      const error = grpcErrorOf(failure);
      if (error.code !== codes.unavailable) throw error;
      return false;
    }
  }
}
