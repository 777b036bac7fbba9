/**
 * What tables and indexes the machines have. Each has an id that is never used again.
 *
 *     "i"             the last id
 *     "m" | machine   its tables, as a value
 *     "x" | id        marks a table or index whose rows are still to be deleted
 */
import { textOfValue, valueOfText } from "@synod/values/internal";
import { keySpace } from "../key-spaces.ts";
import type { Rows } from "../rows.ts";
import { afterAll } from "./keys.ts";
import { bytesOfId } from "./ordering.ts";

export interface IndexRecord {
  readonly id: number;
  readonly name: string;
  readonly fields: readonly string[];
  readonly isUnique: boolean;
  /** Until then, it has entries only for the rows that the pass has left behind. */
  readonly isReady: boolean;
}

/** One walk through the rows of a table, which stores them converted, and fills the indexes that are not ready. */
export interface Pass {
  /** The key from which it goes on. */
  readonly next: string;
  /** The number of rows so far. */
  readonly rows: number;
  /** The versions in `migrate` that the rows from `next` on may need. */
  readonly steps: readonly number[];
  /** Why it cannot go on. */
  readonly obstacle?: string | undefined;
}

export interface TableRecord {
  readonly id: number;
  readonly name: string;
  readonly key: readonly string[];
  readonly indexes: readonly IndexRecord[];
  /** See `column-bytes.ts`. */
  readonly columns?: readonly string[] | undefined;
  /** The conversions in its `migrate`, by `nameOfStep`. */
  readonly steps: readonly string[];
  readonly pass: Pass | undefined;
}

const lastIdKey = `${keySpace.catalog}i`;
const machineStart = `${keySpace.catalog}m`;
const droppedStart = `${keySpace.catalog}x`;
const droppedEnd = `${keySpace.catalog}y`;
const noTables: readonly TableRecord[] = [];

export class Catalog {
  readonly rows: Rows;
  /** False if nothing is left to delete. */
  hasDropped = false;
  /** See `ExecutorHost.passRows`. */
  passRows: number | undefined;
  readonly #onChange: (machine: string) => void;
  readonly #machines = new Map<string, { readonly text: string; readonly tables: readonly TableRecord[] }>();

  constructor(rows: Rows, onChange: (machine: string) => void) {
    this.rows = rows;
    this.#onChange = onChange;
  }

  /** Those that have tables. */
  get machines(): readonly string[] {
    return [...this.#machines.keys()];
  }

  tablesOf(machine: string): readonly TableRecord[] {
    return this.#machines.get(machine)?.tables ?? noTables;
  }

  clear(): void {
    this.#machines.clear();
    this.hasDropped = false;
  }

  /** Reads what another executor has written, or what is left after writes were undone. */
  load(): void {
    const stored = new Map<string, string>();
    this.hasDropped = false;
    for (const { key, value } of this.rows.scan(machineStart, droppedEnd)) {
      this.hasDropped = key >= droppedStart;
      if (this.hasDropped) break;
      stored.set(key.slice(machineStart.length), value);
    }
    for (const machine of new Set([...this.machines, ...stored.keys()])) this.#take(machine, stored.get(machine));
  }

  newId(): number {
    const id = Number(this.rows.get(lastIdKey) ?? 0) + 1;
    this.rows.set(lastIdKey, String(id));
    return id;
  }

  /** The tables and indexes that the machine no longer has are deleted later. */
  save(machine: string, tables: readonly TableRecord[]): void {
    const kept = idsOf(tables);
    for (const id of idsOf(this.tablesOf(machine))) if (!kept.includes(id)) this.drop(id);
    const text = tables.length === 0 ? undefined : textOfValue(tables);
    this.rows.set(machineStart + machine, text);
    this.#take(machine, text);
  }

  /** The rows with this id are deleted later. */
  drop(id: number): void {
    this.rows.set(droppedStart + bytesOfId(id), "");
    this.hasDropped = true;
  }

  /** Deletes a row of a dropped table or index for each step. */
  *deleteDropped(): Generator<undefined, undefined> {
    for (const mark of this.rows.scan(droppedStart, droppedEnd)) {
      for (const space of [keySpace.table, keySpace.count]) {
        const start = space + mark.key.slice(droppedStart.length);
        // The mark says how far it is, so that no turn walks past the deleted rows again.
        const from = mark.value > start ? mark.value : start;
        for (const { key } of this.rows.scan(from, start + afterAll)) {
          this.rows.set(key, undefined);
          this.rows.set(mark.key, key);
          yield;
        }
      }
      this.rows.set(mark.key, undefined);
    }
    this.hasDropped = false;
    return undefined;
  }

  #take(machine: string, text: string | undefined): void {
    if (text === this.#machines.get(machine)?.text) return;
    // Only `save` writes these rows.
    if (text === undefined) this.#machines.delete(machine);
    else this.#machines.set(machine, { text, tables: valueOfText(text) as TableRecord[] });
    this.#onChange(machine);
  }
}

export function idsOf(tables: readonly TableRecord[]): readonly number[] {
  return tables.flatMap(({ id, indexes }) => [id, ...indexes.map((index) => index.id)]);
}
