/** The changes of one command to all machines that it calls. They take effect together, or not at all. */
import { Change, applyWrites } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Machine } from "./machine.ts";

export class Transaction {
  /** That of the calling command. This one changes its drafts, so the caller may catch an error and go on. */
  readonly #outer: Transaction | undefined;
  /** Few commands call more than one machine, so a list is quicker than a map. */
  readonly #changes: { readonly machine: Machine; readonly change: Change }[] = [];

  constructor(outer?: Transaction) {
    this.#outer = outer;
  }

  stateOf(machine: Machine): object {
    return this.#changeOf(machine).root(0);
  }

  /**
   * Does all that may fail, and returns the function that changes the machines.
   *
   * @param admit gets the growth of memory in bytes, and may throw
   * @throws TypeError if a new value is not plain data; nothing has changed then
   */
  prepare(admit: (growthBytes: number) => void): () => void {
    const written = this.#changes.map(({ machine, change }) => ({
      machine,
      change,
      from: machine.writes.length,
      growthBytes: 0,
    }));
    try {
      let growthBytes = 0;
      for (const each of written)
        growthBytes += each.growthBytes = each.change.write(each.machine.writes, each.machine.holders);
      admit(growthBytes);
    } catch (failure) {
      for (const { machine, from } of written) machine.writes.truncate(from);
      throw failure;
    }
    return () => {
      for (const { machine, change, from, growthBytes } of written) {
        if (machine.writes.length > from) machine.commit(from, change.placeChanges);
        machine.sizeBytes += growthBytes;
      }
    };
  }

  /** Ends it without an effect. */
  abandon(): void {
    for (const { change } of this.#changes) change.close();
  }

  /** Passes the changes to the calling command. @throws TypeError like `prepare` */
  commitTo(outer: Transaction): void {
    const written = this.#changes.map((own) => {
      const below = outer.#own(own.machine);
      const writes = below && new ByteWriter();
      if (writes !== undefined) own.change.write(writes);
      return { own, below, writes };
    });
    for (const { own, below, writes } of written) {
      if (below === undefined) outer.#changes.push(own);
      else if (writes !== undefined && writes.length > 0) applyWrites(viewsOf(below), new ByteReader(writes.view()));
    }
  }

  #changeOf(machine: Machine): Change {
    let change = this.#own(machine);
    if (change !== undefined) return change;
    let below: Change | undefined;
    for (let outer = this.#outer; outer !== undefined; outer = outer.#outer) below ??= outer.#own(machine);
    change = new Change(below === undefined ? machine.roots : viewsOf(below));
    this.#changes.push({ machine, change });
    return change;
  }

  #own(machine: Machine): Change | undefined {
    for (const each of this.#changes) if (each.machine === machine) return each.change;
    return undefined;
  }
}

function viewsOf(change: Change): readonly object[] {
  return [change.root(0)];
}
