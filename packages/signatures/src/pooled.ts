/**
 * Signs and verifies in a pool of threads. A batch is divided among them, and the calling thread continues meanwhile.
 * This is useful if batches are large and processors are idle.
 */
import type { Signatures } from "@synod/protocol";
import type { MessagePort } from "node:worker_threads";
import { packAsked, unpackSignatures, unpackValid, type Asked } from "./batch.ts";
import type { PoolPath } from "./pool.ts";

export interface PooledOptions {
  /** The smallest number of texts or statements in one part of a batch. */
  readonly leastPart?: number;
  /** A thread of the pool has ended, and its pending batches will get no answer. */
  readonly failed: (failure: Error) => void;
}

export interface PooledSignatures extends Signatures {
  /** Closes the connection to the pool. Pending batches get no answer. */
  close(): void;
}

const usualLeastPart = 16;

export function pooledSignatures({ ports }: PoolPath, options: PooledOptions): PooledSignatures {
  const { leastPart = usualLeastPart, failed } = options;
  let closed = false;
  const lines = ports.map(
    (port) =>
      new Line(port, () => {
        if (!closed) failed(new Error("a thread that signs has ended"));
      }),
  );
  const ask = <Item, Answer>(
    items: readonly Item[],
    pack: (part: readonly Item[]) => Asked,
    unpack: (packed: Uint8Array) => readonly Answer[],
    takeTurn: () => (done: () => void) => void,
    done: (answers: readonly Answer[]) => void,
  ): void => {
    // Packing may throw, and a turn that is never finished would stop all later answers.
    const parts = split(items, leastPart, lines.length).map((part) => ({
      size: part.length,
      request: packAsked(pack(part)),
    }));
    const finish = takeTurn();
    const answers: (readonly Answer[])[] = [];
    let missing = parts.length;
    for (const [index, { size, request }] of parts.entries()) {
      leastBusy(lines).ask(request, size, (packed) => {
        answers[index] = unpack(packed);
        missing -= 1;
        if (missing === 0) finish(() => done(answers.flat()));
      });
    }
  };
  const signing = inOrder();
  const verifying = inOrder();
  return {
    sign: (texts, done) => ask(texts, (part) => ({ what: "sign", texts: part }), unpackSignatures, signing, done),
    verify: (statements, done) =>
      ask(statements, (part) => ({ what: "verify", statements: part }), unpackValid, verifying, done),
    close() {
      closed = true;
      for (const line of lines) line.close();
    },
  };
}

/** The connection to one thread of the pool, which answers requests in their order. */
class Line {
  readonly #port: MessagePort;
  readonly #waiting: { readonly size: number; readonly answered: (packed: Uint8Array) => void }[] = [];
  /** The number of texts and statements that it has not answered yet. */
  load = 0;

  constructor(port: MessagePort, ended: () => void) {
    this.#port = port;
    port.on("message", (packed: Uint8Array) => {
      const asked = this.#waiting.shift();
      if (asked === undefined) throw new Error("an answer to nothing that was asked");
      this.load -= asked.size;
      asked.answered(packed);
    });
    port.on("close", ended);
  }

  ask(packed: Uint8Array<ArrayBuffer>, size: number, answered: (packed: Uint8Array) => void): void {
    this.load += size;
    this.#waiting.push({ size, answered });
    this.#port.postMessage(packed, [packed.buffer]);
  }

  close(): void {
    this.#waiting.length = 0;
    this.#port.removeAllListeners("message");
    this.#port.close();
  }
}

function leastBusy(lines: readonly Line[]): Line {
  const [first, ...rest] = lines;
  if (first === undefined) throw new RangeError("a pool of no threads");
  return rest.reduce((least, line) => (line.load < least.load ? line : least), first);
}

/** Divides a batch evenly, into at most as many parts as there are threads. */
function split<Item>(items: readonly Item[], least: number, threads: number): readonly (readonly Item[])[] {
  const count = Math.max(1, Math.min(threads, Math.floor(items.length / least)));
  const size = Math.ceil(items.length / count);
  return Array.from({ length: count }, (_, index) => items.slice(index * size, (index + 1) * size));
}

/** Makes batches finish in the order in which they began. A batch that is done early waits for those before it. */
function inOrder(): () => (finish: () => void) => void {
  const waiting: { finish: (() => void) | undefined }[] = [];
  return () => {
    const place: { finish: (() => void) | undefined } = { finish: undefined };
    waiting.push(place);
    return (finish) => {
      place.finish = finish;
      for (let first = waiting[0]?.finish; first !== undefined; first = waiting[0]?.finish) {
        waiting.shift();
        first();
      }
    };
  };
}
