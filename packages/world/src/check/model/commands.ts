/**
 * Reads the commands of the store for the model. It follows the description of their bytes in `packages/store/src/format`,
 * and shares no code with the store, so that a mistake there cannot hide itself. Keys and values are byte strings.
 */

/** One key, or the keys up to `end`. An end of one zero byte means all further keys. */
export interface Keys {
  readonly key: string;
  readonly end?: string | undefined;
}

export interface Comparison extends Keys {
  readonly target: "value" | "version" | "createRevision" | "modRevision" | "lease";
  readonly is: "equal" | "notEqual" | "greater" | "less";
  readonly operand: string | bigint;
}

/** A number that is 0 or missing restricts nothing. */
export interface Range extends Keys {
  readonly revision: number;
  readonly limit?: number | undefined;
  readonly order?: { readonly by: OrderBy; readonly descending?: boolean | undefined } | undefined;
  readonly keysOnly?: boolean | undefined;
  readonly countOnly?: boolean | undefined;
  readonly minModRevision?: number | undefined;
  readonly maxModRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
}

type OrderBy = "key" | "version" | "createRevision" | "modRevision" | "value";

/** With `previous`, the reply contains what the operation has replaced or deleted. */
export type Operation =
  | {
      kind: "put";
      key: string;
      value: string;
      lease: bigint;
      keepValue: boolean;
      keepLease: boolean;
      previous?: boolean;
    }
  | ({ kind: "delete"; previous?: boolean } & Keys)
  | ({ kind: "range" } & Range)
  | Transaction;

export interface Transaction {
  readonly kind: "transaction";
  readonly compare: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type LockCommand = { kind: "lock"; name: string; id: number } & (
  | { call: "take"; size: number; ttlMs: number }
  | { call: "confirm"; token: number }
  | { call: "leave" | "break" }
  | { call: "expire"; renewal: number; clock: number; ageMs: number }
);

export type Command =
  | Transaction
  | { kind: "set" | "append"; key: string; value: string }
  | { kind: "remove" | "get"; key: string }
  | { kind: "cas"; key: string; expected: string | undefined; value: string }
  | { kind: "begin" }
  | LockCommand
  | { kind: "compact"; revision: number }
  | { kind: "grant"; id: bigint; ttlSeconds: number }
  | { kind: "revoke" | "renew"; id: bigint }
  | { kind: "expire"; id: bigint; renewal: number };

class Bytes {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** A little-endian number of this many bytes. */
  number(size: number): bigint {
    return this.#take(size).reduceRight((sum, byte) => 256n * sum + BigInt(byte), 0n);
  }

  small(size: number): number {
    return Number(this.number(size));
  }

  /** By default, a text that follows its length. */
  text(size = this.small(4)): string {
    const bytes = this.#take(size);
    const pieces: string[] = [];
    for (let at = 0; at < size; at += 4096) pieces.push(String.fromCharCode(...bytes.subarray(at, at + 4096)));
    return pieces.join("");
  }

