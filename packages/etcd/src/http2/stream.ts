/**
 * One request of an HTTP/2 connection, and its answer.
 */
import type { Socket } from "node:net";
import { CloseSignal } from "../close-signal.ts";
import { errorCodes } from "./errors.ts";
import { flags, frameTypes, mostFrameBytes, numbers } from "./frames.ts";
import type { Header, HeaderWriter } from "./headers.ts";

/** The parts of a connection that a stream uses. */
export interface StreamConnection {
  readonly socket: Socket;
  readonly headers: HeaderWriter;
  /** How many bytes the client accepts now on all streams together. */
  sendWindow: number;
  /** How many bytes are stored for the connection's streams and their requests. */
  heldBytes: number;
  /** How many bytes of answers wait for the client. */
  unsentBytes: number;
  /** How many calls still run although their streams are closed. */
  cancelledCalls: number;
  /** Whether the client reads more slowly than this end writes. Streams must wait then. */
  readonly isFull: boolean;
  /** How many bytes streams may write now. */
  readonly room: number;
  /** Sends a frame, together with all others of this turn. Its content must not change until it is sent. */
  write(type: number, flag: number, stream: number, content: Uint8Array): void;
  /** Calls back when the system has all frames that were written so far; never if the connection fails. */
  whenSent(sent: () => void): void;
  /** Records that a stream waits for the socket, or also for space in the client's windows. */
  block(stream: Http2Stream, needs: "socket" | "window"): void;
  /** Stops counting a complete request among the large ones that are under way. Its bytes still count in `heldBytes`. */
  releaseShare(stream: Http2Stream): void;
  forget(stream: Http2Stream): void;
  /** Closes a stream, and tells the client why. */
  reset(id: number, code: number): void;
}

/** Receives a request. */
export interface RequestReader {
  /** How many more bytes it expects, if it collects one message. */
  readonly missingBytes?: number;
  /**
   * A part of the request has arrived. The client may send as many bytes again after the reader has called `taken` of
   * the stream.
   */
  data(part: Buffer): void;
  /** The request is complete. */
  end(): void;
  /** The answer was sent, or the client has cancelled the request or disconnected. */
  closed(): void;
}

/** The memory for the objects of each part of a request that waits, in addition to its bytes. */
const partBytes = 300;

const noReader: RequestReader = { data: () => undefined, end: () => undefined, closed: () => undefined };

export class Http2Stream {
  readonly id: number;
  readonly connection: StreamConnection;
  readonly headers: readonly Header[];
  reader = noReader;
  /** How many bytes the client may send, and how many it accepts. */
  receiveWindow: number;
  sendWindow: number;
  isClosed = false;
  /** Whether the call is known to end by itself, unlike a watch. */
  isFinite = false;
  /** Whether the answer has begun. */
  hasBegun = false;
  /** How many bytes are stored for the stream and the unread parts of its request. */
  heldBytes = 0;
  unsentBytes = 0;
  #untoldBytes = 0;
  /** Whether the request is complete. */
  hasRequest = false;
  /** How many more bytes the request must have, if it has declared its length. */
  missingBytes: number | undefined;
  #keptBytes = 0;
  #isCalling = false;
  /** Headers and parts of the answer that wait for space in the client's window, and the callbacks of `whenDone`. */
  readonly #waiting: (readonly Header[] | Uint8Array | (() => void))[] = [];
  /** Whether the answer is complete after the waiting parts. */
  #isWhole = false;
  #room: PromiseWithResolvers<void> | undefined;
  #closing: CloseSignal | undefined;

  /** @param sizeBytes what the stream takes itself */
  constructor(
    connection: StreamConnection,
    id: number,
    headers: readonly Header[],
    windows: { readonly receive: number; readonly send: number },
    sizeBytes: number,
  ) {
    this.connection = connection;
    this.id = id;
    this.headers = headers;
    this.receiveWindow = windows.receive;
    this.sendWindow = windows.send;
    this.#hold(sizeBytes);
  }

  header(name: string): string | undefined {
    for (const header of this.headers) if (header.name === name) return header.value;
    return undefined;
  }

