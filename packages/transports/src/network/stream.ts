/**
 * The format of a connection: words of 32 bits, each followed by bytes:
 *
 *     0 to 2^30 - 1     a frame of this many bytes follows
 *     2^30 + n          a text of n bytes follows, which is not a frame
 *     2^31 + n          the sender has taken n more bytes that it received; n = 0 only shows that it is alive
 */

/** Receives the contents of a stream in their order. */
export interface StreamReceiver {
  /** The bytes may be a view of the received data. The receiver may keep them. */
  frame(bytes: Uint8Array): void;
  text(bytes: Uint8Array): void;
  taken(sizeBytes: number): void;
}

/** The bytes do not have the format of a stream, so nothing after them can be read. */
export class StreamError extends Error {
  override readonly name = "StreamError";
}

const wordBytes = 4;
const freedBytes = 4096;
const textBit = 2 ** 30;
const creditBit = 2 ** 31;
/** A longer chunk gets its own buffer, which is freed when it was sent. */
export const maxPooledBytes = 16 * 1024;

/** The bytes that are sent for a frame or text. They are one chunk, because TLS would join several with a further copy. */
export function chunkOf(frame: Uint8Array, kind: "frame" | "text" = "frame"): Uint8Array {
  const sizeBytes = wordBytes + frame.length;
  const chunk = sizeBytes > maxPooledBytes ? Buffer.allocUnsafeSlow(sizeBytes) : Buffer.allocUnsafe(sizeBytes);
  putWord(chunk, frame.length + (kind === "text" ? textBit : 0));
  chunk.set(frame, wordBytes);
  return chunk;
}

export function creditChunk(sizeBytes: number): Uint8Array {
  const word = Buffer.allocUnsafe(wordBytes);
  putWord(word, creditBit + sizeBytes);
  return word;
}

/** The methods of `Buffer` check their arguments, which takes ten further calls each. */
function putWord(into: Uint8Array, word: number): void {
  into[0] = word;
  into[1] = word >>> 8;
  into[2] = word >>> 16;
  into[3] = word >>> 24;
}

function wordAt(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16);
  return low + (bytes[at + 3] ?? 0) * 2 ** 24;
}

/** The largest number of taken bytes that one word can report. */
export const mostCredit = creditBit - 1;

/**
 * Frees long bytes that fill their buffer, and are no longer needed. V8 counts such garbage as growth of its heap, and would collect the
 * whole heap after every few megabytes of large values.
 */
export function free({ buffer, length }: Uint8Array): void {
  if (length >= freedBytes && length === buffer.byteLength && buffer instanceof ArrayBuffer) buffer.transfer(0);
}

/** Reassembles frames and texts from the pieces that a connection delivers. */
export class StreamReader {
  readonly #receiver: StreamReceiver;
  readonly #frameBytes: number;
  /** The word that is being read, and how many of its bytes have arrived. */
  readonly #word = Buffer.alloc(wordBytes);
  #wordLength = 0;
  /** The parts of the frame that is being read. Memory is allocated only as its bytes arrive. */
  #parts: Uint8Array[] = [];
  #missing = 0;
  #isText = false;

  /** @param frameBytes the size of the largest frame; a larger one is refused before its bytes arrive */
  constructor(receiver: StreamReceiver, frameBytes: number) {
    this.#receiver = receiver;
    this.#frameBytes = frameBytes;
  }

  /** The rest of a frame or text of which only a part has arrived. */
  get missingBytes(): number {
    return this.#missing;
  }

  /** May free the chunk. @throws StreamError */
  read(chunk: Uint8Array): void {
    let at = 0;
    while (at < chunk.length) {
      if (this.#missing > 0) at = this.#readFrame(chunk, at);
      else at = this.#readWord(chunk, at);
    }
  }

  #readWord(chunk: Uint8Array, start: number): number {
    if (this.#wordLength === 0 && chunk.length - start >= wordBytes) {
      this.#takeWord(wordAt(chunk, start));
      return start + wordBytes;
    }
    const end = Math.min(chunk.length, start + wordBytes - this.#wordLength);
    this.#word.set(chunk.subarray(start, end), this.#wordLength);
    this.#wordLength += end - start;
    if (this.#wordLength < wordBytes) return end;
    this.#wordLength = 0;
    this.#takeWord(wordAt(this.#word, 0));
    return end;
  }

  #takeWord(word: number): void {
    if (word >= creditBit) this.#receiver.taken(word - creditBit);
    else this.#begin(word % textBit, word >= textBit);
  }

  #begin(sizeBytes: number, isText: boolean): void {
    if (sizeBytes > this.#frameBytes) {
      throw new StreamError(`a frame of ${sizeBytes} bytes: expected at most ${this.#frameBytes}`);
    }
    this.#missing = sizeBytes;
    this.#isText = isText;
    if (sizeBytes === 0) this.#end(new Uint8Array(0));
  }

  #end(bytes: Uint8Array): void {
    if (this.#isText) this.#receiver.text(bytes);
    else this.#receiver.frame(bytes);
  }

  #readFrame(chunk: Uint8Array, start: number): number {
    const end = Math.min(chunk.length, start + this.#missing);
    const part = chunk.subarray(start, end);
    this.#missing -= part.length;
    this.#parts.push(part);
    if (this.#missing > 0) return end;
    const [first = part] = this.#parts;
    const frame = this.#parts.length === 1 ? first : Buffer.concat(this.#parts);
    if (frame !== first) this.#parts.forEach(free);
    this.#parts = [];
    this.#end(frame);
    return end;
  }
}