  rest(): string {
    return this.text(this.#bytes.length - this.#at);
  }

  oneOf<Name>(...names: readonly Name[]): Name {
    const name = names[this.small(1)];
    if (name === undefined) throw new RangeError(`the model expected one of ${names.join(", ")}`);
    return name;
  }

  list<Item>(read: (bytes: Bytes) => Item): Item[] {
    return Array.from({ length: this.small(4) }, () => read(this));
  }

  #take(size: number): Uint8Array {
    if (this.#at + size > this.#bytes.length) throw new RangeError("the model got a command that is cut off");
    return this.#bytes.subarray(this.#at, (this.#at += size));
  }
}

/** @throws RangeError for a command that the model does not know, because it could not judge the store then */
export function readCommand(command: Uint8Array): Command {
  const bytes = new Bytes(command);
  const kind = bytes.small(1);
  switch (kind) {
    case 0:
    case 1:
      return { kind: kind === 0 ? "set" : "append", key: bytes.text(), value: bytes.rest() };
    case 2:
    case 4:
      return { kind: kind === 2 ? "remove" : "get", key: bytes.text() };
    case 3:
      return {
        kind: "cas",
        key: bytes.text(),
        expected: bytes.small(1) === 1 ? bytes.text() : undefined,
        value: bytes.rest(),
      };
    case 9:
    case 36:
      return { kind: "begin" };
    case 10:
    case 21:
      return readTransaction(bytes);
    case 12:
      return { kind: "compact", revision: bytes.small(8) };
    case 13:
      return { kind: "grant", id: bytes.number(8), ttlSeconds: bytes.small(8) };
    case 14:
    case 15:
      return { kind: kind === 14 ? "revoke" : "renew", id: bytes.number(8) };
    case 16:
      return { kind: "expire", id: bytes.number(8), renewal: bytes.small(8) };
    case 38:
      return { ...readPlace(bytes), call: "take", size: bytes.small(8), ttlMs: bytes.small(8) };
    case 39:
      return { ...readPlace(bytes), call: "confirm", token: bytes.small(8) };
    case 40:
    case 41:
      return { ...readPlace(bytes), call: kind === 40 ? "leave" : "break" };
    case 42:
      return {
        ...readPlace(bytes),
        call: "expire",
        renewal: bytes.small(8),
        clock: bytes.small(8),
        ageMs: bytes.small(8),
      };
    default:
      throw new RangeError(`the model knows no command of kind ${kind}`);
  }
}

function readPlace(bytes: Bytes): Pick<LockCommand, "kind" | "name" | "id"> {
  return { kind: "lock", name: bytes.text(), id: bytes.small(8) };
}

function readTransaction(bytes: Bytes): Transaction {
  return {
    kind: "transaction",
    compare: bytes.list(readComparison),
    success: bytes.list(readOperation),
    failure: bytes.list(readOperation),
  };
}

function readKeys(bytes: Bytes): Keys {
  return { key: bytes.text(), end: bytes.small(1) === 1 ? bytes.text() : undefined };
}

function readComparison(bytes: Bytes): Comparison {
  const keys = readKeys(bytes);
  const target = bytes.oneOf<Comparison["target"]>("value", "version", "createRevision", "modRevision", "lease");
  const is = bytes.oneOf<Comparison["is"]>("equal", "notEqual", "greater", "less");
  return { ...keys, target, is, operand: target === "value" ? bytes.text() : bytes.number(8) };
}

function readOperation(bytes: Bytes): Operation {
  const kind = bytes.oneOf<Operation["kind"]>("put", "delete", "range", "transaction");
  if (kind === "transaction") return readTransaction(bytes);
  if (kind === "put") {
    const key = bytes.text();
    const value = bytes.text();
    const flags = bytes.small(1);
    const previous = (flags & 1) !== 0;
    const keepValue = (flags & 2) !== 0;
    const keepLease = (flags & 4) !== 0;
    return { kind, key, value, previous, keepValue, keepLease, lease: bytes.number(8) };
  }
  const keys = readKeys(bytes);
  const flags = bytes.small(1);
  if (kind === "delete") return { kind, ...keys, previous: flags === 1 };
  const by = bytes.oneOf<OrderBy>("key", "version", "createRevision", "modRevision", "value");
  const revision = bytes.small(8);
  const limit = bytes.small(8);
  const _skipped = bytes.small(8);
  return {
    kind,
    ...keys,
    revision,
    limit,
    order: { by, descending: (flags & 4) !== 0 },
    keysOnly: (flags & 1) !== 0,
    countOnly: (flags & 2) !== 0,
    minModRevision: bytes.small(8),
    maxModRevision: bytes.small(8),
    minCreateRevision: bytes.small(8),
    maxCreateRevision: bytes.small(8),
  };
}
