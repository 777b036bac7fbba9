/**
 * Simulates how members read rows in shared memory. They may read a row at any time, so they may see a row that is only
 * partly written. A member writes the stored slots first, then the end that it has accepted, its promise, and finally
 * joining nodes. So if a member reads that another one follows a ballot, it has already read what that one had accepted
 * before.
 */
import { nodeOf, type Address, type Random } from "@synod/protocol";
import * as derecho from "@synod/protocol/internal/derecho";

const nothing = { held: 0, promised: 0, accepted: 0, through: 0, next: [], joiners: [] };

export class ReaderOfHalfWrittenRows extends derecho.Member {
  readonly #node: number;
  readonly #isHalf: () => void;
  /** The newest row of each owner. */
  readonly #rows = new Map<Address, derecho.Row>();
  /** For each owner, a row whose rest is seen later. */
  readonly #unfinished = new Map<Address, derecho.Row>();
  #halves = 0;

  /** @param isHalf called when a row is seen half written */
  constructor(configuration: derecho.Configuration, node: number, random: Random, isHalf: () => void) {
    super(configuration, node, random);
    this.#node = node;
    this.#isHalf = isHalf;
  }

  override step(from: Address, message: derecho.Message, out: derecho.Output): void {
    this.#readRest(from, out);
    // A member always knows its own row completely.
    const isWhole = message.kind !== "Row" || nodeOf(from) === this.#node || this.#readsWhole(from, message, out);
    if (isWhole) super.step(from, message, out);
  }

  override tick(out: derecho.Output): void {
    for (const from of this.#unfinished.keys()) this.#readRest(from, out);
    super.tick(out);
  }

  /** Acts on each half of the row. In every second case, other events happen in between. */
  #readsWhole(from: Address, row: derecho.Row, out: derecho.Output): boolean {
    const before = this.#rows.get(from);
    this.#rows.set(from, row);
    const halves = halvesOf(before?.view === row.view ? before : { ...row, ...nothing }, row);
    if (halves.length === 0) return true;
    for (const half of halves) {
      this.#isHalf();
      super.step(from, half, out);
      super.flush(out);
    }
    this.#halves += 1;
    if (this.#halves % 2 === 0) return true;
    this.#unfinished.set(from, row);
    return false;
  }

  #readRest(from: Address, out: derecho.Output): void {
    const row = this.#unfinished.get(from);
    if (row === undefined) return;
    this.#unfinished.delete(from);
    super.step(from, row, out);
    super.flush(out);
  }
}

/** The possible partly written states between two complete rows. */
function halvesOf(before: derecho.Row, row: derecho.Row): readonly derecho.Row[] {
  const { held, promised, accepted, through, next, joiners } = row;
  const writes: Partial<derecho.Row>[] = [];
  if (held > before.held) writes.push({ held });
  const least = Math.max(before.promised, accepted);
  if (accepted > before.accepted) writes.push({ accepted, through, next, promised: least });
  if (promised > least) writes.push({ promised });
  if (joiners.length > before.joiners.length) writes.push({ joiners });
  let half = before;
  return writes.slice(0, -1).map((write) => (half = { ...half, ...write }));
}
