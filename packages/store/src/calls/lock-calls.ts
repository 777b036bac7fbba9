/**
 * The commands and the queries of locks. A place ends when somebody has seen no renewal for its time, and proposes that: the leader's
 * replica, or a client that waits for it. So locks also work with protocols that have no leader.
 */
import type { DueCommand, DueHost, Recent } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { commandKind } from "../format/key-value.ts";
import { clockMargin, lockCalls, readTerms, writeLockReply, writePlaces, type PlaceTerms } from "../format/locks.ts";
import { takeEarlierHolders } from "../revisions/earlier-locks.ts";
import type { Revisions } from "../revisions/revisions.ts";
import { placeBytes, type Locks } from "../locks/locks.ts";

/** What a long poll waits for. No key has this name, because keys consist of bytes. */
const partOf = (name: string, id: number): string => `\u0103${id} ${name}`;

/** Each method reads a call after its kind. @throws StoreError, DecodeError; then nothing has changed */
export class LockCalls {
  readonly #revisions: Revisions;
  readonly #locks: Locks;
  /** The locks that were called in the last slot with such a command. */
  #called = { slot: 0, names: new Set<string>() };

  constructor(revisions: Revisions) {
    this.#revisions = revisions;
    this.#locks = revisions.locks;
  }

  apply(kind: number, command: ByteReader, reply: ByteWriter, slot = 0): void {
    const name = command.text("name");
    const id = command.integer("place");
    const token = this.#run(kind, name, id, command);
    if (this.#called.slot !== slot) this.#called = { slot, names: new Set() };
    this.#called.names.add(name);
    const { clock, queues } = this.#locks;
    writeLockReply(reply, { clock, token, hasNews: false, front: queues.get(name)?.front });
  }

  look(query: ByteReader, reply: ByteWriter, recent: Recent): void {
    const name = query.text("name");
    const id = query.integer("place");
    const seen = query.integer("clock");
    const renewal = query.integer("renewal");
    const mayWait = query.flag("may wait");
    query.end("lock");
    const { clock, queues } = this.#locks;
    const queue = queues.get(name);
    const front = queue?.front;
    // A replica that is behind the client has no news for it.
    const hasNews = clock > seen && (front?.renewal ?? 0) !== renewal && (id === 0 || id === queue?.firstWaiting?.id);
    writeLockReply(reply, { clock, token: queue?.get(id)?.token ?? 0, hasNews, front });
    if (mayWait && !hasNews) recent.wait(partOf(name, id), true);
  }

  list(query: ByteReader, reply: ByteWriter): void {
    const from = query.integer("position");
    query.end("places");
    writePlaces(reply, this.#locks.placesFrom(from));
  }

  /** A change wakes the observers of a lock, but only the first of its waiting clients. */
  *partsWrittenIn(slot: number): Generator<string, void> {
    for (const name of slot === this.#called.slot ? this.#called.names : []) {
      yield partOf(name, 0);
      const next = this.#locks.queues.get(name)?.firstWaiting;
      if (next !== undefined) yield partOf(name, next.id);
    }
  }

  /** The ends of the places whose time is over. */
  *expiries(host: DueHost): Generator<DueCommand, void> {
    for (const place of this.#locks.times.check(host)) {
      const name = Uint8Array.from(place.name, (each) => each.charCodeAt(0));
      yield { name: `place of renewal ${place.renewal}`, afterMs: 0, write: lockCalls.expire(name, place) };
    }
  }

  /** Returns the token for the reply. */
  #run(kind: number, name: string, id: number, command: ByteReader): number {
    if (kind === commandKind.takeLock) return this.#take(name, readTerms(command, id), command);
    const queue = this.#locks.queues.get(name);
    const place = queue?.get(id);
    if (kind === commandKind.confirmLock) {
      const token = command.integer("token");
      command.end("confirm");
      if (place?.token !== token) return 0;
      this.#locks.set(name, { ...place, renewal: this.#tick() });
      return token;
    }
    let ended = place === undefined ? [] : [place];
    if (kind === commandKind.breakLock) ended = [...(queue?.holders.values() ?? [])];
    else if (kind === commandKind.expireLock) {
      const renewal = command.integer("renewal");
      const clock = command.integer("clock");
      const ageMs = command.integer("age");
      const others = place?.renewal === renewal && ageMs > 0 ? (queue?.places ?? []) : [];
      const silent = others.filter((each) => each.renewal <= clock && clockMargin * each.ttlMs <= ageMs);
      ended = place?.renewal === renewal ? [...new Set([place, ...silent])] : [];
    }
    command.end("lock");
    for (const each of ended) this.#locks.delete(each);
    if (ended.length > 0) this.#tick();
    return ended[0]?.token ?? 0;
  }

  #take(name: string, terms: PlaceTerms, command: ByteReader): number {
    const { id, size, holder } = terms;
    command.end("take");
    if (id === 0 || size === 0) throw new DecodeError("place", command.offset, "an id and a size from 1");
    const locks = this.#locks;
    if (locks.queues.get(name)?.get(id) === undefined) this.#revisions.requireRoom(placeBytes(name, holder));
    if (!locks.queues.has(name))
      for (const earlier of takeEarlierHolders(this.#revisions, name))
        locks.set(name, { ...earlier, renewal: this.#tick(earlier.token) });
    const queue = locks.queues.get(name);
    const isNext = (queue?.firstWaiting?.id ?? id) === id && (queue?.holders.size ?? 0) < size;
    // A client that asks again has not used its token. It gets a new one, because a restore may have brought back an old place.
    const renewal = this.#tick();
    const token = isNext || queue?.holders.has(id) === true ? renewal : 0;
    locks.set(name, { ...terms, token, renewal });
    return token;
  }

  /** The clock stays above the revision, which a restore raises, and from which earlier releases took their tokens. */
  #tick(above = 0): number {
    return (this.#locks.clock = Math.max(this.#locks.clock, this.#revisions.current, above) + 1);
  }
}
