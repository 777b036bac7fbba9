/** The key-value store as a state machine. */
import { overwrittenPart, ownPart, restoreSteps, runSteps, unnamedWrites } from "@synod/replica/internal";
import type { DueCommand, DueHost, Recent, StateMachine, Steps, Touch } from "@synod/replica/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { newContents } from "./contents.ts";
import { commandKind, replyKind } from "./format/key-value.ts";
import { readSnapshot } from "./format/snapshot.ts";
import { KeyValueState } from "./memory/key-value-state.ts";
import { migrationOf, type Write } from "./migrations/commands.ts";
import { EarlierStore } from "./migrations/earlier-store.ts";
import { upgraded, withRevisions } from "./migrations/upgrades.ts";
import { PlainStore } from "./plain-store.ts";
import { Revisions } from "./revisions/revisions.ts";
import { Store } from "./store.ts";
import { touches } from "./watches/touches.ts";

/** Used by a machine without a replica, which remembers no recent commands. */
const nothingRecent: Recent = { slot: 0, visit: () => undefined, wait: () => undefined };

export const storeMachine = "kv/1";

export class KeyValueMachine implements StateMachine {
  readonly name = storeMachine;
  #store: Store | PlainStore;
  /** The slot in which the store of an earlier release was replaced. */
  #switchSlot: number | undefined;

  /** @param isCurrent false to begin as the stores of earlier releases did, which their logs require */
  constructor(isCurrent = false) {
    const state = new KeyValueState();
    this.#store = isCurrent ? new Store(newContents(new Revisions(state, 1), true)) : new PlainStore(state);
  }

  /** The number of keys. */
  get size(): number {
    return this.#store.state.size;
  }

  /** The present revision and the oldest one that can be read; undefined for a store without revisions. */
  get revisions(): Pick<Revisions, "current" | "compacted"> | undefined {
    return this.#store instanceof PlainStore ? undefined : this.#store.contents.revisions;
  }

  get format(): string | undefined {
    return this.#store.format;
  }

  /** The next commands that convert the store of an earlier release; none if it is converted. */
  get migration(): readonly Write[] {
    return migrationOf(this.#store);
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const kind = command.u8("command kind");
    if (kind !== commandKind.begin && kind !== commandKind.upgrade)
      return this.#store.apply(kind, command, reply, slot);
    command.end("begin");
    this.#store = (kind === commandKind.begin ? withRevisions : upgraded)(this.#store, slot);
    this.#switchSlot = slot;
    reply.u8(replyKind.ok);
  }

  query(query: ByteReader, reply: ByteWriter, recent = nothingRecent): void {
    this.#store.query(query.u8("query kind"), query, reply, recent);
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
    runSteps(this.#restore(parts));
  }

  /** Undefined if a subclass has its own `restore`, which must be called. */
  [restoreSteps](parts: Iterable<Uint8Array>): Steps | undefined {
    return this.restore === KeyValueMachine.prototype.restore ? this.#restore(parts) : undefined;
  }

  *#restore(parts: Iterable<Uint8Array>): Steps {
    const { state, contents } = yield* readSnapshot(parts);
    this.#store.state.entries.close();
    if (contents === undefined) this.#store = new PlainStore(state);
    else this.#store = contents.isCurrent ? new Store(contents) : new EarlierStore(contents);
  }

  /**
   * Continues the revisions and lease ids of a restored store at its new slot, which comes from the clock. They grow at other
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
    // A running server for etcd's clients ignores accounts with a lower version than its own. 0 means that there are none.
    if (accounts.version > 0)
      this.#store.contents.accounts = { ...accounts, version: accounts.version + stepFrom(accounts.version) };
  }
}

/** A new store, which has revisions from its first slot. All replicas must apply its commands in the same order. */
export function newStore(): KeyValueMachine {
  return new KeyValueMachine(true);
}

/** A new store without revisions, for `generalized` and for the logs of clusters that earlier releases created. */
export function newKeyValueMachine(): KeyValueMachine {
  return new KeyValueMachine();
}
