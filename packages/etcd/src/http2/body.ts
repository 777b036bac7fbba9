import type { Http2Stream, RequestReader } from "./stream.ts";

/** The body of a request. The client may send more as the parts are read. Reading fails if the stream closes before the request is complete. */
export class RequestBody implements RequestReader, AsyncIterable<Buffer> {
  readonly #stream: Http2Stream;
  #parts: Buffer[] = [];
  #taken = 0;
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

  /** The next part that has arrived; undefined if there is none now. */
  #take(): Buffer | undefined {
    const part = this.#parts[this.#taken];
    if (part === undefined) return undefined;
    this.#taken += 1;
    if (2 * this.#taken >= this.#parts.length) {
      this.#parts = this.#parts.slice(this.#taken);
      this.#taken = 0;
    }
    this.#stream.taken(part.length);
    return part;
  }

  /** Whether all parts were taken, and no more will come. @throws Error if the stream has closed before that */
  get #isOver(): boolean {
    if (this.#parts.length > 0) return false;
    if (this.#stream.isClosed && !this.#stream.hasRequest) throw new Error("the request was cancelled");
    return this.#stream.hasRequest;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void> {
    while (!this.#isOver) {
      const part = this.#take();
      if (part === undefined) await new Promise<void>((resolve) => (this.#changed = resolve));
      else yield part;
    }
  }
}
