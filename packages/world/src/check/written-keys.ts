/**
 * Determines from the chosen log which values the keys of the store have had, by the model of the store. Watches of a store
 * with revisions see these in place of slots, so `slot` is a revision then.
 */
import { readCommand } from "./model/commands.ts";
import { StoreModel } from "./model/store-model.ts";
import type { RequestRun } from "./sessions.ts";

/** A value of a key, until the next one. */
export interface Content {
  /** The slot in which it was written. */
  readonly slot: number;
  /** The value as a byte string; undefined after a deletion. */
  readonly value: string | undefined;
}

export interface WrittenKey {
  /** The key as a byte string. */
  readonly name: string;
  readonly contents: readonly Content[];
  /** The slot of the last write, even if it did not change the value. */
  readonly lastSlot: number;
}

export class WrittenKeys {
  readonly #model: StoreModel;
  readonly #keys = new Map<
    string,
    { -readonly [Field in keyof WrittenKey]: WrittenKey[Field] } & { contents: Content[] }
  >();
  readonly #writes: { readonly slot: number; readonly key: WrittenKey }[] = [];

  constructor(hasRevisions = false) {
    this.#model = new StoreModel(hasRevisions);
  }

  get hasRevisions(): boolean {
    return this.#model.revision > 0;
  }

  /** All writes in order. */
  get writes(): readonly { readonly slot: number; readonly key: WrittenKey }[] {
    return this.#writes;
  }

  get keys(): ReadonlyMap<string, WrittenKey> {
    return this.#keys;
  }

  /** Requests run in the next slot. */
  runs(slot: number, requests: readonly RequestRun[]): void {
    for (const { commands } of requests) for (const command of commands) this.#run(slot, command);
  }

  #run(chosenIn: number, bytes: Uint8Array): void {
    const model = this.#model;
    const command = readCommand(bytes);
    const before = model.revision;
    model.apply(command, chosenIn);
    // Without revisions, watches also report commands that have changed nothing.
    if (!("key" in command) || (this.hasRevisions && model.revision === before)) return;
    const name = command.key;
    const slot = model.revision || chosenIn;
    const key = this.#keys.get(name) ?? { name, contents: [], lastSlot: slot };
    this.#keys.set(name, key);
    const value = model.get(name)?.value;
    if (key.contents.at(-1)?.value !== value || key.contents.length === 0) key.contents.push({ slot, value });
    key.lastSlot = slot;
    this.#writes.push({ slot, key });
  }
}
