/** Makes the tables of a machine members of the state that one call gets. */
import { newTarget } from "@synod/values/internal";
import { Table, type Access } from "./handles.ts";
import type { ReadSet } from "./read-set.ts";
import type { StoredTable } from "./stored-table.ts";

export type StoredTables = ReadonlyMap<string | symbol, StoredTable>;

/** With the view of the objects as the target, each access would also ask that for a descriptor. */
const target = newTarget({});

/** It is the handler of that state. The tables are not enumerable, so a copy of the state has only the objects. */
export class TableCall implements Access, ProxyHandler<object> {
  isOpen = true;
  readonly mayWrite: boolean;
  readonly reads: ReadSet | undefined;
  readonly #tables: StoredTables;
  /** Those that the call has used. */
  readonly #handles: Table[] = [];
  readonly #names: (string | symbol)[] = [];
  #objects: object = target;

  constructor(tables: StoredTables, mayWrite: boolean, reads?: ReadSet) {
    this.#tables = tables;
    this.mayWrite = mayWrite;
    this.reads = reads;
  }

  /** Its tables can be used while `isOpen` is true. */
  get state(): object {
    return new Proxy(target, this);
  }

  /** Runs a function of the user, after which its tables cannot be used any more. */
  run<Result>(objects: object, work: (state: object) => Result): Result {
    this.#objects = objects;
    try {
      return work(this.state);
    } finally {
      this.isOpen = false;
    }
  }

  get(_target: object, key: string | symbol): unknown {
    const at = this.#names.indexOf(key);
    if (at !== -1) return this.#handles[at];
    const table = this.#tables.get(key);
    if (table === undefined) return Reflect.get(this.#objects, key);
    const handle = new Table(this, table);
    this.#names.push(key);
    this.#handles.push(handle);
    return handle;
  }

  has(_target: object, key: string | symbol): boolean {
    return this.#tables.has(key) || key in this.#objects;
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    return Reflect.set(this.#objects, this.#ofObjects(key), value);
  }

  defineProperty(_target: object, key: string | symbol, property: PropertyDescriptor): boolean {
    return Reflect.defineProperty(this.#objects, this.#ofObjects(key), property);
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    return Reflect.deleteProperty(this.#objects, this.#ofObjects(key));
  }

  ownKeys(): (string | symbol)[] {
    return Reflect.ownKeys(this.#objects);
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return Reflect.getOwnPropertyDescriptor(this.#objects, key);
  }

  /** All calls share the target. */
  setPrototypeOf(): boolean {
    return false;
  }

  preventExtensions(): boolean {
    return false;
  }

  #ofObjects(key: string | symbol): string | symbol {
    if (this.#tables.has(key)) throw new TypeError(`the table ${String(key)} cannot be replaced; change its rows`);
    return key;
  }
}