  /** Whether the client waits for the end of the answer: not for a stream of changes, which has no end. */
  get isAwaited(): boolean {
    return this.isFinite || (this.hasRequest && (!this.hasBegun || this.#isWhole));
  }

  /** Aborts when the stream closes. */
  get signal(): CloseSignal {
    if (this.#closing === undefined) {
      this.#closing = new CloseSignal();
      if (this.isClosed) this.#closing.abort();
    }
    return this.#closing;
  }

  /** A part of the request was read. */
  taken(sizeBytes: number): void {
    if (this.isClosed) return;
    this.#hold(-partBytes);
    this.#free(sizeBytes);
  }

  /** Sets how many bytes the reader stores of the parts that it has taken. They count for the connection's limit. */
  keep(sizeBytes: number): void {
    if (this.isClosed) return;
    this.#hold(sizeBytes - this.#keptBytes);
    this.#keptBytes = sizeBytes;
  }

  /** Until `endCall`, the stream counts for the limits of its connection, even if it is closed. */
  beginCall(): void {
    this.#isCalling = !this.isClosed;
  }

  endCall(): void {
    if (this.#isCalling && this.isClosed) {
      this.connection.cancelledCalls -= 1;
      this.#hold(-this.heldBytes);
    }
    this.#isCalling = false;
  }

  /** The client may send as many bytes again. */
  #free(sizeBytes: number): void {
    this.#hold(-sizeBytes);
    this.#untoldBytes += sizeBytes;
    if (this.hasRequest || this.#untoldBytes < this.receiveWindow / 2) return;
    this.connection.write(frameTypes.window, 0, this.id, numbers(this.#untoldBytes));
    this.receiveWindow += this.#untoldBytes;
    this.#untoldBytes = 0;
  }

  /** Sends the whole answer in one piece. Returns false, and sends nothing, if the client does not accept that much now. */
  answerAtOnce(headers: readonly Header[], body: Buffer, trailers: readonly Header[]): boolean {
    const { connection, id } = this;
    if (this.isClosed) return true;
    if (body.length > Math.min(mostFrameBytes, this.sendWindow, connection.room)) return false;
    connection.write(frameTypes.headers, flags.endHeaders, id, connection.headers.write(headers));
    this.#writeData(0, body);
    connection.write(frameTypes.headers, flags.endHeaders | flags.endStream, id, connection.headers.write(trailers));
    this.#finish();
    return true;
  }

  begin(headers: readonly Header[]): void {
    if (this.isClosed || this.hasBegun || this.#isWhole) return;
    this.hasBegun = true;
    this.#waiting.push(headers);
    this.proceed();
  }

  /** Sends a part of the answer. Returns whether the next part can be sent immediately. */
  write(part: Uint8Array): boolean {
    if (this.isClosed) return true;
    // An error has ended the answer, and waits for the client.
    if (this.#isWhole) return false;
    const { connection } = this;
    const fits = part.length > 0 && part.length <= Math.min(mostFrameBytes, this.sendWindow, connection.room);
    if (fits && this.#waiting.length === 0) {
      this.#writeData(0, part);
      return true;
    }
    this.#waiting.push(part);
    this.#queue(part.length);
    this.proceed();
    return this.#waiting.length === 0;
  }

  /**
   * Calls back when the parts that were just written are sent or dropped. It may never do so for those that were next in line when the stream
   * closed, or that the socket had when it failed.
   */
  whenDone(done: () => void): void {
    if (this.isClosed || this.#isWhole) done();
    else if (this.#waiting.length === 0) this.connection.whenSent(done);
    else this.#waiting.push(done);
  }

  /** Resolves when all parts were sent, or the stream was closed. */
  room(): Promise<void> {
    if (this.#waiting.length === 0) return Promise.resolve();
    this.#room ??= Promise.withResolvers();
    return this.#room.promise;
  }

  /** Ends the answer. For gRPC, further headers follow. */
  end(trailers?: readonly Header[]): void {
    if (this.isClosed || this.#isWhole) return;
    this.#isWhole = true;
    this.#waiting.push(trailers ?? new Uint8Array(0));
    this.proceed();
  }

  /** Sends as much as the client accepts, but at most this many bytes of data. */
  proceed(maxBytes = Infinity): void {
    const { connection } = this;
    if (this.isClosed) return;
    let leftBytes = maxBytes;
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (typeof next === "function") {
        connection.whenSent(next);
        this.#waiting.shift();
        continue;
      }
      const isLast = this.#isWhole && this.#waiting.length === 1 ? flags.endStream : 0;
      if (!(next instanceof Uint8Array)) {
        if (connection.isFull) return connection.block(this, "socket");
        const block = connection.headers.write(next);
        connection.write(frameTypes.headers, flags.endHeaders | isLast, this.id, block);
        this.#waiting.shift();
        continue;
      }
      // The window is below 0 after the client has made it smaller.
      const sent = Math.min(next.length, leftBytes, mostFrameBytes, Math.max(0, this.sendWindow), connection.room);
      if (sent === 0 && next.length > 0) return connection.block(this, "window");
      if (sent === 0 && connection.isFull) return connection.block(this, "socket");
      leftBytes -= sent;
      const isRest = sent === next.length;
      this.#writeData(isRest ? isLast : 0, isRest ? next : next.subarray(0, sent));
      this.#queue(-sent);
      if (isRest) this.#waiting.shift();
      else this.#waiting[0] = next.subarray(sent);
    }
    if (this.#isWhole) this.#finish();
    else this.#tellRoom();
  }

  #writeData(flag: number, content: Uint8Array): void {
    this.connection.write(frameTypes.data, flag, this.id, content);
    this.connection.sendWindow -= content.length;
    this.sendWindow -= content.length;
  }

  /** A part of the request has arrived. `paddedBytes` includes its padding. */
  data(part: Buffer, paddedBytes: number): void {
    if (this.missingBytes !== undefined) {
      this.missingBytes -= part.length;
      if (this.missingBytes < 0) return this.connection.reset(this.id, errorCodes.protocol);
    }
    this.receiveWindow -= paddedBytes;
    this.#hold(paddedBytes);
    if (part.length > 0) {
      this.#hold(partBytes);
      this.reader.data(part);
    }
    if (part.length < paddedBytes && !this.isClosed) this.#free(paddedBytes - part.length);
  }

  /** The request is complete. */
  requested(): void {
    if (this.isClosed) return;
    if ((this.missingBytes ?? 0) > 0) return this.connection.reset(this.id, errorCodes.protocol);
    this.hasRequest = true;
    this.reader.end();
  }

  /** Closes the stream. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.connection.forget(this);
    if (this.#isCalling) this.connection.cancelledCalls += 1;
    else this.#hold(-this.heldBytes);
    // Adding -0 would make V8 store the counts as floats.
    if (this.unsentBytes > 0) this.#queue(-this.unsentBytes);
    if (this.#waiting.length > 0) this.#dropWaiting();
    this.#tellRoom();
    this.#closing?.abort();
    const { reader } = this;
    // The map of streams may keep this one until the next full garbage collection.
    this.reader = noReader;
    reader.closed();
  }

  #dropWaiting(): void {
    const callbacks = this.#waiting.splice(0).filter((each) => typeof each === "function");
    // The socket may still be writing the parts before the first callback, so these are left to the garbage collector.
    for (const done of callbacks.slice(1)) done();
  }

  /** If the client still sends its request after it has received the answer, it is asked to stop (section 8.1). */
  #finish(): void {
    if (this.hasRequest) this.close();
    else this.connection.reset(this.id, errorCodes.none);
  }

  #hold(sizeBytes: number): void {
    this.heldBytes += sizeBytes;
    this.connection.heldBytes += sizeBytes;
  }

  #queue(sizeBytes: number): void {
    this.unsentBytes += sizeBytes;
    this.connection.unsentBytes += sizeBytes;
  }

  #tellRoom(): void {
    this.#room?.resolve();
    this.#room = undefined;
  }
}
