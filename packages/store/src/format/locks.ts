/**
 * The calls of locks in bytes. Each begins with: kind u8 | name of the lock bytes | id of a place integer
 *
 *     takeLock       size, milliseconds to live: an integer each | holder
 *     confirmLock    token integer
 *     leaveLock, breakLock
 *     expireLock     renewal, clock, age in milliseconds: an integer each
 *     lock           a query: clock integer | renewal integer | 0 or 1: it may wait
 *
 *     reply          kind u8 | clock, token: an integer each | 0 or 1: there is news | 0 or 1: a place follows | place
 *     place          id, token, renewal, size, milliseconds to live: an integer each | holder
 *     holder         u32: 0, or 1 if a text follows | text
 *
 * The query `places` lists the places of all locks: kind u8 | the position of the first one integer
 *
 *     reply          kind u8 | for each place: 1 u8, name of its lock bytes, place | 0 u8 | 0 or 1: more follow
 */
import { utf8Bytes, utf8Text } from "@synod/replica/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { keyData } from "./data.ts";
import { commandKind, queryKind, replyKind } from "./key-value.ts";
import { expectReply } from "./replies.ts";
import { whole } from "./whole.ts";

/** A place stays this much longer than its holder relies on it, because clocks may run at slightly different speeds. */
export const clockMargin = 1.1;

export interface PlaceTerms {
  /** Chosen by the client, at random. */
  readonly id: number;
  /** The client takes the lock only while it has fewer holders than this. */
  readonly size: number;
  readonly ttlMs: number;
  readonly holder: string | undefined;
}

/** The place of a client in the queue of a lock. */
export interface Place extends PlaceTerms {
  /** 0 while the client waits. */
  readonly token: number;
  /** The clock at its last renewal. */
  readonly renewal: number;
}

export interface LockReply {
  /** A logical clock, which grows with each change of any lock. Tokens come from it. */
  readonly clock: number;
  /** That of the caller's place; 0 unless it holds the lock. After `breakLock`, that of a former holder. */
  readonly token: number;
  /** For a long poll: whether the caller has something to do. */
  readonly hasNews: boolean;
  /** The place that all others wait for: the client whose turn it is, or else the holder with the oldest renewal. */
  readonly front: Place | undefined;
}

type Write = (call: ByteWriter) => void;

function lockCall(kind: number, name: Uint8Array, numbers: readonly number[], rest?: Write): Write {
  return (call) =>
    whole(call, () => {
      call.u8(kind);
      call.bytes(keyData(name, "name"));
      for (const number of numbers) call.integer(number);
      rest?.(call);
    });
}

/** `readLockReply` reads the replies to all of these. */
export const lockCalls = {
  /** Joins the queue, or renews the place. If it is the client's turn, it gets a new token. */
  take: (name: Uint8Array, { id, size, ttlMs, holder }: PlaceTerms): Write =>
    lockCall(commandKind.takeLock, name, [id, size, ttlMs], (command) => writeHolder(command, holder)),
  /** Renews the place if it has this token. */
  confirm: (name: Uint8Array, id: number, token: number): Write => lockCall(commandKind.confirmLock, name, [id, token]),
  leave: (name: Uint8Array, id: number): Write => lockCall(commandKind.leaveLock, name, [id]),
  /** Removes all holders. */
  break: (name: Uint8Array): Write => lockCall(commandKind.breakLock, name, [0]),
  /**
   * Removes a place unless it was renewed since. The caller saw `clock` at least `ageMs` ago, so the other places whose time
   * has run out since then go, too.
   */
  expire: (name: Uint8Array, { id, renewal }: Place, clock = 0, ageMs = 0): Write =>
    lockCall(commandKind.expireLock, name, [id, renewal, clock, Math.floor(ageMs)]),
  /** A query. With `seen`, it is a long poll for a change of the front that concerns this place; any change, if `id` is 0. */
  look: (name: Uint8Array, id: number, seen?: LockReply): Write =>
    lockCall(queryKind.lock, name, [id, seen?.clock ?? 0, seen?.front?.renewal ?? 0], (query) =>
      query.u8(seen ? 1 : 0),
    ),
};

export function writeLockReply(reply: ByteWriter, { clock, token, hasNews, front }: LockReply): void {
  reply.u8(replyKind.lock);
  reply.integer(clock);
  reply.integer(token);
  reply.u8(hasNews ? 1 : 0);
  reply.u8(front ? 1 : 0);
  if (front) writePlace(reply, front);
}

/** @throws StoreError, DecodeError */
export function readLockReply(reply: ByteReader): LockReply {
  expectReply(reply, "lock");
  const clock = reply.integer("clock");
  const token = reply.integer("token");
  const hasNews = reply.flag("has news");
  return { clock, token, hasNews, front: reply.flag("has a place") ? readPlace(reply) : undefined };
}

export interface PlacePage {
  readonly places: readonly (Place & { readonly name: string })[];
  readonly hasMore: boolean;
}

const pageBytes = 256 * 1024;

export function encodePlaces(query: ByteWriter, from: number): void {
  query.u8(queryKind.places);
  query.integer(from);
}

/** @param places with their names as byte strings */
export function writePlaces(reply: ByteWriter, places: Iterable<Place & { readonly name: string }>): void {
  const end = reply.length + pageBytes;
  let hasMore = false;
  reply.u8(replyKind.places);
  for (const place of places) {
    hasMore = reply.length >= end;
    if (hasMore) break;
    reply.u8(1);
    reply.text(place.name);
    writePlace(reply, place);
  }
  reply.u8(0);
  reply.u8(hasMore ? 1 : 0);
}

/** @throws StoreError, DecodeError */
export function readPlaces(reply: ByteReader): PlacePage {
  expectReply(reply, "places");
  const places: PlacePage["places"][number][] = [];
  while (reply.flag("has a place")) places.push({ name: utf8Text(reply.text("name")), ...readPlace(reply) });
  return { places, hasMore: reply.flag("has more") };
}

/** A call, a reply or a snapshot. */
export type FieldReader = Pick<ByteReader, "integer" | "u32" | "text">;

export function writePlace(writer: ByteWriter, { id, token, renewal, size, ttlMs, holder }: Place): void {
  for (const number of [id, token, renewal, size, ttlMs]) writer.integer(number);
  writeHolder(writer, holder);
}

export function readPlace(reader: FieldReader): Place {
  const id = reader.integer("place");
  const token = reader.integer("token");
  const renewal = reader.integer("renewal");
  return { ...readTerms(reader, id), token, renewal };
}

export function readTerms(reader: FieldReader, id: number): PlaceTerms {
  const size = reader.integer("size");
  const ttlMs = reader.integer("milliseconds to live");
  return { id, size, ttlMs, holder: reader.u32("has a holder") === 0 ? undefined : utf8Text(reader.text("holder")) };
}

function writeHolder(writer: ByteWriter, holder: string | undefined): void {
  writer.u32(holder === undefined ? 0 : 1);
  if (holder !== undefined) writer.text(utf8Bytes(holder.toWellFormed()));
}
