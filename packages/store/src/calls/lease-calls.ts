/** The commands and queries about leases. */
import { limits } from "@synod/protocol";
import type { DueCommand, DueHost, Recent } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { encodeExpire } from "../format/commands.ts";
import { replyKind } from "../format/key-value.ts";
import { readKeyBounds, type KeyBounds } from "../format/leases-within.ts";
import { StoreError } from "../format/store-error.ts";
import { readNumber, writeNumber } from "../format/transactions.ts";
import { compareBytes } from "../memory/sorted-keys.ts";
import { pageBytes } from "../revisions/ranges.ts";
import { leaseBytes, type Revisions } from "../revisions/revisions.ts";
import { deadlineMs, isDeadline } from "../leases/deadlines.ts";
import { EntrySet } from "../leases/entry-set.ts";
import { inKeyOrder } from "./key-order.ts";
import { expiryOf, type Lease } from "../leases/leases.ts";

const maxPageIds = 32_768;

type Described = Pick<Lease, "id" | "ttlSeconds" | "entries">;

/** Each method reads a call after its kind. @throws StoreError, DecodeError; then nothing has changed */
export class LeaseCalls {
  readonly #revisions: Revisions;
  readonly #passesSkippedIds: boolean;

  /** @param passesSkippedIds false for the store of an earlier release */
  constructor(revisions: Revisions, passesSkippedIds: boolean) {
    this.#passesSkippedIds = passesSkippedIds;
    this.#revisions = revisions;
  }

  /** The ends of the leases whose time is over. Without the host's time, it lists all leases, and the caller measures their times. */
  *expiries(host: DueHost | undefined): Generator<DueCommand, undefined> {
    const { leases } = this.#revisions;
    for (const lease of host === undefined ? leases.each() : leases.times.check(host)) {
      const { id, ttlSeconds, renewal } = lease;
      const write = (command: ByteWriter): void => encodeExpire(command, id, renewal);
      yield { name: expiryOf(lease), afterMs: host === undefined ? 1000 * ttlSeconds : 0, write };
    }
    return undefined;
  }

  grant(command: ByteReader, reply: ByteWriter): void {
    const asked = readNumber(command, "lease");
    const at = command.offset;
    const ttlSeconds = command.integer("seconds to live");
    if (ttlSeconds < 1) throw new DecodeError("seconds to live", at, "at least 1");
    command.end("grant");
    const { leases } = this.#revisions;
    if (leases.get(asked) !== undefined) throw new StoreError("leaseExists");
    this.#revisions.requireRoom(leaseBytes);
    const id = asked === 0n ? leases.freeId : asked;
    // The count passes the ids that were skipped, or the next grant could return this id again.
    if (asked === 0n && this.#passesSkippedIds) leases.renewals = Number(id) - 1;
    leases.add(id, ttlSeconds);
    this.#write(this.#lease(id), false, reply);
  }

  /** Ends a lease: all of its keys are deleted in one revision. */
  revoke(command: ByteReader): void {
    const id = readNumber(command, "lease");
    command.end("revoke");
    this.#end(this.#lease(id));
  }

  revokeWithin(command: ByteReader): void {
    this.#end(this.#leaseWithin(command));
  }

  checkWithin(query: ByteReader, reply: ByteWriter): void {
    this.#leaseWithin(query);
    reply.u8(replyKind.ok);
  }

  renew(command: ByteReader, reply: ByteWriter): void {
    const id = readNumber(command, "lease");
    command.end("renew");
    const lease = this.#lease(id);
    this.#revisions.leases.renew(lease);
    this.#write(lease, false, reply);
  }

  /** Ends a lease unless it was renewed since this was proposed. */
  expire(command: ByteReader): void {
    const id = readNumber(command, "lease");
    const renewal = command.integer("renewal");
    command.end("expire");
    const lease = this.#revisions.leases.get(id);
    if (lease?.renewal === renewal) this.#end(lease);
  }

  describe(query: ByteReader, reply: ByteWriter, recent: Recent, nowMs: number): void {
    const id = readNumber(query, "lease");
    const withKeys = query.flag("with keys");
    query.end("lease");
    const deadline = this.#deadline(id, nowMs);
    if (deadline !== undefined) return this.#write(deadline, withKeys, reply, deadline.ageMs);
    const lease = this.#lease(id);
    const ageMs = this.#revisions.leases.times.ageMs(lease) ?? recent.ageMs?.(expiryOf(lease));
    this.#write(lease, withKeys, reply, ageMs);
  }

  /** Answers with the next keys of a lease that has too many for one answer. */
  pageKeys(query: ByteReader, reply: ByteWriter, nowMs: number): void {
    const id = readNumber(query, "lease");
    const after = query.flag("behind a key") ? query.bytes("key") : undefined;
    query.end("keys of a lease");
    const { state } = this.#revisions;
    const later = inKeyOrder(state, (this.#deadline(id, nowMs) ?? this.#lease(id)).entries, after);
    reply.u8(replyKind.keys);
    const moreAt = reply.length;
    reply.u8(0);
    for (const entry of later) {
      if (reply.length - moreAt > 2 * pageBytes) return reply.setU8(moreAt, 1);
      reply.bytes(state.entries.key(entry));
    }
  }

  list(query: ByteReader, reply: ByteWriter): void {
    query.end("leases");
    this.#writeIds(0n, Infinity, reply);
  }

  /** Answers with the next leases of a store that has too many for one answer. */
  pageIds(query: ByteReader, reply: ByteWriter): void {
    const after = readNumber(query, "lease");
    query.end("later leases");
    this.#writeIds(after, maxPageIds, reply);
  }

  #writeIds(after: bigint, max: number, reply: ByteWriter): void {
    reply.u8(replyKind.leases);
    const countAt = reply.reserve(4);
    const count = this.#revisions.leases.records.visit(after, max, (id) => writeNumber(reply, id, "lease"));
    reply.setU32(countAt, count);
  }

  #lease(id: bigint): Lease {
    const lease = this.#revisions.leases.get(id);
    if (lease === undefined) throw new StoreError("noLease");
    return lease;
  }

  /** The lease that a call names, if all its keys are within the call's ranges. */
  #leaseWithin(call: ByteReader): Lease {
    const id = readNumber(call, "lease");
    const ranges = readKeyBounds(call);
    call.end("ranges");
    const lease = this.#lease(id);
    const { state } = this.#revisions;
    let at = 0;
    for (const entry of inKeyOrder(state, lease.entries)) {
      const key = state.entries.key(entry);
      while (endsBefore(ranges[at], key)) at += 1;
      const range = ranges[at];
      if (range === undefined || isBefore(key, range.start)) throw new StoreError("keyOutside");
    }
    return lease;
  }

