/** Views of a file of rows, for any thread. Each is a transaction on a read-only connection. */
import { isThere } from "@synod/storage/internal";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { noRows, type RowSource, type RowView } from "../row-store.ts";
import { connect, failureOf, guarded } from "./database.ts";
import { EmptyRanges } from "./empty-ranges.ts";
import { Queries } from "./queries.ts";

/** Each commit empties this cache, and the system has one of its own. */
const cacheKibibytes = 4096;

interface Connection {
  readonly database: DatabaseSync;
  readonly queries: Queries;
  readonly begin: StatementSync;
  readonly end: StatementSync;
}

const emptyView: RowView = { position: noRows, get: () => undefined, range: () => [], close: () => undefined };

export class RowReader implements RowSource {
  /** The `place` of a store. It has no rows while the file is missing. */
  readonly place: string;
  #idle: Connection | undefined;
  #isClosed = false;

  constructor(place: string) {
    this.place = place;
  }

  /** @throws RowsDamaged, StorageError */
  view(): RowView {
    const connection = this.#idle ?? guarded(this.place, () => this.#connect());
    if (connection === undefined) return emptyView;
    this.#idle = undefined;
    try {
      connection.begin.run();
      return this.#viewOf(connection);
    } catch (cause) {
      connection.database.close();
      throw failureOf(cause, this.place);
    }
  }

  /** Views that are open stay so. */
  close(): void {
    this.#isClosed = true;
    this.#idle?.database.close();
    this.#idle = undefined;
  }

  #connect(): Connection | undefined {
    if (!isThere(this.place)) return undefined;
    const database = connect(this.place, cacheKibibytes, true);
    try {
      const queries = new Queries(database, this.place, new EmptyRanges());
      return { database, queries, begin: database.prepare("BEGIN"), end: database.prepare("ROLLBACK") };
    } catch (failure) {
      database.close();
      throw failure;
    }
  }

  #viewOf(connection: Connection): RowView {
    const { database, queries, end } = connection;
    let isOpen = true;
    let hasFailed = false;
    const read = <Result>(run: () => Result): Result => {
      try {
        return run();
      } catch (cause) {
        hasFailed = true;
        throw failureOf(cause, this.place);
      }
    };
    return {
      position: queries.position(),
      get: (key) => read(() => queries.get(key)),
      range: (from, to, limit, isReverse) => read(() => queries.range(from, to, limit, isReverse)),
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        if (hasFailed || this.#isClosed || this.#idle !== undefined) return database.close();
        end.run();
        this.#idle = connection;
      },
    };
  }
}
