/** The replicated store for code that encodes its own calls, and its implementation on sessions. */
import { promiseForCaller, type Signal, lasting } from "@synod/calls/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { Connection } from "../session/connection.ts";

export type Encode = (call: ByteWriter) => void;
/** The bytes of the reply are valid only during the call. */
export type Decode<Answer> = (reply: ByteReader) => Answer;

export interface StoreCallOptions {
  readonly deadlineMs?: number;
  readonly signal?: Signal;
  /** Whether the call needs the permission `administer`. */
  readonly isAdministrative?: boolean;
}

export interface ReadOptions extends StoreCallOptions {
  /**
   * A linearizable read, which is the default, sees all that the cluster has acknowledged. A serializable one sees all that was
   * answered here, also before a restart. A stale one may miss anything.
   */
  readonly consistency?: "linearizable" | "serializable" | "stale";
  /** Whether it may take milliseconds, so that other reads should not wait behind it. */
  readonly isLong?: boolean;
}

export interface WaitOptions<Answer> extends Omit<StoreCallOptions, "deadlineMs"> {
  /** Whether the caller has waited for this answer. */
  readonly hasNews: (answer: Answer) => boolean;
}

/** Each method rejects with the error of `encode` or `decode`, or with a ClientError. */
export interface ReplicatedStore {
  /** Runs a query. */
  read<Answer>(encode: Encode, decode: Decode<Answer>, options?: ReadOptions): Promise<Answer>;
  /** Runs a command once. */
  commit<Answer>(encode: Encode, decode: Decode<Answer>, options?: StoreCallOptions): Promise<Answer>;
  /** Runs a stale query that may wait. It is answered when a change concerns it, and from time to time without one. */
  changes<Answer>(encode: Encode, decode: Decode<Answer>, options: WaitOptions<Answer>): Promise<Answer>;
  /** Runs a command for a lease. It does not wait behind those of `commit`, during which the lease could end. */
  leases<Answer>(encode: Encode, decode: Decode<Answer>, options?: StoreCallOptions): Promise<Answer>;
}

/** Any replica may answer a session, so only a linearizable read is sure to be serializable. */
export class SessionStore implements ReplicatedStore {
  readonly #connection: Connection;
  readonly #ofLeases: Connection;

  constructor(connection: Connection, ofLeases = connection) {
    this.#connection = connection;
    this.#ofLeases = ofLeases;
  }

  read<Answer>(encode: Encode, decode: Decode<Answer>, options: ReadOptions = {}): Promise<Answer> {
    return promiseForCaller((resolve, reject) => {
      this.#require(options);
      const kept = options.deadlineMs === Infinity ? { ...options, ...lasting(undefined) } : options;
      const asking = options.consistency === "stale" ? { ...kept, staleMs: Infinity } : kept;
      this.#connection.session.submitQuery(encode, decode, resolve, reject, asking);
    });
  }

  commit<Answer>(encode: Encode, decode: Decode<Answer>, options: StoreCallOptions = {}): Promise<Answer> {
    return promiseForCaller((resolve, reject) => {
      this.#require(options);
      this.#connection.session.submitCommand(encode, decode, resolve, reject, options);
    });
  }

  changes<Answer>(encode: Encode, decode: Decode<Answer>, options: WaitOptions<Answer>): Promise<Answer> {
    return promiseForCaller((resolve, reject) => {
      this.#require(options);
      const asking = { ...options, ...lasting(undefined), isLongPoll: true };
      this.#connection.session.submitQuery(encode, decode, resolve, reject, asking);
    });
  }

  leases<Answer>(encode: Encode, decode: Decode<Answer>, options: StoreCallOptions = {}): Promise<Answer> {
    return promiseForCaller((resolve, reject) => {
      this.#require(options);
      this.#ofLeases.requireLeases();
      this.#ofLeases.session.submitCommand(encode, decode, resolve, reject, options);
    });
  }

  #require({ isAdministrative }: StoreCallOptions): void {
    if (isAdministrative === true) this.#connection.requireAdministration();
    this.#connection.requireRevisions();
  }
}
