/**
 * The queues of locks, elections and semaphores. They are apart from the keys, so no write to a key can break a lock. A queue
 * exists only while a client has a place in it.
 */
import type { ByteWriter } from "@synod/wire";
import { clockMargin, readPlace, writePlace, type FieldReader, type Place } from "../format/locks.ts";
import { LeaseTimes, type TimedLease } from "../leases/lease-times.ts";

export interface StoredPlace extends Place, TimedLease {
  readonly name: string;
}

export class Queue {
  /** By id, in the order of their last renewals. */
  readonly holders = new Map<number, StoredPlace>();
  /** By id, in the order of their arrival. */
  readonly waiting = new Map<number, StoredPlace>();

  get(id: number): StoredPlace | undefined {
    return this.holders.get(id) ?? this.waiting.get(id);
  }

  get places(): readonly StoredPlace[] {
    return [...this.holders.values(), ...this.waiting.values()];
  }

  /** No client overtakes this one. */
  get firstWaiting(): StoredPlace | undefined {
    return this.waiting.values().next().value;
  }

  /** See `LockReply`. */
  get front(): StoredPlace | undefined {
    const next = this.firstWaiting;
    return next !== undefined && this.holders.size < next.size ? next : this.holders.values().next().value;
  }
}

/** What a place counts for in the size of the store. */
export function placeBytes(name: string, holder = ""): number {
  return 256 + name.length + holder.length;
}

export class Locks {
  readonly times = new LeaseTimes<StoredPlace>();
  /** By name, as a byte string. Their order is the same on all replicas. */
  readonly queues = new Map<string, Queue>();
  /** See `LockReply`; 0 until the first client has asked for a lock. */
  clock = 0;
  sizeBytes = 0;

  /** Whether a holder of the lock has this token. */
  isHeld(name: string, token: number): boolean {
    for (const place of this.queues.get(name)?.holders.values() ?? []) if (place.token === token) return true;
    return false;
  }

  /** The places of all locks, without the first ones. */
  *placesFrom(position: number): Generator<StoredPlace, void> {
    let skipped = position;
    for (const queue of this.queues.values()) {
      const count = queue.holders.size + queue.waiting.size;
      if (skipped < count) yield* queue.places.slice(Math.max(0, skipped));
      skipped -= count;
    }
  }

  /** Adds a place, or replaces the one with its id. A client that still waits keeps its position. */
  set(name: string, { id, token, renewal, size, ttlMs, holder }: Place): void {
    const queue = this.queues.get(name) ?? new Queue();
    const before = queue.get(id);
    if (before !== undefined) this.#forget(before);
    const ttlSeconds = (clockMargin * ttlMs) / 1000;
    const place = {
      name,
      id,
      token,
      renewal,
      size,
      ttlMs,
      holder,
      ttlSeconds,
      endsAtMs: 0,
      second: 0,
      isExtended: false,
    };
    queue.holders.delete(id);
    if (token > 0) queue.waiting.delete(id);
    (token > 0 ? queue.holders : queue.waiting).set(id, place);
    this.queues.set(name, queue);
    this.times.renewed(place);
    this.sizeBytes += placeBytes(name, holder);
  }

  delete(place: StoredPlace): void {
    const queue = this.queues.get(place.name);
    queue?.[place.token > 0 ? "holders" : "waiting"].delete(place.id);
    if (queue?.front === undefined) this.queues.delete(place.name);
    this.#forget(place);
  }

  /** After a restore. The holders may have renewed their places after the backup, so what a client has seen before must not end one. */
  passOver(count: number): void {
    if (this.clock === 0) return;
    this.clock += count;
    for (const [name, { places }] of this.queues)
      for (const place of places) this.set(name, { ...place, renewal: (this.clock += 1) });
  }

  write(writer: ByteWriter): void {
    writer.integer(this.clock);
    writer.u32(this.queues.size);
    for (const [name, { places }] of this.queues) {
      writer.text(name);
      writer.u32(places.length);
      for (const place of places) writePlace(writer, place);
    }
  }

  read(reader: FieldReader): void {
    this.clock = reader.integer("clock of the locks");
    for (let queues = reader.u32("count of locks"); queues > 0; queues--) {
      const name = reader.text("name of a lock");
      for (let places = reader.u32("count of places"); places > 0; places--) this.set(name, readPlace(reader));
    }
  }

  #forget(place: StoredPlace): void {
    this.times.delete(place);
    this.sizeBytes -= placeBytes(place.name, place.holder);
  }
}
