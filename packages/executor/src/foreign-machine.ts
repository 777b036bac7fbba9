/** A machine whose code this node lacks. Its data stay bytes, outside the heap, until somebody inspects them. */
import { PartsReader } from "@synod/replica/internal";
import { endOfList, readItems, type Item, type Summary } from "./journal/items.ts";
import { Journal } from "./journal/journal.ts";
import { Machine } from "./machine.ts";

export class ForeignMachine {
  readonly #name: string;
  readonly #journal: Journal;
  #data: Machine | undefined;

  constructor(name: string, base: Uint8Array) {
    this.#name = name;
    this.#journal = new Journal(name, base);
  }

  get summary(): Summary {
    return this.#journal.summary;
  }

  follow(item: Item): void {
    this.#journal.apply(item);
    this.#data = undefined;
  }

  load(): Machine | undefined {
    if (this.#data !== undefined) return this.#data;
    for (const { kind, body } of readItems(new PartsReader([...this.#journal.items, endOfList]))) {
      if (kind === "base") this.#data = new Machine(this.#name, body);
      else if (kind === "writes") this.#data?.follow(body);
    }
    return this.#data;
  }
}
