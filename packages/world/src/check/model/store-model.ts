/**
 * What the store must do, written to be obviously right and not to be fast: revisions, transactions, leases, compaction and
 * the changes that watches report. It imports nothing from the store. The rules are those of etcd's API.
 */
import type { Command, Comparison, Keys, Operation, Range, Transaction } from "./commands.ts";

export interface Version {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

export interface Change {
  readonly revision: number;
  readonly key: string;
  /** Undefined if the key did not exist before, or does not afterwards. */
  readonly before: Version | undefined;
  readonly after: Version | undefined;
}

export interface Outcome {
  /** Why the command has changed nothing. */
  readonly refusal?:
    | "noRevisions"
    | "duplicateKey"
    | "noKey"
    | "noLease"
    | "leaseExists"
    | "compacted"
    | "futureRevision";
  /** For a transaction. */
  readonly succeeded?: boolean;
  /** For a transaction: one for each operation that has run. */
  readonly replies?: readonly Reply[];
  /** For a grant or a renewal. */
  readonly lease?: bigint;
}

export type Reply =
  | { kind: "put"; previous: Version | undefined }
  | { kind: "delete"; deleted: number; previous: readonly Version[] }
  | { kind: "range"; revision: number; count: number; more: boolean; records: readonly Version[] }
  | { kind: "transaction"; succeeded: boolean; replies: readonly Reply[] };

type Step = Exclude<Operation, Transaction>;

/** A transaction after its comparisons. */
interface Chosen {
  readonly kind: "chosen";
  readonly succeeded: boolean;
  readonly operations: readonly (Step | Chosen)[];
}

export class StoreModel {
  /** 0 while the store has no revisions. */
  revision: number;
  /** All changes since the store has revisions. A compaction removes none, so that late answers can be judged. */
  changes: Change[] = [];
  readonly leases = new Map<bigint, { readonly ttlSeconds: number; readonly renewal: number }>();
  #keys = new Map<string, Version>();
  #compacted: number;
  /** Grants and renewals are numbered together. */
  #renewals = 0;

  constructor(hasRevisions: boolean) {
    this.revision = this.#compacted = hasRevisions ? 1 : 0;
  }

  /** The oldest revision that can be read. */
  get compacted(): number {
    return this.#compacted;
  }

  get(key: string): Version | undefined {
    return this.#keys.get(key);
  }

