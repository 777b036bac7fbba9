/** The types of tables, as they follow from their definitions. */
import type { StandardSchema } from "./standard-schema.ts";

/** What a key or an index can contain. Values of different types sort in this order. */
export type KeyValue = boolean | number | bigint | Date | string;

/** The names of the fields that have such values. */
type FieldOf<Row, Value> = { [Name in keyof Row]-?: Row[Name] extends Value ? Name : never }[keyof Row] & string;
type Fields<Name> = readonly [Name, ...Name[]];
type IndexOptions<Row> = Readonly<Record<string, Fields<FieldOf<Row, KeyValue | null | undefined>>>>;

/** Annotate `old` if the earlier rows have another type. */
type Conversion<Row, Result> = ((old: Row) => Result) | CallableFunction;

export interface TableOptions<Row> {
  /** The field that identifies a row, or several. It cannot change while the table has rows. */
  readonly key: FieldOf<Row, KeyValue> | Fields<FieldOf<Row, KeyValue>>;
  /** By name: the fields by which an index sorts the rows. A missing or null field sorts first. */
  readonly indexes?: IndexOptions<Row>;
  /** Like `indexes`, but no two rows may have the same values, unless one of these is missing or null. */
  readonly unique?: IndexOptions<Row>;
  /**
   * By version of the machine: converts the rows that were written before that version. Functions for single fields, as in
   * `{ 2: { currency: () => "EUR" } }`, leave the indexes of other fields ready, and `undefined` removes a field. After a function for the whole row, all fill again.
   */
  readonly migrate?: Readonly<
    Record<number, Conversion<Row, Row> | { readonly [Name in keyof Row]?: Conversion<Row, Row[Name]> }>
  >;
}

/** Refuses a conversion whose result does not fit the row. */
export type FittingConversions<Row, Options> = Options extends { readonly migrate: infer Steps }
  ? Steps[keyof Steps] extends
      | ((old: never) => Row)
      | ({ readonly [Name in keyof Row]?: (old: never) => Row[Name] } & NoFunction)
    ? unknown
    : { readonly "migrate must return a row of this table": never }
  : unknown;
type NoFunction = { readonly [Symbol.hasInstance]?: never };

export type RowConversion = ((old: never) => unknown) | Readonly<Record<string, (old: never) => unknown>>;

/** The result of `table`. */
export interface TableDefinition<Row = unknown, Input = unknown, Options = unknown> {
  readonly schema: StandardSchema | undefined;
  readonly key: readonly string[];
  readonly indexes: readonly {
    readonly name: string;
    readonly fields: readonly string[];
    readonly isUnique: boolean;
  }[];
  readonly migrate: Readonly<Record<number, RowConversion>>;
  /** See `builtInTables`. */
  readonly isBuiltIn?: boolean;
  /** See `withColumns`. */
  readonly columns?: readonly string[];
  /** Only for TypeScript. */
  readonly types?: { readonly row: Row; readonly input: Input; readonly options: Options };
}

export type TableDefinitions = Readonly<Record<string, TableDefinition>>;

export interface RowRange<Bound = KeyValue> {
  /** The lowest value of the field after the prefix, or a list for several fields. It is included. */
  readonly from?: Bound | undefined;
  /** Like `from`, but the range ends before it. */
  readonly to?: Bound | undefined;
  /** Begins with the last row of the range. */
  readonly reverse?: boolean | undefined;
}

export interface RowPageOptions<Bound = KeyValue> extends RowRange<Bound> {
  /** The most rows in the page; 100 by default, and at most 10,000. */
  readonly limit?: number | undefined;
  /** The `next` of the page before, which had the same prefix and direction. */
  readonly after?: string | null | undefined;
}

export interface RowPage<Row> {
  readonly rows: Row[];
  /** The `after` of the next page; undefined after the last one. */
  readonly next: string | undefined;
}

type ValuesOf<Row, Names> = {
  -readonly [At in keyof Names]: Names[At] extends keyof Row
    ? Row[Names[At]] | (undefined extends Row[Names[At]] ? null : never)
    : never;
};
type PrefixOf<Values> = Values extends readonly [...infer First, unknown]
  ? Readonly<Values> | PrefixOf<First>
  : readonly [];
