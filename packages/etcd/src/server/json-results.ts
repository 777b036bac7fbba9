/** Writes the answers of a JSON stream in order. Each is a document on its own line, in the field `result`, as in etcd. */
import type { Signal } from "@synod/client/internal";
import { steps } from "../step-queue.ts";
import type { SendJson } from "./method.ts";

type Write = (document: readonly Buffer[]) => Promise<void> | undefined;

const opening = Buffer.from('{"result":');
const closing = Buffer.from("}\n");
/** Shorter answers, such as renewals, do not wait for the steps of long calls. */
const longBytes = 4096;

export class JsonResults {
  /** Resolves when all answers were written; undefined if they are. */
  written: Promise<void> | undefined;
  readonly #write: Write;
  readonly #gone: Signal;

  constructor(write: Write, gone: Signal) {
    this.#write = write;
    this.#gone = gone;
  }

  readonly send: SendJson = (pieces) => {
    const begin = () => this.#continue(pieces, [opening], 0);
    const written: Promise<void> | undefined = (this.written?.then(begin) ?? begin())?.then(() => {
      if (this.written === written) this.written = undefined;
    });
    return (this.written = written);
  };

  #continue(pieces: Iterator<Buffer, void>, document: Buffer[], sizeBytes: number): Promise<void> | undefined {
    if (this.#gone.aborted) return undefined;
    do {
      const { done, value } = pieces.next();
      if (done === true) return this.#write([...document, closing]);
      document.push(value);
      sizeBytes += value.length;
    } while (sizeBytes < longBytes || steps.admitsAtOnce());
    return steps.wait().then(() => this.#continue(pieces, document, sizeBytes));
  }
}