  /** The keys of a range in order, by default as they are now. */
  range(keys: Keys, revision = this.revision): readonly Version[] {
    return [...this.#keysAt(revision).values()].filter(({ key }) => contains(keys, key)).sort(byKey);
  }

  changesAfter(revision: number): readonly Change[] {
    return this.changes.slice(this.changes.findLastIndex((change) => change.revision <= revision) + 1);
  }

  /** A copy with the keys and changes of a revision, to try commands on. It has the present leases and compaction. */
  at(revision: number): StoreModel {
    const copy = new StoreModel(true);
    copy.revision = revision;
    copy.#keys = this.#keysAt(revision);
    copy.changes = this.changes.slice(0, this.changes.length - this.changesAfter(revision).length);
    for (const [id, lease] of this.leases) copy.leases.set(id, lease);
    copy.#compacted = this.#compacted;
    copy.#renewals = this.#renewals;
    return copy;
  }

  /** A command that changes keys adds one revision, and all its changes get it. */
  apply(command: Command, slot: number): Outcome {
    const count = this.changes.length;
    const outcome = this.#run(command, slot);
    if (this.changes.length > count) this.revision += 1;
    return outcome;
  }

  #keysAt(revision: number): Map<string, Version> {
    const then = new Map(this.#keys);
    for (const { key, before } of this.changesAfter(revision).toReversed()) {
      if (before === undefined) then.delete(key);
      else then.set(key, before);
    }
    return then;
  }

  #run(command: Command, slot: number): Outcome {
    const held = "key" in command ? this.get(command.key)?.value : undefined;
    if (!("key" in command) && command.kind !== "begin" && this.revision === 0) return { refusal: "noRevisions" };
    switch (command.kind) {
      // Locks are apart from the keys.
      case "lock":
      case "get":
        return {};
      case "set":
        return this.#put(command.key, command.value, 0n);
      case "append":
        return this.#put(command.key, (held ?? "") + command.value, 0n);
      case "cas":
        return held === command.expected ? this.#put(command.key, command.value, 0n) : {};
      case "remove":
        return this.#delete(({ key }) => key === command.key);
      case "begin":
        return this.#begin(slot);
      case "transaction":
        return this.#transact(command);
      case "compact":
        if (command.revision > this.revision) return { refusal: "futureRevision" };
        if (command.revision <= this.#compacted) return { refusal: "compacted" };
        this.#compacted = command.revision;
        return {};
      case "grant": {
        if (this.leases.has(command.id)) return { refusal: "leaseExists" };
        let id = command.id || BigInt(this.#renewals + 1);
        while (this.leases.has(id)) id += 1n;
        if (command.id === 0n) this.#renewals = Number(id) - 1;
        return this.#renew(id, command.ttlSeconds);
      }
      case "renew": {
        const lease = this.leases.get(command.id);
        return lease === undefined ? { refusal: "noLease" } : this.#renew(command.id, lease.ttlSeconds);
      }
      case "revoke":
        return this.leases.has(command.id) ? this.#end(command.id) : { refusal: "noLease" };
      case "expire":
        return this.leases.get(command.id)?.renewal === command.renewal ? this.#end(command.id) : {};
    }
  }

  /** Clients have seen slots until now, so revisions begin at the slot, unless the store is empty and very young. */
  #begin(slot: number): Outcome {
    if (this.revision > 0) return {};
    const first = this.#keys.size === 0 && slot <= 16 ? 1 : slot;
    this.revision = this.#compacted = first;
    for (const [key, held] of this.#keys)
      this.#keys.set(key, { ...held, createRevision: first, modRevision: first, version: 1 });
    return {};
  }

  #transact(transaction: Transaction): Outcome {
    if (writesTwice(transaction)) return { refusal: "duplicateKey" };
    // All comparisons and checks see the store as it was before the transaction.
    const chosen = this.#choose(transaction);
    const refusals = allSteps(chosen).map((step) => this.#refusalOf(step));
    const refusal = refusals.find((each) => each !== undefined);
    if (refusal !== undefined) return { refusal };
    return { succeeded: chosen.succeeded, replies: chosen.operations.map((each) => this.#perform(each)) };
  }

  #choose({ compare, success, failure }: Transaction): Chosen {
    const succeeded = compare.every((each) => this.#holds(each));
    const operations = (succeeded ? success : failure).map((each) =>
      each.kind === "transaction" ? this.#choose(each) : each,
    );
    return { kind: "chosen", succeeded, operations };
  }

  /** An operation sees what the earlier ones of its transaction have written. */
  #perform(step: Step | Chosen): Reply {
    switch (step.kind) {
      case "chosen": {
        const replies = step.operations.map((each) => this.#perform(each));
        return { kind: "transaction", succeeded: step.succeeded, replies };
      }
      case "range":
        return this.#read(step);
      case "delete": {
        const found = this.range(step, Infinity);
        this.#delete(({ key }) => contains(step, key));
        return { kind: "delete", deleted: found.length, previous: step.previous ? found : [] };
      }
      case "put": {
        const held = this.get(step.key);
        const value = step.keepValue && held ? held.value : step.value;
        this.#put(step.key, value, step.keepLease && held ? held.lease : step.lease);
        return { kind: "put", previous: step.previous ? held : undefined };
      }
    }
  }

  /** The count is that of the whole range. Records that are equal in the requested order stay in the order of their keys. */
  #read(range: Range): Reply {
    const found = this.range(range, range.revision || Infinity);
    const revision = this.changesAfter(this.revision).length > 0 ? this.revision + 1 : this.revision;
    const { by, descending } = range.order ?? { by: "key" };
    const wanted = (range.countOnly ? [] : found)
      .filter(({ modRevision }) => isBetween(modRevision, range.minModRevision, range.maxModRevision))
      .filter(({ createRevision }) => isBetween(createRevision, range.minCreateRevision, range.maxCreateRevision))
      .sort((one, other) => (one[by] === other[by] ? 0 : one[by] < other[by] ? -1 : 1) * (descending ? -1 : 1));
    const records = wanted
      .slice(0, range.limit || Infinity)
      .map((each) => (range.keysOnly ? { ...each, value: "" } : each));
    return { kind: "range", revision, count: found.length, more: records.length < wanted.length, records };
  }

  #refusalOf(step: Step): Outcome["refusal"] {
    if (step.kind === "range" && step.revision > this.revision) return "futureRevision";
    if (step.kind === "range" && step.revision > 0 && step.revision < this.#compacted) return "compacted";
    if (step.kind !== "put") return undefined;
    if ((step.keepValue || step.keepLease) && !this.#keys.has(step.key)) return "noKey";
    return step.lease !== 0n && !step.keepLease && !this.leases.has(step.lease) ? "noLease" : undefined;
  }

  /** A missing key has 0 for all numbers, and no value to compare. */
  #holds({ target, is, operand, ...keys }: Comparison): boolean {
    const found = [...this.#keys.values()].filter(({ key }) => contains(keys, key));
    if (found.length === 0 && target === "value") return false;
    const values =
      found.length === 0 ? [0n] : found.map((each) => (target === "value" ? each.value : BigInt(each[target])));
    return values.every(
      (held) =>
        ({ equal: held === operand, notEqual: held !== operand, greater: held > operand, less: held < operand })[is],
    );
  }

  #put(key: string, value: string, lease: bigint): Outcome {
    const before = this.get(key);
    const modRevision = this.revision + 1;
    const createRevision = before?.createRevision ?? modRevision;
    const after = { key, value, createRevision, modRevision, version: (before?.version ?? 0) + 1, lease };
    this.#keys.set(key, after);
    this.#record(key, before, after);
    return {};
  }

  #delete(isDeleted: (version: Version) => boolean): Outcome {
    for (const before of [...this.#keys.values()].filter(isDeleted).sort(byKey)) {
      this.#keys.delete(before.key);
      this.#record(before.key, before, undefined);
    }
    return {};
  }

  #record(key: string, before: Version | undefined, after: Version | undefined): void {
    if (this.revision > 0) this.changes.push({ revision: this.revision + 1, key, before, after });
  }

  #renew(id: bigint, ttlSeconds: number): Outcome {
    this.leases.set(id, { ttlSeconds, renewal: (this.#renewals += 1) });
    return { lease: id };
  }

  #end(id: bigint): Outcome {
    this.leases.delete(id);
    return this.#delete(({ lease }) => lease === id);
  }
}

export function contains({ key: first, end }: Keys, key: string): boolean {
  return end === undefined ? key === first : key >= first && (end === "\0" || key < end);
}

function isBetween(number: number, min = 0, max = 0): boolean {
  return number >= min && number <= (max || Infinity);
}

function byKey(one: Version, other: Version): number {
  return one.key < other.key ? -1 : 1;
}

/** Whether two operations of one list may put the same key, or one may put a key that the other may delete. */
function writesTwice({ success, failure }: Transaction): boolean {
  const overlap = (one: Step, other: Step): boolean =>
    one.kind === "put" && other.kind !== "range" && contains(other, one.key);
  return [success, failure].some((list) =>
    list.some(
      (one, index) =>
        (one.kind === "transaction" && writesTwice(one)) ||
        list.some((other, at) => at !== index && allSteps(one).some((a) => allSteps(other).some((b) => overlap(a, b)))),
    ),
  );
}

/** The puts, deletes and ranges that may run. */
export function allSteps(operation: Operation | Chosen): readonly Step[] {
  if (operation.kind === "chosen") return operation.operations.flatMap(allSteps);
  return operation.kind === "transaction"
    ? [...operation.success, ...operation.failure].flatMap(allSteps)
    : [operation];
}
