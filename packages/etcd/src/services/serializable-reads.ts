/**
 * A member of etcd answers a write only after it has applied it, so its serializable reads miss nothing that it has answered. Here the
 * leader answers, and the node's own replica may be behind. So a serializable read first lets that replica catch up.
 */
import type { QueryOptions } from "@synod/client";
import { forwarded } from "@synod/client/internal";
import { setTimeout } from "node:timers/promises";
import { codes } from "../errors.ts";
import type { Call } from "../server/method.ts";
import type { EtcdStore, RangeReply, StoreInternals } from "../store.ts";
import { asked, forwardingOf, grpcErrorOf, revisionOnly, serializable } from "./asking.ts";

/** How long a read waits for a majority, in milliseconds. Afterwards it is answered from the node's own data, however old they are. */
const majorityMs = 1000;
const retryMs = 1000;

export class SerializableReads {
  readonly #store: EtcdStore;
  readonly #answered: () => number;
  readonly #internals: StoreInternals | undefined;
  /** The revision in the last answer of a replica. */
  #reached = 0;
  /** Until a majority answers again, reads do not wait for the revisions up to this one. */
  #givenUp = 0;
  #isAwaitingMajority = false;
  readonly #closing = new AbortController();

  /** @param answered the highest revision that the server has answered */
  constructor(store: EtcdStore, answered: () => number, internals?: StoreInternals) {
    this.#store = store;
    this.#answered = answered;
    this.#internals = internals;
  }

  /**
   * Reads without a majority need the accounts and a revision from a time with one, and no client may call until it is lost. So this
   * repeats `readBoth` until a majority has answered. After any other error, the first caller reads them, and gets that error.
   */
  async prepare(readBoth: () => Promise<unknown>): Promise<void> {
    while (!this.#closing.signal.aborted) {
      try {
        return void (await readBoth());
      } catch (failure) {
        if (grpcErrorOf(failure).code !== codes.unavailable) return;
      }
      await setTimeout(retryMs, undefined, { ref: false });
    }
  }

  /**
   * Runs a serializable read. While the node's replica does not answer, another one does, and either may be behind the other. So
   * the revision of each answer is checked, and one that is too old is read again.
   *
   * @param named the revision that the read asks for, or 0. Another node may just have answered it.
   * @param ask gets no `staleMs` if the read must be linearizable
   */
  async read(call: Call, named: number, ask: (staleMs?: number) => Promise<RangeReply>): Promise<RangeReply> {
    const minRevision = Math.max(this.#answered(), named);
    const found = this.#staleMsFor(call, minRevision);
    const staleMs = found instanceof Promise ? await found : found;
    if (staleMs === undefined) return ask();
    let reply: RangeReply;
    try {
      reply = await ask(staleMs);
    } catch (failure) {
      const isBehind = grpcErrorOf(failure).reason === "futureRevision";
      if (isBehind && (await this.#canGet(this.#answered()))) return ask();
      throw failure;
    }
    this.#reached = reply.revision;
    return reply.revision < minRevision && (await this.#canGet(minRevision)) ? ask() : reply;
  }

  /** Lets the replica apply a write that has no revision of its own, such as a compaction. */
  async catchUp(): Promise<void> {
    // An error such as overload would tell the client that its write had no effect.
    await this.#reachesMajority().catch(() => false);
  }

  close(): void {
    this.#closing.abort();
  }

  /** Undefined if the replica is so far behind that the read must be linearizable. */
  #staleMsFor(call: Call, revision: number): number | Promise<number | undefined> {
    // A server that has just started does not know what it has answered before.
    if (this.#answered() === 0)
      return this.#reachesMajority().then((does) => (does ? undefined : serializable.staleMs));
    return revision <= Math.max(this.#reached, this.#givenUp) ? serializable.staleMs : this.#reach(revision, call);
  }

  async #reach(revision: number, call: Call): Promise<number | undefined> {
    if (await this.#has(revision, call)) return serializable.staleMs;
    const canGet = this.#canGet(revision);
    if ((await this.#appliesBefore(canGet)) && (await this.#has(revision, call))) return serializable.staleMs;
    return (await canGet) && !(await this.#has(revision, call)) ? undefined : serializable.staleMs;
  }

  /** Whether a majority can give a revision. It is not asked if an earlier read has already waited in vain. */
  async #canGet(revision: number): Promise<boolean> {
    if (revision <= this.#givenUp) return false;
    if (await this.#reachesMajority()) return true;
    // A named revision may not exist yet.
    this.#givenUp = Math.max(this.#givenUp, Math.min(revision, this.#answered()));
    if (!this.#isAwaitingMajority) void this.#awaitMajority();
    return false;
  }

  async #awaitMajority(): Promise<void> {
    this.#isAwaitingMajority = true;
    // After an error such as overload, the next read asks again, and reports the error if it remains.
    const mayBeBack = await this.#reachesMajority({ deadlineMs: Infinity, signal: this.#closing.signal }).catch(
      () => true,
    );
    this.#isAwaitingMajority = false;
    if (mayBeBack) this.#givenUp = 0;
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
    this.#reached = own.revision;
    return revision <= own.revision;
  }

  /** The node's replica answers this linearizable read, unless it is far behind. So it then has every acknowledged write. */
  async #reachesMajority(options: QueryOptions = { deadlineMs: majorityMs }): Promise<boolean> {
    try {
      await this.#store.range(revisionOnly, forwarded(options));
      return true;
    } catch (failure) {
      const error = grpcErrorOf(failure);
      if (error.code !== codes.unavailable) throw error;
      return false;
    }
  }
}
