/**
 * The lines that were typed or pasted at a terminal, until their commands run. They have the same text as they would
 * have from a pipe, although readline also ends a line at U+2028 and U+2029, and replaces invalid bytes.
 */
import type { Interface } from "node:readline";
import { LineError } from "./lines.ts";

export class EnteredLines {
  /** Readline stops reading while about a thousand lines wait. */
  readonly #waiting: (string | LineError)[] = [];
  #lastKey = "";
  #unfinished = "";
  /** Whether the input had invalid bytes since it last paused at the end of a line. */
  #hasInvalidBytes = false;

  /** Must listen before readline does. */
  constructor(stdin: NodeJS.ReadableStream) {
    const decoder = new TextDecoder("utf-8", { fatal: true });
    stdin.on("keypress", (key = "") => (this.#lastKey = key));
    stdin.on("data", (chunk: string | Uint8Array) => {
      if (this.#lastKey === "\r" || this.#lastKey === "\n") this.#hasInvalidBytes = false;
      try {
        decoder.decode(Buffer.from(chunk), { stream: true });
      } catch (failure) {
        if (!(failure instanceof TypeError)) throw failure;
        this.#hasInvalidBytes = true;
      }
    });
  }

  /** Also keeps the lines that arrive before the first one is requested. @param onTaken called as a line is passed on */
  read(input: Interface, onTaken: () => void): AsyncIterable<string | LineError> {
    // A part of a line must not be recalled as a command of its own.
    input.on("history", (history) => void ((this.#goesOn || this.#unfinished !== "") && history.shift()));
    input.on("line", (text) => this.#add(text));
    return this.#takeAfterEach(input[Symbol.asyncIterator](), onTaken);
  }

  /** Forgets the lines that have not begun to run, as a shell does at Ctrl-C. Returns their number. */
  drop(): number {
    this.#unfinished = "";
    return this.#waiting.splice(0).length;
  }

  get #goesOn(): boolean {
    return this.#lastKey === "\u2028" || this.#lastKey === "\u2029";
  }

  #add(text: string): void {
    const line = this.#unfinished + text;
    this.#unfinished = this.#goesOn ? line + this.#lastKey : "";
    if (this.#goesOn) return;
    const isInvalid = this.#hasInvalidBytes && line.includes("\ufffd");
    this.#waiting.push(isInvalid ? new LineError("the line is not UTF-8: set the terminal to that encoding") : line);
  }

  async *#takeAfterEach(arrivals: AsyncIterable<unknown>, onTaken: () => void): AsyncGenerator<string | LineError> {
    for await (const _ of arrivals) {
      const line = this.#waiting.shift();
      if (line === undefined) continue;
      onTaken();
      yield line;
    }
  }
}
