import type { Http2Stream, RequestReader } from "./stream.ts";

/** The body of a request. The client may send more as the parts are read. It ends early if the client cancels. */
export class RequestBody implements RequestReader, AsyncIterable<Buffer> {
  readonly isStreaming = true;
  readonly #stream: Http2Stream;
  readonly #parts: Buffer[] = [];
  #isOver = false;
  #changed: () => void = () => undefined;

  /** Starts reading the request. */
  constructor(stream: Http2Stream) {
    this.#stream = stream;
    stream.reader = this;
  }

  data(part: Buffer): void {
    this.#parts.push(part);
    this.#changed();
  }

  end(): void {
    this.#isOver = true;
    this.#changed();
  }

  closed(): void {
    this.end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void> {
    for (;;) {
      const part = this.#parts.shift();
      if (part !== undefined) {
        this.#stream.taken(part.length);
        yield part;
      } else if (this.#isOver) return;
      else await new Promise<void>((resolve) => (this.#changed = resolve));
    }
  }
}
