/**
 * Acquires a lock, in the order in which clients have requested it.
 *
 *     the key of the lock       its present holder
 *     the queue of the lock     a key for each waiting client, in the order of their arrival
 *
 * The first client in the queue waits for the lock, and each other client waits for the one before it, so that a write
 * wakes only one client. The queue determines only the order. The lock itself is acquired by a compare-and-swap of its
 * key, so clients of earlier releases, which do not know the queue, still work correctly.
 */
import type { Random } from "@synod/protocol";
import { lasting, type CallOptions } from "../base/admission.ts";
import { Cancelled, SessionExpired } from "../errors.ts";
import { Lock, type LockOptions } from "./lock.ts";
import {
  beatsOfTtl,
  firstBeat,
  placeIn,
  queueOf,
  readRecord,
  Sightings,
  usualTtlMs,
  type LockRecord,
} from "./lock-record.ts";
import { againIfExpired, textAt, type LockStore } from "./lock-store.ts";
import { isNoSpace, noSpacePauseMs } from "./no-space.ts";
import { pause } from "../base/pause.ts";
import { both, run, type Routine } from "../base/routine.ts";
import { decodeText } from "../base/texts.ts";
import type { Time } from "../base/time.ts";
import { writtenOrAfter } from "./written-or-after.ts";

/** Takes a lock when no other client has it and no earlier client waits for it. */
export function* takeLock(
  store: LockStore,
  time: Time,
  key: string,
  options: LockOptions = {},
  random: Random = Math.random,
): Routine<Lock> {
  const contender = new Contender(store, time, key, options, random);
  try {
    for (;;) {
      const lock = yield* contender.tryOnce();
      if (lock !== undefined) return lock;
    }
  } finally {
    contender.leaveQueue();
  }
}

/** The number of clients at the front of the queue to read. */
const mostSeen = 64;
/** If all of those were dead, the later ones may be dead too. They are read once, so that their times run out together. */
const mostSeenOnce = 10_000;

/** A client that wants a lock. */
class Contender {
  readonly #store: LockStore;
  readonly #time: Time;
  readonly #key: string;
  readonly #asking: CallOptions;
  readonly #ttlMs: number;
  readonly #id: string;
  readonly #holder: Pick<LockRecord, "holder">;
  readonly #calledMs: number;
  readonly #call: number;
  readonly #queue: string;
  readonly #sightings = new Sightings();
  /** The client's key in the queue; undefined until it has to wait. */
  #place: string | undefined;
  #beat = firstBeat;
  #nextBeat = 0;
  #limit = mostSeen;

  constructor(store: LockStore, time: Time, key: string, options: LockOptions, random: Random) {
    const { ttlMs = usualTtlMs, holder, signal } = options;
    this.#store = store;
    this.#time = time;
    this.#key = key;
    this.#asking = lasting(signal);
    this.#ttlMs = ttlMs;
    this.#id = Math.floor(random() * Number.MAX_SAFE_INTEGER).toString(36);
    this.#holder = holder === undefined ? {} : { holder };
    this.#calledMs = time.now();
    this.#call = store.nextCall();
    this.#queue = queueOf(key);
  }

