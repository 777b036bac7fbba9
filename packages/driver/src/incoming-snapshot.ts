/**
 * A snapshot that arrives from another learner. Its rows go to the disk as they come, beside the present ones. The rest stays in memory
 * until it is complete and was restored, so that a damaged snapshot never replaces this node's state.
 */
import { RowsReader, type CheckedImport, type ReplicaRows } from "@synod/rows/internal";
import { DecodeError } from "@synod/wire";

export class IncomingSnapshot {
  readonly slot: number;
  readonly sizeBytes: number;
  /** Undefined if the state machine has no rows. */
  rows: CheckedImport | undefined;
  readonly #own: ReplicaRows | undefined;
  readonly #reader = new RowsReader();
  readonly #parts: Uint8Array[] = [];

  constructor(slot: number, sizeBytes: number, own: ReplicaRows | undefined) {
    this.slot = slot;
    this.sizeBytes = sizeBytes;
    this.#own = own;
  }

  /** @throws DecodeError, RowsDamaged, StorageError */
  add(part: Uint8Array): void {
    if (this.#own === undefined) return void this.#parts.push(part);
    const { blocks, rest } = this.#reader.take(part);
    const { start } = this.#reader;
    if (start === undefined) return;
    if (!start.hasRows) throw new DecodeError("rows", 0, "a snapshot with its rows");
    this.rows ??= this.#own.beginImport(start.position);
    for (const block of blocks) this.rows.add(block);
    if (rest !== undefined && rest.length > 0) this.#parts.push(rest);
  }

  /** All but the rows. It removes each part as it is read, so that the new state can take its memory. */
  *drain(): Generator<Uint8Array, void> {
    const parts = this.#parts.reverse();
    for (let part = parts.pop(); part !== undefined; part = parts.pop()) yield part;
  }

  abandon(): void {
    this.rows?.abandon();
    this.rows = undefined;
  }
}
