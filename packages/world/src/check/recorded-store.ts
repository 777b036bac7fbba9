/**
 * Runs the chosen log through the model of the store. So the checkers know what the store must have contained at each
 * revision, which changes led there, which leases there are, and how each transaction must have ended.
 */
import { newStore, type KeyChange, type KeyRange, type KeyRecord } from "@synod/store/internal";
import { ByteReader, byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import { LeaseChecker } from "./leases.ts";
import { readCommand } from "./model/commands.ts";
import { StoreModel, type Change, type Outcome, type Version } from "./model/store-model.ts";
import type { RequestRun } from "./sessions.ts";

export type RecordedChange = KeyChange & { readonly revision: number };

/** All keys that simulated clients write. */
export const allKeys: KeyRange = { key: Uint8Array.of(1), end: Uint8Array.of(0) };

export class RecordedStore {
  readonly leases: LeaseChecker;
  /** All changes in order, since the store has revisions. */
  readonly changes: RecordedChange[] = [];
  /** The highest revision that any client has received in an answer. */
  #known = 0;
  readonly #model: StoreModel;
  readonly #report: Report;
  readonly #touches = newStore().touches;
  /** How each transaction has ended, by its bytes. */
  readonly #outcomes = new Map<string, Outcome & { readonly revision: number }>();

  constructor(hasRevisions: boolean, ...parts: ConstructorParameters<typeof LeaseChecker>) {
    this.#model = new StoreModel(hasRevisions);
    this.leases = new LeaseChecker(...parts);
    this.#report = parts[1];
  }

  /** The present revision; 0 as long as the store has none. */
  get revision(): number {
    return this.#model.revision;
  }

  /** The oldest revision that can be read. */
  get compacted(): number {
    return this.#model.compacted;
  }

  get known(): number {
    return this.#known;
  }

  /** A client receives an answer of the store at a revision. */
  tells(revision: number): void {
    this.#known = Math.max(this.#known, revision);
  }

  /** Requests run in the next slot. */
  runs(slot: number, requests: readonly RequestRun[]): void {
    for (const { session, commands } of requests) {
      for (const command of commands) this.#run(slot, command, session === 0);
    }
  }

  /** The records of a range as of a revision. */
  range({ key, end }: KeyRange, revision: number): { readonly records: readonly KeyRecord[] } {
    return {
      records: this.#model.range({ key: byteString(key), end: end && byteString(end) }, revision).map(recordOf),
    };
  }

  /** How a transaction with these bytes has last ended; undefined if none has run. */
  outcomeOf(command: Uint8Array): (Outcome & { readonly revision: number }) | undefined {
    return this.#outcomes.get(byteString(command));
  }

  /** The store must name each key that a command writes, or a watch of that key would go on waiting. */
  #mustWake(command: Uint8Array, changes: readonly Change[], slot: number): void {
    const named = new Set<string | undefined>();
    this.#touches(new ByteReader(command), (key, writes) => void (writes && named.add(key)));
    const missed = named.has(undefined) ? undefined : changes.find(({ key }) => !named.has(key));
    if (missed !== undefined)
      this.#report("changes", `a command in slot ${slot} writes ${missed.key}, but wakes no watch of that key`);
  }

  #run(slot: number, bytes: Uint8Array, isDue: boolean): void {
    const model = this.#model;
    const command = readCommand(bytes);
    const outcome = model.apply(command, slot);
    const changes = model.changes.slice(this.changes.length);
    this.changes.push(...changes.map(changeOf));
    if (changes.length > 0) this.#mustWake(bytes, changes, slot);
    const { lease } = outcome;
    if (command.kind === "transaction") this.#outcomes.set(byteString(bytes), { ...outcome, revision: model.revision });
    else if (command.kind === "grant" && lease !== undefined) this.leases.granted(lease, command.ttlSeconds, slot);
    else if (command.kind === "renew" && lease !== undefined) this.leases.renewed(lease, slot);
    else if (command.kind === "revoke" || command.kind === "expire")
      this.leases.remain(new Set(model.leases.keys()), isDue);
  }
}

function changeOf({ revision, key, before, after }: Change): RecordedChange {
  const deleted = { key, value: "", createRevision: 0, modRevision: revision, version: 0, lease: 0n };
  return {
    revision,
    kind: after ? "put" : "delete",
    record: recordOf(after ?? deleted),
    ...(before && { previous: recordOf(before) }),
  };
}

function recordOf(version: Version): KeyRecord {
  return { ...version, key: bytesOf(version.key), value: bytesOf(version.value) };
}

function bytesOf(text: string): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}
