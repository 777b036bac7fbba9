/** The data of machines as objects, from blocks of rows: those of the chosen batches, or a copy of the rows of a replica. */
import {
  Journal,
  keySpace,
  Machine,
  readItems,
  Rows,
  type Item,
  type Roots,
  type Timer,
} from "@synod/executor/internal";
import { PartsReader } from "@synod/replica/internal";
import { MemoryRows, readWrites } from "@synod/rows/internal";
import { readValue as readPlainData } from "@synod/values/internal";
import { ByteReader } from "@synod/wire";

/** The objects of a machine, and its timers in the order of their ids. */
export type MachineValues = readonly [state: object, timers: { last: number; readonly byId: Map<number, Timer> }];

export function itemsOf(list: readonly Uint8Array[]): readonly Item[] {
  return [...readItems(new PartsReader(list))];
}

export class LoadedMachines {
  readonly roots = new Map<string, MachineValues>();
  readonly #machines = new Map<string, Machine>();
  readonly #store = new MemoryRows();

  /** Stores the rows. The objects stay as they are until `load`. */
  add(blocks: readonly Uint8Array[]): this {
    this.#store.commit(blocks);
    return this;
  }

  /** The state in the latest base of a machine. */
  baseOf(machine: string): object | undefined {
    const base = this.#journals()
      .find(({ name }) => name === machine)
      ?.readBase();
    // Only roots are written as a base.
    return base && (readPlainData(new ByteReader(base)) as Roots)[0];
  }

  /** Brings the objects up to date with the rows. */
  load(): ReadonlyMap<string, MachineValues> {
    this.roots.clear();
    for (const journal of this.#journals()) {
      let machine = this.#machines.get(journal.name);
      if (machine !== undefined && journal.continues(machine.journal)) machine.follow(journal);
      else this.#machines.set(journal.name, (machine = new Machine(journal)));
      const { roots, timers } = machine;
      this.roots.set(journal.name, [roots[0], { last: timers.last, byId: new Map(timers.all()) }]);
    }
    return this.roots;
  }

  #journals(): readonly Journal[] {
    const rows = new Rows(() => this.#store);
    rows.begin("chosen");
    return Journal.all(rows);
  }
}

/** Whether a block deletes entries of a journal, as happens after a new base. */
export function dropsBase(block: Uint8Array): boolean {
  let drops = false;
  readWrites(block, (key, row) => void (drops ||= row === undefined && key.startsWith(keySpace.journal)));
  return drops;
}
