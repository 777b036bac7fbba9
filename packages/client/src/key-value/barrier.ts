/**
 * A barrier: each client waits until a certain number of clients have come. Each waiting client has a key of its own.
 * When enough of them exist, the client that comes last writes to all of these keys in one transaction, and so lets their
 * clients pass. Clients that come later form the next group.
 */
import { admit, afterEarlierSteps, lasting, showValue, BarrierMissed, SessionExpired } from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import type { KeyRecord } from "@synod/store";
import { maxOperations } from "@synod/store/internal";
import { encodeValue } from "../base/texts.ts";
import { LeasedKey, leaveToExpire, prefixOf, releaseOnAbort, type LeasedStore } from "./leased-key.ts";
import type { LockOptions } from "./lock.ts";
import type { StoreClient } from "./store.ts";

export interface BarrierOptions extends LockOptions {
  /** The number of clients that pass together. */
  readonly size: number;
}

/** The value of a key. */
interface Waiting {
  readonly size: number;
  readonly holder?: string | undefined;
  /** The number of the client in its group, once the client may pass. */
  readonly number?: number;
}

/** Resolves when the client may pass, with its number in its group, from 0. */
export async function passBarrier(place: LeasedStore, name: string, options: BarrierOptions): Promise<number> {
  requireSize(options);
  const { size, holder, signal } = options;
  const untilThere = lasting(signal);
  const prefix = prefixOf("barrier", name);
  const missed = (): Error => new BarrierMissed({ key: name });
  admit(untilThere);
  for (;;) {
    let key: LeasedKey | undefined;
    let stopListening: (() => void) | undefined;
    try {
      key = await LeasedKey.create(place, prefix, JSON.stringify({ size, holder } satisfies Waiting), options, missed);
      stopListening = releaseOnAbort(signal, key);
      await openIfFull(place.store, key, size, untilThere);
      const number = await numberOf(place.store, name, key, untilThere);
      if (number !== undefined) return number;
    } catch (failure) {
      // Others may have passed because of this client's key.
      throw afterEarlierSteps(failure);
    } finally {
      stopListening?.();
      key?.release().catch(leaveToExpire);
    }
  }
}

/**
 * Lets each complete group pass that ends with this client or before it. The last group comes first: if all clients began with
 * the first one, all but one of their transactions would fail.
 *
 * @throws RangeError if an earlier client waits for a group of another size
 */
async function openIfFull(
  store: StoreClient,
  { queue, token }: LeasedKey,
  size: number,
  untilThere: CallOptions,
): Promise<void> {
  for (;;) {
    // A key that was written once belongs to a client that still waits.
    const all = (await queue.list({ through: token }, untilThere)).records.filter(({ version }) => version === 1);
    const [first] = all;
    // A client that has passed must not be refused, because its group counts on it.
    const isWaiting = all.at(-1)?.createRevision === token;
    if (isWaiting && first !== undefined && read(first).size !== size) {
      throw new RangeError(`size: another client waits at this barrier with ${read(first).size}, got ${size}`);
    }
    const waiting = all.filter((record) => read(record).size === size);
    const end = waiting.length - (waiting.length % size);
    if (end === 0) return;
    const group = waiting.slice(end - size, end);
    const compare = group.map(({ key, modRevision }) => {
      return { key, target: "modRevision", is: "equal", operand: modRevision } as const;
    });
    const success = group.map((record, number) => {
      const value = encodeValue(JSON.stringify({ ...read(record), number } satisfies Waiting));
      return { kind: "put", key: record.key, value, keepLease: true } as const;
    });
    try {
      await store.transact({ compare, success, failure: [] }, untilThere);
    } catch (failure) {
      // The next reading shows whether it took effect.
      if (!(failure instanceof SessionExpired)) throw failure;
    }
  }
}

/** Waits until the client may pass. Resolves with undefined if its key has expired instead. @throws BarrierMissed */
async function numberOf(
  store: StoreClient,
  name: string,
  own: LeasedKey,
  untilThere: CallOptions,
): Promise<number | undefined> {
  const { key } = own.entry;
  for (let from = own.token + 1; ;) {
    for await (const { changes } of own.queue.changes({ key, from, signal: untilThere.signal })) {
      const [change] = changes;
      if (change !== undefined) return change.kind === "put" ? read(change.record).number : undefined;
    }
    const { records, revision } = await store.range({ key }, untilThere);
    const [record] = records;
    // If its group has passed, a client that came again would be counted twice, and might wait forever.
    if (record === undefined) throw new BarrierMissed({ key: name });
    if (record.version !== 1) return read(record).number;
    from = revision + 1;
  }
}

/** Programs in JavaScript may leave the options out. A group must fit into one transaction. @throws RangeError */
export function requireSize(options: { readonly size: number } | undefined): void {
  const size = options?.size;
  if (!(Number.isSafeInteger(size) && Number(size) > 0 && Number(size) <= maxOperations)) {
    throw new RangeError(`size: expected an integer from 1 to ${maxOperations}, got ${showValue(size)}`);
  }
}

const decoder = new TextDecoder();

function read({ value }: Pick<KeyRecord, "value">): Waiting {
  return JSON.parse(decoder.decode(value));
}
