/** Writes the answers of a JSON stream in order. Each is a document on its own line, in the field `result`, as in etcd. */
import type { Signal } from "@synod/calls/internal";
import { scheduler } from "../scheduler.ts";
import { largeTransferBytes } from "../transfers.ts";
import type { SendJson } from "./method.ts";

type Write = (document: readonly Buffer[]) => Promise<void> | undefined;

const opening = Buffer.from('{"result":');
const closing = Buffer.from("}\n");

export class JsonResults {
  /** Resolves when all answers were written; undefined if they are. */
  written: Promise<void> | undefined;
  readonly #write: Write;
  readonly #gone: Signal;

  constructor(write: Write, gone: Signal) {
    this.#write = write;
    this.#gone = gone;
  }

  readonly send: SendJson = (pieces, encodedBytes) => {
    const begin = () =>
      encodedBytes < largeTransferBytes ? this.#write([opening, ...pieces, closing]) : this.#writeInSteps(pieces);
    const written: Promise<void> | undefined = (this.written?.then(begin) ?? begin())?.then(() => {
      if (this.written === written) this.written = undefined;
    });
    return (this.written = written);
  };

  async #writeInSteps(pieces: Iterable<Buffer>): Promise<void> {
    const document: Buffer[] = [];
    await scheduler.wait("sending");
    for (const piece of pieces) {
      document.push(piece);
      await scheduler.wait("sending");
      if (this.#gone.aborted) return;
    }
    await this.#write([opening, ...document, closing]);
  }
}
