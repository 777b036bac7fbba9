/** The store as a node's own replica has it. Commands and read indexes come through the node's sessions, which this replica answers. */
import { Cancelled, CommandRefused, defaultDeadlineMs } from "@synod/calls/internal";
import type {
  Decode,
  Encode,
  ReadOptions,
  ReplicatedStore,
  StoreCallOptions,
  WaitOptions,
} from "@synod/client/internal";
import { messageOf, ReplicaUnavailable } from "@synod/replica/internal";
import { encodeStatus } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { clearTimeout, setTimeout } from "node:timers";
import { setImmediate } from "node:timers/promises";
import { scheduler } from "./scheduler.ts";

interface OwnReplica {
  /** The next call overwrites the answer. @throws ReplicaUnavailable, or the error with which the store refuses the query */
  query(query: Uint8Array): Uint8Array;
  /** Whether a query would now see a key whose deadline has come. */
  seesOverdue(query: Uint8Array): boolean;
  /** Calls `applied` after each slot, until the returned function is called. */
  follow(applied: () => boolean): () => void;
}

/** A wait ends after this time without a slot, because the replica may have stopped, and a reader must renew its hold on the history. */
const maxWaitMs = 1000;

const query = new ByteWriter();
const ignore = (): void => undefined;

/** The next call overwrites the bytes. */
function bytesOf(encode: Encode): Uint8Array {
  query.clear();
  encode(query);
  return query.view();
}

export class ReplicaStore implements ReplicatedStore {
  readonly #sessions: ReplicatedStore;
  readonly #replica: OwnReplica;
  /** Whether the replica has all that this node has answered. After a start or a failure, only a read index shows that. */
  #hasCaughtUp = false;
  /** The requests for a read index that are not sent yet, by their deadline. */
  readonly #unsent = new Map<number, Promise<void>>();

  constructor(sessions: ReplicatedStore, replica: OwnReplica) {
    this.#sessions = sessions;
    this.#replica = replica;
  }

  async read<Answer>(encode: Encode, decode: Decode<Answer>, options: ReadOptions = {}): Promise<Answer> {
    const { consistency = "linearizable", deadlineMs = defaultDeadlineMs, isLong, signal } = options;
    if (consistency === "linearizable" || (consistency === "serializable" && !this.#hasCaughtUp))
      await this.#reachReadIndex(deadlineMs);
    const work = isLong === true ? "long calls" : "small reads";
    if (!scheduler.admits(work)) await scheduler.wait(work);
    if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason, mayTakeEffect: false });
    const bytes = bytesOf(encode);
    // The read of a session waits until that key is deleted.
    if (consistency === "linearizable" && this.#replica.seesOverdue(bytes))
      return this.#sessions.read(encode, decode, options);
    return this.#answer(bytes, decode);
  }

  async commit<Answer>(encode: Encode, decode: Decode<Answer>, options?: StoreCallOptions): Promise<Answer> {
    this.#requireReplica();
    return this.#sessions.commit(encode, decode, options);
  }

  async changes<Answer>(
    encode: Encode,
    decode: Decode<Answer>,
    { hasNews, signal }: WaitOptions<Answer>,
  ): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    let isOver = false;
    /** Returns whether the caller has waited for this answer. The leader then tells this node of the next slots at once. */
    const ask = (isLast = false): boolean => {
      if (isOver) return false;
      try {
        if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason, mayTakeEffect: false });
        const answer = this.#query(encode, decode);
        isOver = hasNews(answer);
        if (isOver || isLast) resolve(answer);
        return isOver;
      } catch (failure) {
        reject(failure);
        return false;
      }
    };
    if (ask()) return promise;
    const end = (): void => void ask(true);
    const unfollow = this.#replica.follow(ask);
    const timer = setTimeout(end, maxWaitMs).unref();
    signal?.addEventListener("abort", end);
    try {
      return await promise;
    } finally {
      unfollow();
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
    }
  }

  async leases<Answer>(encode: Encode, decode: Decode<Answer>, options?: StoreCallOptions): Promise<Answer> {
    this.#requireReplica();
    return this.#sessions.leases(encode, decode, options);
  }

  /** The reads of one turn share a request. None joins it after it was sent, because its index could be too old. */
  #reachReadIndex(deadlineMs: number): Promise<void> {
    const reached = this.#unsent.get(deadlineMs) ?? this.#requestReadIndex(deadlineMs);
    this.#unsent.set(deadlineMs, reached);
    return reached;
  }

  async #requestReadIndex(deadlineMs: number): Promise<void> {
    await setImmediate();
    this.#unsent.delete(deadlineMs);
    this.#requireReplica();
    // The answer to any query of the session shows that the replica has reached the read index.
    await this.#sessions.read(encodeStatus, ignore, { deadlineMs });
    this.#hasCaughtUp = true;
  }

  /** Without a replica, a command would take effect, but never be answered. */
  #requireReplica(): void {
    this.#query(encodeStatus, ignore);
  }

  #query<Answer>(encode: Encode, decode: Decode<Answer>): Answer {
    return this.#answer(bytesOf(encode), decode);
  }

  #answer<Answer>(bytes: Uint8Array, decode: Decode<Answer>): Answer {
    let reply: Uint8Array;
    try {
      reply = this.#replica.query(bytes);
    } catch (failure) {
      if (!(failure instanceof ReplicaUnavailable))
        throw new CommandRefused({
          message: `refused by the state machine: ${messageOf(failure)}`,
          outcome: "refused",
        });
      this.#hasCaughtUp = false;
      throw failure;
    }
    return decode(new ByteReader(reply));
  }
}
