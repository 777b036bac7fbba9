import type { Http2Stream, RequestReader } from "./stream.ts";

/** The body of a request. The client may send more as the parts are read. Reading fails if the stream closes before the request is complete. */
export class RequestBody implements RequestReader, AsyncIterable<Buffer> {
  readonly isStreaming = true;
  readonly #stream: Http2Stream;
  #parts: Buffer[] = [];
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
    this.#changed();
  }

  closed(): void {
    this.#changed();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void> {
    for (;;) {
      const parts = this.#parts;
      this.#parts = [];
      for (const part of parts) {
        this.#stream.taken(part.length);
        yield part;
      }
      if (parts.length > 0) continue;
      if (this.#stream.hasRequest) return;
      if (this.#stream.isClosed) throw new Error("the request was cancelled");
      await new Promise<void>((resolve) => (this.#changed = resolve));
    }
  }
}
