/** The data of machines as objects, from lists of items: batches, or the journals of a replica. */
import { readItems, type Item, type Roots } from "@synod/executor/internal";
import { PartsReader } from "@synod/replica/internal";
import { applyWrites, readValue as readPlainData } from "@synod/values/internal";
import { ByteReader } from "@synod/wire";

export function itemsOf(list: readonly Uint8Array[]): readonly Item[] {
  return [...readItems(new PartsReader(list))];
}

/** Changes the machines as the items say. */
export function load(items: readonly Item[], machines = new Map<string, Roots>()): Map<string, Roots> {
  for (const { kind, machine, body } of items) {
    const reader = new ByteReader(body);
    // Only roots are written as a base.
    if (kind === "base") machines.set(machine, readPlainData(reader) as Roots);
    while (kind === "writes" && reader.remaining > 0) applyWrites(machines.get(machine) ?? [], reader);
  }
  return machines;
}
