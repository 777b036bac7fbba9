/**
 * The data of a server: keys with their values, and the last request of each client, so that each request runs once.
 */
import { nameOf } from "../holdings.ts";
import type { ClientRow, Forward, Row, Transfer, ViewNumber } from "./messages.ts";

/**
 * Bytes of a row in addition to its key and value. All rows must fit into one message, and there may be many short
 * ones.
 */
const rowBytes = 17;

export class Database {
  readonly #rows = new Map<string, Row>();
  /** For each key with a write under way, the last row that the backup has, if any. */
  readonly #shared = new Map<string, Row | undefined>();
  readonly #clients = new Map<number, number>();
  readonly #mostClients: number;
  #bytes = 0;

  /** @param mostClients the number of clients to remember; the client that wrote longest ago is forgotten first */
  constructor(mostClients: number) {
    this.#mostClients = mostClients;
  }

  get keys(): number {
    return [...this.#rows.values()].filter(({ removed }) => !removed).length;
  }

  /** Whether all rows, with a new one in place of that of its key, have at most `mostBytes` bytes. */
  hasRoom({ key, value }: Pick<Row, "key" | "value">, mostBytes: number): boolean {
    const before = this.#rows.get(nameOf(key));
    return this.#bytes + sizeOf({ key, value }) - (before === undefined ? 0 : sizeOf(before)) <= mostBytes;
  }

  /**
   * The value that the backup has, too. If the backup lacks a write, the write is lost when the primary fails, so no
   * client may read it yet.
   */
  get(key: Uint8Array): Uint8Array | undefined {
    const name = nameOf(key);
    const row = this.#shared.has(name) ? this.#shared.get(name) : this.#rows.get(name);
    return row === undefined || row.removed ? undefined : row.value;
  }

  /** The version number for the next write of a key. */
  nextVersion(key: Uint8Array): number {
    return (this.#rows.get(nameOf(key))?.version ?? 0) + 1;
  }

  /** Whether this request of a client, or a later one, has been carried out. */
  isDone(client: number, sequence: number): boolean {
    return sequence <= (this.#clients.get(client) ?? 0);
  }

  write({ client, sequence, key, value, removed, version }: Forward): void {
    if (version >= this.nextVersion(key)) this.#set({ key, value, removed, version });
    this.#remember({ client, sequence });
  }

  /** Carries out a write that the backup does not have yet. */
  writeAhead(write: Forward): void {
    const name = nameOf(write.key);
    if (!this.#shared.has(name)) this.#shared.set(name, this.#rows.get(name));
    this.write(write);
  }

  /** The backup has this write, or there is no backup. */
  share(write: Forward): void {
    const name = nameOf(write.key);
    if (!this.#shared.has(name) || write.version <= (this.#shared.get(name)?.version ?? 0)) return;
    if (write.version + 1 === this.nextVersion(write.key)) this.#shared.delete(name);
    else this.#shared.set(name, write);
  }

  /** Replaces the whole data. */
  replace({ rows, clients }: Transfer): void {
    this.#rows.clear();
    this.#shared.clear();
    this.#clients.clear();
    this.#bytes = 0;
    for (const row of rows) this.#set(row);
    for (const client of clients) this.#remember(client);
  }

  transfer(view: ViewNumber): Transfer {
    const clients = [...this.#clients].map(([client, sequence]) => ({ client, sequence }));
    return { kind: "Transfer", view, rows: [...this.#rows.values()], clients };
  }

  #set(row: Row): void {
    const name = nameOf(row.key);
    const before = this.#rows.get(name);
    this.#bytes += sizeOf(row) - (before === undefined ? 0 : sizeOf(before));
    this.#rows.set(name, row);
  }

  #remember({ client, sequence }: ClientRow): void {
    const latest = Math.max(sequence, this.#clients.get(client) ?? 0);
    this.#clients.delete(client);
    this.#clients.set(client, latest);
    for (const oldest of this.#clients.keys()) {
      if (this.#clients.size <= this.#mostClients) break;
      this.#clients.delete(oldest);
    }
  }
}

function sizeOf({ key, value }: Pick<Row, "key" | "value">): number {
  return rowBytes + key.length + value.length;
}