type After<Values, Prefix> = Prefix extends readonly [unknown, ...infer Shorter]
  ? After<Values extends readonly [unknown, ...infer Rest] ? Rest : [], Shorter>
  : Values;
type BoundOf<Values> = Values extends readonly [infer First, ...unknown[]] ? First | PrefixOf<Values> : never;
/** A single value needs no list. */
type Whole<Values> = Readonly<Values> | (Values extends readonly [infer Only] ? Only : never);

/** Rows in the order of some fields, and then of their keys. A prefix has the values of the first fields. */
export interface Index<Row, Values> {
  page<const Prefix extends PrefixOf<Values> | readonly [] = readonly []>(
    prefix?: Prefix,
    options?: RowPageOptions<BoundOf<After<Values, Prefix>>>,
  ): RowPage<Row>;
  page(options: RowPageOptions<BoundOf<Values>>): RowPage<Row>;
  /** For a loop within the call. It sees the writes that are made meanwhile, but gives no row twice. */
  rows<const Prefix extends PrefixOf<Values> | readonly [] = readonly []>(
    prefix?: Prefix,
    range?: RowRange<BoundOf<After<Values, Prefix>>>,
  ): Generator<Row, undefined>;
  rows(range: RowRange<BoundOf<Values>>): Generator<Row, undefined>;
  /** It is quick at any size. With `from` or `to`, it takes time for each row that it counts. */
  count<const Prefix extends PrefixOf<Values> | readonly [] = readonly []>(
    prefix?: Prefix,
    range?: RowRange<BoundOf<After<Values, Prefix>>>,
  ): number;
  count(range: RowRange<BoundOf<Values>>): number;
}

export interface UniqueIndex<Row, Values> extends Index<Row, Values> {
  get(key: Whole<Values>): Row | undefined;
}

/** A write that throws has changed nothing. */
export interface TableWrites<Row, Input, Values> {
  /** Returns the stored row. @throws DuplicateKey if its key, or its values in a unique index, are taken */
  insert(row: Input): Row;
  /** Like `insert`, but replaces the row with the same key. */
  put(row: Input): Row;
  /** Replaces some fields, and returns the new row. @throws RowNotFound, DuplicateKey */
  update(key: Whole<Values>, fields: Partial<Input>): Row;
  /** Returns whether there was such a row. */
  delete(key: Whole<Values>): boolean;
}

type KeyOf<Row, Options> = Options extends { readonly key: infer Key }
  ? [Key] extends [string]
    ? [Row[Key & keyof Row]]
    : ValuesOf<Row, Key>
  : never;
type Named<Options, Kind extends string> = Options extends Readonly<Record<Kind, infer Indexes>> ? Indexes : unknown;

/** A table as queries get it: `ReadonlyTable<typeof orders>`, where `orders` is the result of `table`. */
export type ReadonlyTable<Definition> =
  Definition extends TableDefinition<infer Row, unknown, infer Options>
    ? UniqueIndex<Readonly<Row>, KeyOf<Row, Options>> & {
        readonly [Name in keyof Named<Options, "indexes">]: Index<
          Readonly<Row>,
          ValuesOf<Row, Named<Options, "indexes">[Name]>
        >;
      } & {
        readonly [Name in keyof Named<Options, "unique">]: UniqueIndex<
          Readonly<Row>,
          ValuesOf<Row, Named<Options, "unique">[Name]>
        >;
      }
    : never;

/** A table as commands get it. */
export type Table<Definition> =
  Definition extends TableDefinition<infer Row, infer Input, infer Options>
    ? ReadonlyTable<Definition> & TableWrites<Readonly<Row>, Input, KeyOf<Row, Options>>
    : never;

/** The tables of a machine, as commands and `migrate` get them. */
export type TablesOf<Tables> = { readonly [Name in keyof Tables]: Table<Tables[Name]> };

export type CommandState<State, Tables> = [keyof Tables] extends [never] ? State : NoInfer<State> & TablesOf<Tables>;
export type QueryState<State, Tables> = [keyof Tables] extends [never]
  ? State
  : NoInfer<State> & { readonly [Name in keyof Tables]: ReadonlyTable<Tables[Name]> };
