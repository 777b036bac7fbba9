/**
 * Describes messages of Protocol Buffers as data. `decode.ts` and `encode.ts` read and write them as bytes, `json.ts` as JSON. The
 * fields have the names of the public definitions, because JSON uses them, too.
 */

/** The types of fields in the binary format that etcd uses. */
export const wire = { varint: 0, lengthDelimited: 2 } as const;

export type Kind = "bytes" | "string" | "bool" | "int64" | "exactInt64" | "id" | "uint32" | "enum" | "message";

/**
 * @typeParam Read the type of the field in a message that was read; a missing field has its default value
 * @typeParam Written the type of the field in a message to be written
 */
export interface Field<Read = unknown, Written = Read> {
  readonly number: number;
  readonly kind: Kind;
  readonly isRepeated: boolean;
  /** The default value. */
  readonly absent: Read;
  /** The names of an enumeration's values, in the order of their numbers. */
  readonly names: readonly string[];
  /** Whether JSON shows an id without a sign. */
  readonly isUnsigned: boolean;
  /** The type of an inner message. It is a function, because transactions contain transactions. */
  readonly inner: () => MessageType;
  /** Used only by the compiler. */
  readonly written?: Written;
}

export interface NamedField extends Field {
  readonly name: string;
  /** The alternative name in JSON, such as "rangeEnd". */
  readonly jsonName: string;
  /** Its type in the binary format. */
  readonly wire: number;
}

export interface MessageType<Read = unknown, Written = Read> {
  /** The fields in the order of their numbers. */
  readonly fields: readonly NamedField[];
  readonly byNumber: ReadonlyMap<number, NamedField>;
  readonly byName: ReadonlyMap<string, NamedField>;
  /** A message in which all fields have their default values. */
  readonly empty: Read;
  readonly written?: Written;
}

type Fields = Readonly<Record<string, Field>>;
type ReadOf<All extends Fields> = {
  readonly [Name in keyof All]: All[Name] extends Field<infer Read, unknown> ? Read : never;
};
type WrittenOf<All extends Fields> = {
  readonly [Name in keyof All]?: (All[Name] extends Field<unknown, infer Written> ? Written : never) | undefined;
};

/** The type of a message that was read. */
export type Message<Type> = Type extends MessageType<infer Read, unknown> ? Read : never;
/** The type of a message to be written. */
export type Draft<Type> = Type extends MessageType<unknown, infer Written> ? Written : never;

export function message<All extends Fields>(all: All): MessageType<ReadOf<All>, WrittenOf<All>> {
  const fields = Object.entries(all)
    .map(([name, field]): NamedField => ({ ...field, name, jsonName: camelCase(name), wire: wireOf(field) }))
    .sort((one, other) => one.number - other.number);
  return {
    fields,
    byNumber: new Map(fields.map((field) => [field.number, field])),
    byName: new Map(fields.flatMap((field) => [[field.name, field] as const, [field.jsonName, field] as const])),
    empty: Object.fromEntries(fields.map(({ name, absent }) => [name, absent])) as ReadOf<All>,
  };
}

function wireOf({ kind }: Field): number {
  return kind === "bytes" || kind === "string" || kind === "message" ? wire.lengthDelimited : wire.varint;
}

const noType: MessageType = { fields: [], byNumber: new Map(), byName: new Map(), empty: {} };

function field<Read>(number: number, kind: Kind, absent: Read, more: Partial<Field<Read>> = {}): Field<Read> {
  return { number, kind, absent, isRepeated: false, names: [], isUnsigned: false, inner: () => noType, ...more };
}

export const bytes = (number: number): Field<Uint8Array> => field(number, "bytes", new Uint8Array());
export const string = (number: number): Field<string> => field(number, "string", "");
export const bool = (number: number): Field<boolean> => field(number, "bool", false);
/**
 * A count, a revision or a time. None of them reaches 2 ** 53, so a larger number, such as MaxInt64, is read as the
 * largest safe integer, which has the same effect.
 */
export const int64 = (number: number): Field<number> => field(number, "int64", 0);
/** A number that a client chooses and expects back. It is a bigint only if it is not a safe integer. */
export const exactInt64 = (number: number): Field<number | bigint> => field<number | bigint>(number, "exactInt64", 0);
/** The id of a lease. etcd's ids have a sign and those of the store have none, so -1 is read as 2 ** 64 - 1. */
export const id = (number: number): Field<bigint> => field(number, "id", 0n);
/** The id of a member or a cluster. */
export const unsignedId = (number: number): Field<bigint> => field(number, "id", 0n, { isUnsigned: true });
export const uint32 = (number: number): Field<number> => field(number, "uint32", 0);

/** An unknown value is read as "unrecognized". */
export function enumeration<const Names extends readonly [string, ...string[]]>(
  number: number,
  names: Names,
): Field<Names[number] | "unrecognized"> {
  return field<Names[number] | "unrecognized">(number, "enum", names[0], { names });
}

export function nested<Read, Written>(
  number: number,
  type: MessageType<Read, Written> | (() => MessageType<Read, Written>),
): Field<Read | undefined, Written | undefined> {
  const inner = typeof type === "function" ? type : () => type;
  const { written: _, ...rest } = field<Read | undefined>(number, "message", undefined, { inner });
  return rest;
}

/** The elements of a repeated field that is written: an array, or an object that creates each element when it is needed. */
export type List<Element = unknown> =
  | readonly Element[]
  | { readonly length: number; at(index: number): Element | undefined };

export function repeated<Read, Written>(
  one: Field<Read, Written>,
): Field<readonly NonNullable<Read>[], List<NonNullable<Written>>> {
  const { written: _, ...rest } = one;
  return { ...rest, isRepeated: true, absent: [] };
}

/** Neither format writes a field that has its default value. */
export function isLeftOut(field: NamedField, value: unknown): boolean {
  if (value === undefined) return true;
  return field.isRepeated || field.kind === "bytes" ? (value as List).length === 0 : value === field.absent;
}

/** The nearest safe integer. */
export function clamped(number: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(number, Number.MAX_SAFE_INTEGER));
}

/** The value of an `exactInt64`. */
export function exact(number: bigint): number | bigint {
  return Number.isSafeInteger(Number(number)) ? Number(number) : number;
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
