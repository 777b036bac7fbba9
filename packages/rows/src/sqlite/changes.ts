/** The writes on one connection. */
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { visitWrites } from "../block.ts";
import type { Position } from "../row-store.ts";
import { headOf, keySumOf, maxInlineBytes } from "./database.ts";

export class Changes {
  readonly #statements: Readonly<
    Record<"head" | "set" | "has" | "delete" | "addLarge" | "deleteLarge" | "deleteAny", StatementSync>
  >;

  constructor(database: DatabaseSync) {
    // The usual statements leave a row with a large value as it is, so that only these rows take more work.
    const isInline = "typeof(value) = 'blob'";
    this.#statements = {
      head: database.prepare("UPDATE head SET position = ?"),
      set: database.prepare(`INSERT OR FAIL INTO rows VALUES (?, ?, ?, ?)
        ON CONFLICT DO UPDATE SET checksum = excluded.checksum, value = excluded.value WHERE ${isInline}`),
      delete: database.prepare(`DELETE FROM rows WHERE key = ? AND ${isInline}`),
      has: database.prepare("SELECT 1 FROM rows WHERE key = ?"),
      addLarge: database.prepare("INSERT INTO large (value) VALUES (?)"),
      deleteLarge: database.prepare("DELETE FROM large WHERE id = (SELECT value FROM rows WHERE key = ?)"),
      deleteAny: database.prepare("DELETE FROM rows WHERE key = ?"),
    };
  }

  setPosition(position: Position): void {
    this.#statements.head.run(headOf(position));
  }

  set(key: Uint8Array, value: Uint8Array, checksum: number): void {
    const { set, addLarge } = this.#statements;
    const stored = key.length + value.length > maxInlineBytes ? addLarge.run(value).lastInsertRowid : value;
    if (set.run(key, keySumOf(key), checksum | 0, stored).changes > 0) return;
    this.#deleteLarge(key);
    set.run(key, keySumOf(key), checksum | 0, stored);
  }

  delete(key: Uint8Array): void {
    const { has, delete: deleteInline } = this.#statements;
    // Many rows come and go between two commits.
    if (has.get(key) !== undefined && deleteInline.run(key).changes === 0) this.#deleteLarge(key);
  }

  /** @throws DecodeError */
  writeBlock(block: Uint8Array): void {
    visitWrites(block, (keyStart, valueStart, end, checksum) => {
      const key = block.subarray(keyStart, valueStart);
      if (end === undefined) this.delete(key);
      else this.set(key, block.subarray(valueStart, end), checksum);
    });
  }

  #deleteLarge(key: Uint8Array): void {
    this.#statements.deleteLarge.run(key);
    this.#statements.deleteAny.run(key);
  }
}
