/**
 * Reads the lines of a pipe or file. Unlike lines from a terminal, they are read as bytes: invalid text is reported, a
 * line has a maximum length, and only a newline ends a line.
 */

import { recognize, type EncodedText } from "./encoding.ts";

/** A line that cannot be a command. */
export class LineError extends Error {
  override readonly name = "LineError";
}

/** The longest line in bytes. The largest command fits: a cas in which every character is escaped. */
export const maxLineBytes = 4 * 1024 * 1024;

const newline = 0x0a;

/** Reads only as many lines as the caller requests. The last line may lack its newline. */
export async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string | LineError, undefined> {
  const text = await recognize(chunks);
  const line = new Line(text.encoding);
  for await (const chunk of text.chunks) {
    let from = 0;
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, from)) {
      line.add(chunk.subarray(from, end));
      yield line.take();
      from = end + 1;
    }
    line.add(chunk.subarray(from));
  }
  if (line.sizeBytes > 0) yield line.take();
  return undefined;
}

/** The line that is being read. */
class Line {
  readonly #encoding: EncodedText["encoding"];
  #number = 1;
  #pieces: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(encoding: EncodedText["encoding"]) {
    this.#encoding = encoding;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add(piece: Uint8Array): void {
    if (piece.length === 0) return;
    this.#sizeBytes += piece.length;
    if (this.#sizeBytes > maxLineBytes) this.#pieces = [];
    else this.#pieces.push(piece);
  }

  take(): string | LineError {
    const number = this.#number;
    const pieces = this.#pieces;
    const sizeBytes = this.#sizeBytes;
    this.#number += 1;
    this.#pieces = [];
    this.#sizeBytes = 0;
    if (sizeBytes > maxLineBytes) {
      return new LineError(`line ${number} has ${sizeBytes} bytes: at most ${maxLineBytes} are read`);
    }
    try {
      const text = new TextDecoder("utf-8", { fatal: true }).decode(Buffer.concat(pieces));
      if (text.slice(0, 2).includes("\0")) {
        return new LineError(
          `line ${number} has zero bytes, as UTF-16 without a byte order mark has: convert it to UTF-8`,
        );
      }
      // This is several commands without newlines between them. The first one would take the others as part of its
      // value.
      if (/\r[^\r]/.test(text)) {
        return new LineError(`line ${number} contains a carriage return: end each line with a newline`);
      }
      return text;
    } catch (cause) {
      if (cause instanceof TypeError) return new LineError(`line ${number} is not ${this.#encoding}`, { cause });
      throw cause;
    }
  }
}