  /** Takes the lock if it is this client's turn. Otherwise waits until something may have changed. */
  *tryOnce(): Routine<Lock | undefined> {
    try {
      return yield* this.#try();
    } catch (failure) {
      // A client that waits must still be there when the store has room again.
      if (this.#place !== undefined && isNoSpace(failure))
        yield* pause({ time: this.#time }, Math.min(noSpacePauseMs, this.#ttlMs / beatsOfTtl), this.#asking.signal);
      // The write may still take effect. The next attempt will find it.
      else if (!(failure instanceof SessionExpired)) throw failure;
      return undefined;
    }
  }

  /** Removes the client's key from the queue, also after an outage. If this fails, the other clients notice that the key stays unchanged. */
  leaveQueue(): void {
    const place = this.#place;
    if (place === undefined) return;
    const deleting = againIfExpired(() => this.#store.delete(place, lasting(undefined)));
    run(deleting, ignore, ignore);
  }

  *#try(): Routine<Lock | undefined> {
    const store = this.#store;
    yield* this.#sayThatItWaits();
    const askedAt = this.#time.now();
    const [{ slot, text }, queue] = yield* both(
      textAt(store, this.#key, this.#asking),
      store.entries(this.#queue, this.#limit, this.#asking),
    );
    this.#limit = mostSeen;
    this.#sightings.forgetUnlessOf(store.generation?.());
    const now = this.#time.now();
    const record = readRecord(this.#key, text);
    // An earlier write of this client has taken the lock, but its answer was lost.
    if (record.id === this.#id) return yield* this.#take(slot, text, record, now);
    const restMs = this.#sightings.restMs(this.#key, text, askedAt, now);
    const before = queue.entries
      .map((entry) => ({ place: decodeText(entry.key, "getBytes"), text: decodeText(entry.value, "getBytes") }))
      .filter(({ place }) => this.#place === undefined || place < this.#place)
      .map((entry) => ({ ...entry, restMs: this.#sightings.restMs(entry.place, entry.text, askedAt, now) }));
    const next = before.findLast((entry) => entry.restMs > 0);
    if (next === undefined && before.length > 0) {
      for (const { place } of before) yield* store.delete(place, this.#asking);
      if (before.length === mostSeen) this.#limit = mostSeenOnce;
      return undefined;
    }
    if (next === undefined && restMs === 0) return yield* this.#take(slot, text, record, now);
    if (this.#place === undefined) {
      this.#place = placeIn(this.#queue, slot, this.#calledMs, this.#call, this.#id);
      return undefined;
    }
    const options = { from: slot + 1, signal: this.#asking.signal };
    const untilBeat = this.#nextBeat - now;
    // The answers took so long that the client must confirm again that it waits.
    if (untilBeat <= 0) return undefined;
    if (next === undefined) yield* writtenOrAfter(Math.min(untilBeat, restMs), store, this.#time, this.#key, options);
    else {
      const isGone = ({ value }: { readonly value: unknown }): boolean => value === undefined;
      yield* writtenOrAfter(Math.min(untilBeat, next.restMs), store, this.#time, next.place, options, isGone);
    }
    return undefined;
  }

  /**
   * Confirms that the client still waits. Without this, the next clients in the queue would assume that it has ended.
   */
  *#sayThatItWaits(): Routine<void> {
    const now = this.#time.now();
    if (this.#place === undefined || now < this.#nextBeat) return;
    this.#beat += 1;
    this.#nextBeat = now + this.#ttlMs / beatsOfTtl;
    const record: LockRecord = { token: 0, id: this.#id, ...this.#holder, ttlMs: this.#ttlMs, beat: this.#beat };
    yield* this.#store.put(this.#place, JSON.stringify(record), this.#asking);
  }

  /**
   * The token is higher than all slots in which the record was written, and lower than the slot of the write that takes
   * the lock. So it grows with each holder, also if the key was deleted meanwhile. This requires that no two records
   * are equal, because the compare-and-swap must fail if the key has changed since it was read.
   */
  *#take(slot: number, text: string | undefined, { token }: LockRecord, now: number): Routine<Lock | undefined> {
    const store = this.#store;
    if (text === undefined) {
      yield* store.cas(this.#key, undefined, JSON.stringify({ token: slot, made: this.#id }), this.#asking);
      return undefined;
    }
    const ttlMs = this.#ttlMs;
    const own = { token: Math.max(token, slot) + 1, id: this.#id, ...this.#holder, ttlMs, beat: firstBeat };
    try {
      const isTaken = yield* store.cas(this.#key, text, JSON.stringify(own), this.#asking);
      if (isTaken && this.#time.now() < now + ttlMs) return new Lock(store, this.#time, this.#key, own, now);
      return undefined;
    } catch (failure) {
      if (failure instanceof Cancelled) {
        const free = () =>
          store.cas(this.#key, JSON.stringify(own), JSON.stringify({ token: own.token }), lasting(undefined));
        run(againIfExpired(free), ignore, ignore);
      }
      throw failure;
    }
  }
}

const ignore = (): void => undefined;
