/** The key-value store as a state machine. */
import { overwrittenPart, ownPart, unnamedWrites } from "@synod/replica/internal";
import type { DueCommand, DueHost, Recent, StateMachine, Touch } from "@synod/replica/internal";
import { ByteReader, DecodeError, type ByteWriter } from "@synod/wire";
import { newContents, storeVersion, type StoreVersion } from "./contents.ts";
import { commandKind, replyKind } from "./format/key-value.ts";
import { readSnapshot } from "./snapshot.ts";
import { expireKeys } from "./calls/expire-keys.ts";
import { seesOverdue } from "./calls/overdue.ts";
import { KeyValueState } from "./memory/key-value-state.ts";
import { migrationOf, type Write } from "./migrations/commands.ts";
import { storeOf } from "./migrations/earlier-store.ts";
import { upgraded, withAccounts, withRevisions } from "./migrations/upgrades.ts";
import { PlainStore } from "./plain-store.ts";
import { Revisions } from "./revisions/revisions.ts";
import type { Store } from "./store.ts";
import { touches } from "./watches/touches.ts";

/** Used by a machine without a replica, where no query can wait for a change. */
const nothingRecent: Recent = { slot: 0, wait: () => undefined };

export const storeMachine = "kv/1";

const upgrades = new Map<number, typeof upgraded>([
  [commandKind.begin, withRevisions],
  [commandKind.earlierUpgrade, withAccounts],
  [commandKind.upgrade, upgraded],
]);

export class KeyValueMachine implements StateMachine {
  readonly name = storeMachine;
  #store: Store | PlainStore;
  /** The slot in which the store of an earlier release was replaced. */
  #switchSlot: number | undefined;

  /** @param version the one with which the cluster began, which its log requires; 0 for the store without revisions */
  constructor(version: StoreVersion | 0 = 0) {
    const state = new KeyValueState();
    this.#store = version === 0 ? new PlainStore(state) : storeOf(newContents(new Revisions(state, 1), version));
  }

  get storeVersion(): StoreVersion | 0 {
    return this.#store instanceof PlainStore ? 0 : this.#store.contents.version;
  }

  /** The number of keys. */
  get size(): number {
    return this.#store.state.size;
  }

  /** The present revision and the oldest one that can be read; undefined for a store without revisions. */
  get revisions(): Pick<Revisions, "current" | "compacted" | "quota" | "sizeBytes"> | undefined {
    return this.#store instanceof PlainStore ? undefined : this.#store.contents.revisions;
  }

  get format(): string | undefined {
    return this.#store.format;
  }

  /** The next commands that convert the store of an earlier release; none if it is converted. */
  get migration(): readonly Write[] {
    return migrationOf(this.#store);
  }

  /** @param nowMs the time in the log, which keys with a time to live need */
  apply(command: ByteReader, reply: ByteWriter, slot?: number, nowMs = 0): void {
    const kind = command.u8("command kind");
    const upgrade = kind < commandKind.begin ? undefined : upgrades.get(kind);
    if (upgrade === undefined) return this.#store.apply(kind, command, reply, slot, nowMs);
    command.end("begin");
    this.#store = upgrade(this.#store, slot);
    this.#switchSlot = slot;
    reply.u8(replyKind.ok);
  }

  query(query: ByteReader, reply: ByteWriter, recent = nothingRecent, nowMs = 0): void {
    this.#store.query(query.u8("query kind"), query, reply, recent, nowMs);
  }

  /** The earliest deadline of a key, and the number of keys that have one; undefined if none has. */
  get deadlines(): { readonly firstMs: number; readonly count: number } | undefined {
    const leases = this.#store instanceof PlainStore ? undefined : this.#store.contents.revisions.leases;
    if (leases === undefined || leases.expiringKeys === 0) return undefined;
    return { firstMs: leases.firstDeadlineMs, count: leases.expiringKeys };
  }

  /** Whether a query would see a key whose deadline has come at this time. Bytes after the query are ignored. */
  seesOverdue(query: Uint8Array, nowMs: number): boolean {
    if (this.#store instanceof PlainStore) return false;
    try {
      return seesOverdue(this.#store.contents.revisions, new ByteReader(query), nowMs);
    } catch (failure) {
      // An invalid query is refused when it runs.
      if (failure instanceof DecodeError) return false;
      throw failure;
    }
  }

  /** The time in the log has moved on, by a command of this slot. */
  passTime(nowMs: number, slot: number): void {
    if (this.#store instanceof PlainStore || this.storeVersion < 3) return;
    const { contents } = this.#store;
    contents.timedSlot = slot;
    contents.revisions.enter(slot);
    expireKeys(contents.revisions, nowMs);
  }

  readonly due = (host?: DueHost): Iterable<DueCommand> => this.#store.due(host);

  readonly touches = (command: ByteReader, touch: Touch): void => touches(this.#store.keys, command, touch);

  mayHaveWritten(part: string, slot: number): boolean {
    return this.#store instanceof PlainStore || this.#store.mayHaveWritten(part, slot);
  }

  [unnamedWrites](slot: number): Iterable<string> | undefined {
    return this.#store instanceof PlainStore || slot === this.#switchSlot ? undefined : this.#store.unnamedWrites(slot);
  }

  snapshot(mayOverwrite = false): IterableIterator<Uint8Array> {
    return this.#store.snapshot(mayOverwrite ? overwrittenPart : ownPart);
  }

  restore(parts: Iterable<Uint8Array>): void {
    const { state, contents } = readSnapshot(parts);
    this.#store.state.entries.close();
    this.#store = contents === undefined ? new PlainStore(state) : storeOf(contents);
  }

  /**
   * Continues the revisions, lease ids and lock tokens of a restored store at its new slot, which comes from the clock. They grow at other
   * rates than slots, so if they kept their distance from the slot, a second restore to another time could lower them.
   *
   * @param skippedSlots how far the new slot is after that of the backup. Without it, they all grow by `slot`
   */
  passOverRevisions(slot: number, skippedSlots?: number): void {
    if (this.#store instanceof PlainStore) return;
    const { revisions, accounts } = this.#store.contents;
    const stepFrom = (number: number): number => {
      if (skippedSlots === undefined) return slot;
      return skippedSlots > 0 && number < slot ? slot - number : skippedSlots;
    };
    revisions.passOver(stepFrom(revisions.current));
    revisions.leases.renewals += stepFrom(revisions.leases.renewals);
    revisions.locks.passOver(stepFrom(revisions.locks.clock));
    // A running server for etcd's clients ignores accounts with a lower version than its own. 0 means that there are none.
    if (accounts.version > 0)
      this.#store.contents.accounts = { ...accounts, version: accounts.version + stepFrom(accounts.version) };
  }
}

/** A new store, which has revisions from its first slot. All replicas must apply its commands in the same order. */
export function newStore(): KeyValueMachine {
  return new KeyValueMachine(storeVersion);
}

/** The store with which the clusters of data folders in format 4 began. */
export function newSecondStore(): KeyValueMachine {
  return new KeyValueMachine(2);
}

/** A new store without revisions, for `generalized` and for the logs of clusters that earlier releases created. */
export function newKeyValueMachine(): KeyValueMachine {
  return new KeyValueMachine();
}
