/**
 * Changes the value of a key with a function: reads it, and writes the result only if no other client has written the key
 * meanwhile. Otherwise it tries again.
 *
 * Of n simultaneous attempts only one succeeds, so n callers would need n²/2 attempts. To avoid that, the updates of one
 * client wait in a queue for each key, and an update that lost against another client pauses.
 */
import { onAbort, admit, passed, rareTickMs, Cancelled, Closed, Timeout } from "@synod/calls/internal";
import { byteString } from "@synod/wire/internal";
import { encodeKey } from "../base/texts.ts";
import type { Connection } from "../session/connection.ts";
import { backoffMs } from "./backoff.ts";
import type { StoreClient } from "./store.ts";
import { ownOptions, type WriteOptions } from "./write-options.ts";

type Data = string | Uint8Array;
type Bytes = Uint8Array<ArrayBuffer>;

/** The result of a change. */
export interface Changed<Value> {
  /** What to store; undefined to leave the key as it is. */
  readonly stored: Data | undefined;
  /** Whether the key leaves its lease, as with a plain put. */
  readonly leavesLease?: boolean;
  /** What the caller gets. */
  readonly value: Value;
}

/** The calls of the store that an update needs. */
export interface UpdatedStore extends Pick<StoreClient, "range" | "transact"> {
  getBytes(key: Data, options?: WriteOptions): Promise<Bytes | undefined>;
  cas(key: Data, expected: Data | undefined, value: Data, options?: WriteOptions): Promise<boolean>;
}

/** A value that was read, and a write that succeeds only if the key has not changed since. */
interface Read {
  readonly value: Bytes | undefined;
  readonly replace: (next: Data, leavesLease: boolean) => Promise<boolean>;
}

/** The updates of a key that wait for the running one. */
interface Queue {
  readonly waiting: Set<Waiting>;
  /** When the cluster last answered an update of this key. */
  answeredAt: number;
  stopTimer?: () => void;
}

interface Waiting {
  readonly since: number;
  readonly deadlineMs: number;
  readonly begin: () => void;
  readonly fail: (error: Error) => void;
}

export class Updates {
  readonly #store: UpdatedStore;
  readonly #connection: Connection;
  /** By key, for the keys that have a running update. */
  readonly #queues = new Map<string, Queue>();
  #waiting = 0;

  constructor(store: UpdatedStore, connection: Connection) {
    this.#store = store;
    this.#connection = connection;
  }

  async run<Value>(
    given: Data,
    change: (value: Bytes | undefined) => Promise<Changed<Value>>,
    asked: WriteOptions | undefined,
  ): Promise<Value> {
    const key = encodeKey(given);
    const options = ownOptions(asked);
    const name = byteString(key);
    const { time } = this.#connection;
    let queue = this.#queues.get(name);
    let firstRead = options;
    if (queue === undefined) this.#queues.set(name, (queue = { waiting: new Set(), answeredAt: -Infinity }));
    else firstRead = { ...options, deadlineMs: await this.#turnIn(queue, options) };
    try {
      for (let conflicts = 0; ; conflicts++) {
        const { value, replace } = await this.#read(key, conflicts === 0 ? firstRead : options, options);
        queue.answeredAt = time.now();
        const next = await change(value);
        if (next.stored === undefined) return next.value;
        const isStored = await replace(next.stored, next.leavesLease === true);
        queue.answeredAt = time.now();
        if (isStored) return next.value;
        const pauseMs = backoffMs(conflicts);
        // The cluster is not late during the pause, so the pause does not count for the waiting updates.
        queue.answeredAt += pauseMs;
        await passed(pauseMs, time, options?.signal);
      }
    } finally {
      this.#beginNext(name, queue);
    }
  }

  async #read(key: Uint8Array, reading: WriteOptions | undefined, writing: WriteOptions | undefined): Promise<Read> {
    const store = this.#store;
    // An older value would be returned to a `change` that writes nothing, and only cause a conflict otherwise.
    const linearizable = { ...reading, staleMs: 0 };
    if (!this.#connection.hasRevisions) {
      const value = await store.getBytes(key, linearizable);
      return { value, replace: (next) => store.cas(key, value, next, writing) };
    }
    const [record] = (await store.range({ key }, linearizable)).records;
    const compare = [{ key, target: "modRevision", is: "equal", operand: record?.modRevision ?? 0 }] as const;
    const replace = async (value: Data, leavesLease: boolean): Promise<boolean> => {
      const success = [{ kind: "put", key, value, keepLease: record !== undefined && !leavesLease }] as const;
      return (await store.transact({ compare, success }, writing)).succeeded;
    };
    return { value: record?.value, replace };
  }

  /** Resolves when the earlier updates of the key have ended, with the rest of the deadline in milliseconds. */
  #turnIn(queue: Queue, options: WriteOptions | undefined): Promise<number> {
    const { time } = this.#connection;
    const deadlineMs = admit(options, this.#waiting);
    const signal = options?.signal;
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const cancel = (): void => waiting.fail(new Cancelled({ reason: signal?.reason, mayTakeEffect: false }));
    const stopListening = signal && onAbort(signal, cancel);
    const leave = (): void => {
      this.#waiting -= 1;
      queue.waiting.delete(waiting);
      stopListening?.();
    };
    const waiting: Waiting = {
      since: time.now(),
      deadlineMs,
      begin: () => {
        leave();
        resolve(Math.max(0, restOf(waiting, queue, time.now())));
      },
      fail: (error) => {
        leave();
        reject(error);
      },
    };
    this.#waiting += 1;
    queue.waiting.add(waiting);
    queue.stopTimer ??= time.every(rareTickMs, () => this.#expire(queue));
    return promise;
  }

  #beginNext(name: string, queue: Queue): void {
    this.#expire(queue, 1);
    const [next] = queue.waiting;
    if (next !== undefined) return next.begin();
    queue.stopTimer?.();
    this.#queues.delete(name);
  }

  /** Fails the updates whose deadline has passed, until it has found `enough` that may go on. */
  #expire(queue: Queue, enough = Infinity): void {
    const now = this.#connection.time.now();
    for (const waiting of queue.waiting) {
      if (this.#connection.isClosed) waiting.fail(new Closed());
      else if (restOf(waiting, queue, now) <= 0) waiting.fail(notBegun(waiting.deadlineMs));
      else if (--enough === 0) return;
    }
    if (queue.waiting.size > 0) return;
    queue.stopTimer?.();
    delete queue.stopTimer;
  }
}

/** The deadline starts again with each answer, so a long queue that moves fails nobody. */
function restOf({ since, deadlineMs }: Waiting, { answeredAt }: Queue, now: number): number {
  return deadlineMs - (now - Math.max(since, answeredAt));
}

function notBegun(afterMs: number): Timeout {
  const reason =
    `this update has changed nothing, because an earlier update of the same key made no progress for ${afterMs} ms: ` +
    "the cluster does not answer, or the function of that update has not returned";
  return new Timeout({ afterMs, reason });
}