  /** A deadline that is still to come, as a lease for the rest of its time. */
  #deadline(id: bigint, nowMs: number): (Described & { readonly ageMs: number }) | undefined {
    const { leases } = this.#revisions;
    const restMs = isDeadline(id) && leases.get(id) === undefined ? deadlineMs(id) - nowMs : 0;
    if (restMs <= 0) return undefined;
    const ttlSeconds = Math.ceil(restMs / 1000);
    return { id, ttlSeconds, entries: leases.waiting.get(id) ?? new EntrySet(), ageMs: 1000 * ttlSeconds - restMs };
  }

  #end(lease: Lease): void {
    this.#revisions.deleteAll(this.#entriesOf(lease));
    this.#revisions.leases.delete(lease);
    this.#revisions.commit();
  }

  #entriesOf({ entries }: Lease): readonly number[] {
    return [...(entries.size > 1 ? inKeyOrder(this.#revisions.state, entries) : entries)];
  }

  /** @param ageMs the time since the last renewal */
  #write(lease: Described, withKeys: boolean, reply: ByteWriter, ageMs = 0): void {
    reply.u8(replyKind.lease);
    writeNumber(reply, lease.id, "lease");
    reply.integer(lease.ttlSeconds);
    reply.integer(Math.max(0, 1000 * lease.ttlSeconds - Math.round(ageMs)));
    reply.u32(withKeys ? lease.entries.size : 0);
    if (withKeys) this.#writeKeys(lease, reply);
  }

  /** Stops when the replica will refuse the answer as too large. The client then asks for pages. */
  #writeKeys({ entries }: Described, reply: ByteWriter): void {
    const { state } = this.#revisions;
    const maxLength = reply.length + limits.answerBytes;
    for (const entry of inKeyOrder(state, entries)) {
      if (reply.length > maxLength) return;
      reply.bytes(state.entries.key(entry));
    }
  }
}

function endsBefore(range: KeyBounds | undefined, key: Uint8Array): boolean {
  return range?.behind !== undefined && !isBefore(key, range.behind);
}

function isBefore(key: Uint8Array, other: Uint8Array): boolean {
  return compareBytes(key, other, 0, other.length) < 0;
}
