/**
 * Remembers the last known addresses of the other nodes. The configuration contains only the nodes with which the
 * cluster began. If all of them were replaced and all nodes start at once, they find each other through this file.
 */
import { ChangingFile } from "@synod/storage/internal";
import { join } from "node:path";

export class KnownPlaces {
  readonly #file: ChangingFile;
  #kept = "";

  /** @param folder the data folder of the node */
  constructor(folder: string, name = "places") {
    this.#file = new ChangingFile(join(folder, name));
  }

  /** The stored addresses. They must be checked like those that another node reports. */
  read(): unknown {
    const text = this.#file.read();
    if (text === undefined) return undefined;
    try {
      return JSON.parse(text);
    } catch (failure) {
      if (!(failure instanceof SyntaxError)) throw failure;
      // A damaged file is ignored, because the other nodes report their addresses again.
      return undefined;
    }
  }

  keep(places: Readonly<Record<number, string>>): void {
    const text = `${JSON.stringify(places)}\n`;
    if (text === this.#kept) return;
    try {
      this.#file.write(text);
      this.#kept = text;
    } catch (failure) {
      if (!(failure instanceof Error)) throw failure;
      // If the disk is full or fails, the log reports that. The addresses are stored again after the next connection.
    }
  }
}
