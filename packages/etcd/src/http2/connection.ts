/**
 * The server's end of an HTTP/2 connection (RFC 9113). Node's own implementation takes several times the processor time
 * for a gRPC call, mostly for its stream objects, and because it writes each answer in three pieces.
 */
import type { Socket } from "node:net";
import { nextTick } from "node:process";
import { clearTimeout, setTimeout } from "node:timers";
import { whenAborted } from "../close-signal.ts";
import { smallRequestBytes } from "../large-requests.ts";
import { BlockedStreams } from "./blocked-streams.ts";
import { ConnectionError, errorCodes, protocolError } from "./errors.ts";
import { checkControlFrame, checkSetting, checkWindow, headerBlockOf, withoutPadding } from "./frame-rules.ts";
import {
  flags,
  frameHeadBytes,
  frameTypes,
  mostFrameBytes,
  mostWindowBytes,
  numbers,
  settings,
  settingsOf,
  usualWindowBytes,
} from "./frames.ts";
import { HeaderReader, HeaderWriter, mostHeaderBytes, type Header } from "./headers.ts";
import { Output } from "./output.ts";
import { areValidTrailers, checkRequest } from "./request-rules.ts";
import { RequestWindows, streamWindowBytes } from "./request-windows.ts";
import { Http2Stream, type StreamConnection } from "./stream.ts";
import { scheduler } from "../scheduler.ts";
import { largeTransferBytes, paceReads } from "../transfers.ts";
import { uint32At } from "../uint32.ts";
import { unpooled } from "../unpooled.ts";

/** The first bytes of a client. */
const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

/** How many bytes a client may send on all streams together before they have arrived. */
const windowBytes = 16 * 1024 * 1024;
/**
 * How many streams a client may have open. A stream that the client has reset counts until its call has ended, because
 * a client could otherwise start any number of calls.
 */
const maxStreams = 32_768;
/** A shorter part of a request is copied, so that it does not keep everything in memory that was received with it. */
const copiedBytes = 4096;
/** What a stream takes beside its request, and more for each byte of its headers, because one byte can name a header. */
const streamBytes = 1024;
const headerFactor = 8;
/**
 * How many bytes are stored for the streams of one connection. Above this limit, new streams are refused, and a stream
 * that sends more is reset if it takes more than an equal share.
 */
const mostHeldBytes = 128 * 1024 * 1024;
/**
 * How many bytes of answers may wait for a client before its new streams are refused. The largest answer does not count,
 * so that one answer of any size fails no other call.
 */
const maxUnsentBytes = 512 * 1024 * 1024;
/**
 * How long the answer to a ping may wait, in milliseconds. Go's client sends a ping whenever it receives data and no
 * other ping is under way, to adjust the size of its window. This is useful only while an answer waits for space in the
 * window. If pings were answered immediately, they would be half of all messages.
 */
const pongMs = 500;
/** The content of these pings. Others check whether the server is alive, and are answered at once. */
const pingOfGo = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);
/** The content of the pings that `RequestWindows` sends. */
const pingOfWindows = Buffer.alloc(8, 1);
/**
 * How many bytes are given to the socket at once. Parts of large answers wait until it has sent them, so that small
 * answers of other streams come between them.
 */
const mostOutputBytes = 256 * 1024;
/** How many frames other than answers may wait for a client that does not read, beside one for each open stream. */
const mostUnread = 1000;
/** How long a connection that ends waits for the calls that are on their way, in milliseconds. */
const maxRoundTripMs = 500;

const ownSettings = settingsOf([
  [settings.streams, maxStreams],
  [settings.windowBytes, smallRequestBytes],
  [settings.headerBytes, mostHeaderBytes],
]);

export class Http2Connection implements StreamConnection {
  readonly socket: Socket;
  /** Encodes the headers of answers. */
  readonly headers = new HeaderWriter();
  sendWindow = usualWindowBytes;
  heldBytes = 0;
  unsentBytes = 0;
  cancelledCalls = 0;
  readonly #open: (stream: Http2Stream) => void;
  readonly #streams = new Map<number, Http2Stream>();
  readonly #blocked = new BlockedStreams(this);
  readonly #windows = new RequestWindows(() => this.write(frameTypes.ping, 0, 0, pingOfWindows));
  readonly #reader = new HeaderReader();
  /** The last valid headers without a length. The reader returns the same list for a repeated request. */
  #checked: readonly Header[] | undefined;
  #received: Buffer | undefined;
  #hasBegun = false;
  #hasSettings = false;
  /** The number of the newest stream. */
  #last = 0;
  /** The highest stream that this end has reset. Up to it, frames for closed streams may have been sent before the reset arrived. */
  #lastReset = 0;
  #untoldBytes = 0;
  #streamWindow = usualWindowBytes;
  /** Headers that arrive in several frames. */
  #partial:
    | { readonly stream: number; readonly flag: number; readonly parts: Uint8Array[]; sizeBytes: number }
    | undefined;
  readonly #output = new Output();
  /** The functions to call when the output has been sent. */
  #whenSent: (() => void)[] = [];
  /** Whether the socket has more to send than it wants. */
  #isSending = false;
  /** The number of frames that were written although the client does not read. */
  #unread = 0;
  /** Whether the client has shown no sign of life since the last ping. */
  #isPinged = false;
  #pingAnswered: (() => void) | undefined;
  #isLeaving = false;
  /** The contents of pings that wait for their answers, and the timer after which these are sent. */
  #pongs: Buffer[] = [];
  #ponging: NodeJS.Timeout | undefined;

  constructor(socket: Socket, open: (stream: Http2Stream) => void) {
    this.socket = socket;
    this.#open = open;
    this.write(frameTypes.settings, 0, 0, ownSettings);
    this.write(frameTypes.window, 0, 0, numbers(windowBytes - usualWindowBytes));
    socket.on("data", (chunk: Buffer) => {
      this.#read(chunk);
      if (chunk.length >= largeTransferBytes) paceReads(socket);
    });
    socket.on("drain", () => {
      this.#isSending = false;
      // The ping may wait behind answers, but the client reads.
      this.#isPinged = false;
      this.#unread = 0;
      this.#blocked.proceed();
    });
    socket.on("close", () => {
      clearTimeout(this.#ponging);
      for (const stream of [...this.#streams.values()]) stream.close();
    });
  }

  get isFull(): boolean {
    return this.#isSending || this.#output.sizeBytes >= mostOutputBytes;
  }

  get room(): number {
    return this.isFull ? 0 : this.sendWindow;
  }

  write(type: number, flag: number, stream: number, content: Uint8Array): void {
    // Such frames answer the client's own frames. A client that sends frames without reading could fill the memory.
    if (this.#isSending && ++this.#unread > mostUnread + this.#streams.size) this.socket.destroy();
    if (this.#output.sizeBytes === 0) nextTick(this.#flushSoon);
    this.#output.add(type, flag, stream, content);
  }

  whenSent(sent: () => void): void {
    this.#whenSent.push(sent);
  }

  block(stream: Http2Stream, needs: "socket" | "window"): void {
    this.#blocked.add(stream, needs);
    this.releaseShare(stream);
    if (this.#pongs.length > 0) this.#pong();
  }

  releaseShare(stream: Http2Stream): void {
    // An incomplete request keeps its place, because it may still need its full window.
    if (stream.hasRequest) this.#windows.release(stream);
  }

  forget(stream: Http2Stream): void {
    this.#streams.delete(stream.id);
    if (this.#blocked.all.has(stream)) this.#blocked.delete(stream);
    this.#windows.release(stream);
  }

  reset(id: number, code: number): void {
    this.#lastReset = Math.max(this.#lastReset, id);
    this.write(frameTypes.reset, 0, id, numbers(code));
    this.#streams.get(id)?.close();
  }

  /** Asks whether the client still exists. Returns false if it has sent nothing since the last question. */
  ping(): boolean {
    if (this.#isPinged) return false;
    this.#isPinged = true;
    this.write(frameTypes.ping, 0, 0, Buffer.alloc(8));
    return true;
  }

  /** Closes the connection after all calls with an end were answered. The client uses another one for new requests. */
  async leave(): Promise<void> {
    // A second frame must not name a later stream than the first.
    if (!this.#isLeaving) this.write(frameTypes.goAway, 0, 0, numbers(this.#last, errorCodes.none));
    this.#isLeaving = true;
    const awaited = [...this.#streams.values()].filter(({ isAwaited }) => isAwaited);
    await Promise.all(awaited.map(({ signal }) => whenAborted(signal)));
    this.#end();
  }

  /**
   * Tells the client to use another connection for new calls. Those that are already on their way are still served (RFC 9113, section
   * 6.8), because gRPC repeats a refused call only once, and its next connection may be ending too.
   *
   * Resolves when they have arrived, which the answer to a ping shows.
   */
  async announceEnd(): Promise<void> {
    if (this.#isLeaving) return;
    this.write(frameTypes.goAway, 0, 0, numbers(2 ** 31 - 1, errorCodes.none));
    this.write(frameTypes.ping, 0, 0, Buffer.alloc(8));
    await new Promise<void>((resolve) => {
      this.#pingAnswered = resolve;
      setTimeout(resolve, maxRoundTripMs).unref();
    });
  }

  readonly #flushSoon = (): void => {
    if (this.#output.sizeBytes < largeTransferBytes || scheduler.admits("sending")) this.#flush();
    else void scheduler.wait("sending").then(this.#flush);
  };

  readonly #flush = (): void => {
    const { socket, isFull: wasFull } = this;
    if (this.#output.sizeBytes === 0) return;
    const parts = this.#output.take();
    if (!socket.writable) return;
    if (parts.length > 1) socket.cork();
    for (const part of parts) socket.write(part);
    if (parts.length > 1) socket.uncork();
    if (this.#whenSent.length > 0) this.#tellSent();
    if (socket.writableNeedDrain) this.#isSending = true;
    else if (wasFull) this.#blocked.proceed();
  };

  /** Writes complete in their order, so an empty one tells when the earlier ones have. */
  #tellSent(): void {
    const waiting = this.#whenSent;
    this.#whenSent = [];
    this.socket.write(Buffer.alloc(0), (failure) => void (failure ?? waiting.forEach((sent) => sent())));
  }

  /** Only this direction is closed. Otherwise the client's next frame would reset the connection, and drop what it has not read. */
  #end(): void {
    this.#flush();
    this.socket.removeAllListeners("data").resume().end();
    for (const stream of [...this.#streams.values()]) stream.close();
  }

  #read(chunk: Buffer): void {
    const bytes = this.#received === undefined ? chunk : Buffer.concat([this.#received, chunk]);
    this.#received = undefined;
    this.#isPinged = false;
    try {
      const rest = this.#readFrames(bytes);
      if (rest < bytes.length) this.#received = bytes.subarray(rest);
      if (this.#blocked.all.size > 0) this.#blocked.proceed();
    } catch (failure) {
      if (!(failure instanceof ConnectionError)) throw failure;
      const content = Buffer.concat([numbers(this.#last, failure.code), Buffer.from(failure.message)]);
      this.write(frameTypes.goAway, 0, 0, content);
      this.#end();
    }
  }

  /** Returns the offset of the first incomplete frame. */
  #readFrames(bytes: Buffer): number {
    let at = 0;
    if (!this.#hasBegun) {
      if (bytes.length < preface.length) return 0;
      if (!bytes.subarray(0, preface.length).equals(preface)) throw protocolError("this is not HTTP/2");
      this.#hasBegun = true;
      at = preface.length;
    }
    while (bytes.length - at >= frameHeadBytes) {
      const lengthAndType = uint32At(bytes, at);
      const length = lengthAndType >>> 8;
      if (length > mostFrameBytes) throw new ConnectionError(errorCodes.frameSize, `a frame has ${length} bytes`);
      const start = at + frameHeadBytes;
      if (start + length > bytes.length) break;
      const stream = uint32At(bytes, at + 5) & mostWindowBytes;
      this.#take(lengthAndType & 255, bytes[at + 4] ?? 0, stream, bytes.subarray(start, start + length));
      at = start + length;
    }
    return at;
  }

  #take(type: number, flag: number, stream: number, content: Buffer): void {
    if (this.#partial !== undefined && (type !== frameTypes.continuation || stream !== this.#partial.stream)) {
      throw protocolError("the headers are incomplete");
    }
    if (!this.#hasSettings && type !== frameTypes.settings) throw protocolError("the first frame must be SETTINGS");
    if (type === frameTypes.data) return this.#takeData(flag, stream, content);
    if (type === frameTypes.headers) return this.#takeHeaders(flag, stream, headerBlockOf(flag, stream, content));
    checkControlFrame(type, flag, stream, content);
    switch (type) {
      case frameTypes.continuation:
        return this.#continueHeaders(flag, content);
      case frameTypes.reset:
        return this.#stream(stream)?.close();
      case frameTypes.settings:
        return this.#takeSettings(flag, content);
      case frameTypes.ping:
        if ((flag & flags.acknowledged) === 0) this.#takePing(content);
        else if (content.equals(pingOfWindows)) this.#windows.pingAnswered(this.#last);
        else this.#pingAnswered?.();
        return;
      case frameTypes.window:
        return this.#takeWindow(stream, uint32At(content, 0) & mostWindowBytes);
      default:
        // Other frames are ignored. They concern priorities or announce that the client will close the connection.
        return;
    }
  }

  /** Undefined if the stream is closed. */
  #stream(id: number): Http2Stream | undefined {
    if (id > this.#last || (id & 1) === 0) throw protocolError(`stream ${id} has not been opened`);
    return this.#streams.get(id);
  }

  #takePing(content: Buffer): void {
    this.#pongs.push(Buffer.from(content));
    if (this.#blocked.all.size > 0 || this.#pongs.length > 1 || !content.equals(pingOfGo)) this.#pong();
    else this.#ponging ??= setTimeout(() => this.#pong(), pongMs).unref();
  }

  #pong(): void {
    clearTimeout(this.#ponging);
    this.#ponging = undefined;
    for (const pong of this.#pongs.splice(0)) this.write(frameTypes.ping, flags.acknowledged, 0, pong);
  }

  #takeHeaders(flag: number, id: number, block: Buffer): void {
    if ((flag & flags.endHeaders) === 0) {
      this.#partial = { stream: id, flag, parts: [block], sizeBytes: block.length };
      return;
    }
    const headers = this.#reader.read(block);
    const isEnd = (flag & flags.endStream) !== 0;
    if (id <= this.#last) return this.#takeTrailers(id, headers, isEnd);
    this.#last = id;
    const declaredBytes = headers === this.#checked ? undefined : checkRequest(headers);
    if (declaredBytes === "malformed") return this.reset(id, errorCodes.protocol);
    if (declaredBytes === undefined) this.#checked = headers;
    const isCrowded = this.#streams.size + this.cancelledCalls >= maxStreams || this.heldBytes > mostHeldBytes;
    // The code tells the client that nothing has happened, so that it repeats the call.
    if (isCrowded || this.#isBacklogged() || this.#isLeaving) return this.reset(id, errorCodes.refusedStream);
    // Only the full window is enforced, because a client may send before it has read the settings.
    const windows = { receive: streamWindowBytes, send: this.#streamWindow };
    const stream = new Http2Stream(this, id, headers, windows, streamBytes + headerFactor * block.length);
    stream.missingBytes = declaredBytes;
    this.#streams.set(id, stream);
    this.#open(stream);
    if (isEnd) stream.requested();
  }

  /** Headers after the request, which gRPC does not use. */
  #takeTrailers(id: number, headers: readonly Header[], isEnd: boolean): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) {
      if (id <= this.#lastReset) return;
      // An earlier stream may also have been skipped (section 5.1.1).
      const code = id === this.#last ? errorCodes.streamClosed : errorCodes.protocol;
      throw new ConnectionError(code, `stream ${id} is closed`);
    }
    if (stream.hasRequest) this.reset(id, errorCodes.streamClosed);
    else if (isEnd && areValidTrailers(headers)) stream.requested();
    else this.reset(id, errorCodes.protocol);
  }

  #isBacklogged(): boolean {
    if (this.unsentBytes <= maxUnsentBytes) return false;
    let largest = 0;
    for (const { unsentBytes } of this.#blocked.all) largest = Math.max(largest, unsentBytes);
    return this.unsentBytes - largest > maxUnsentBytes;
  }

  #continueHeaders(flag: number, content: Buffer): void {
    const partial = this.#partial;
    if (partial === undefined) throw protocolError("a continuation frame without headers");
    partial.parts.push(new Uint8Array(content));
    // Parts without content count, too, because otherwise a client could send any number of them.
    partial.sizeBytes += content.length + frameHeadBytes;
    if (partial.sizeBytes > mostHeaderBytes) throw new ConnectionError(errorCodes.enhanceYourCalm, "too many headers");
    if ((flag & flags.endHeaders) === 0) return;
    this.#partial = undefined;
    this.#takeHeaders(partial.flag | flags.endHeaders, partial.stream, Buffer.concat(partial.parts));
  }

  #takeData(flag: number, id: number, content: Buffer): void {
    const stream = this.#stream(id);
    const part = withoutPadding(flag, content);
    const { length } = content;
    this.#untoldBytes += length;
    if (this.#untoldBytes > windowBytes)
      throw new ConnectionError(errorCodes.flowControl, "the client sent more than its window allows");
    // Each stream has its own window. The window of the connection is increased as data arrives.
    if (this.#untoldBytes >= windowBytes / 2) {
      this.write(frameTypes.window, 0, 0, numbers(this.#untoldBytes));
      this.#untoldBytes = 0;
    }
    if (stream === undefined && id <= this.#lastReset) return;
    if (stream === undefined || stream.hasRequest) return this.reset(id, errorCodes.streamClosed);
    if (length > stream.receiveWindow)
      throw new ConnectionError(errorCodes.flowControl, "the client sent more than its window allows");
    // Most requests have only one part.
    const isCopied = part.length > 0 && part.length < copiedBytes && stream.receiveWindow < streamWindowBytes;
    stream.data(isCopied ? unpooled(part) : part, length);
    if (stream.isClosed) return;
    if (this.heldBytes > mostHeldBytes && stream.heldBytes > mostHeldBytes / this.#streams.size) {
      return this.reset(id, errorCodes.enhanceYourCalm);
    }
    if ((flag & flags.endStream) !== 0) stream.requested();
    else this.#windows.received(stream);
  }

  #takeSettings(flag: number, content: Buffer): void {
    if ((flag & flags.acknowledged) !== 0) return;
    this.#hasSettings = true;
    const before = this.#streamWindow;
    for (let at = 0; at < content.length; at += 6) {
      const setting = content.readUInt16BE(at);
      const value = content.readUInt32BE(at + 2);
      checkSetting(setting, value);
      if (setting === settings.tableBytes) this.headers.resize(value);
      if (setting === settings.windowBytes) this.#streamWindow = value;
    }
    this.write(frameTypes.settings, flags.acknowledged, 0, Buffer.alloc(0));
    if (this.#streamWindow === before) return;
    for (const stream of this.#streams.values()) {
      stream.sendWindow += this.#streamWindow - before;
      checkWindow(stream.sendWindow);
      this.#blocked.windowChanged(stream);
    }
  }

  #takeWindow(id: number, added: number): void {
    if (id === 0) {
      if (added === 0) throw protocolError("a window grows by 0 bytes");
      this.sendWindow += added;
      checkWindow(this.sendWindow);
      return;
    }
    const stream = this.#stream(id);
    if (stream === undefined) return;
    stream.sendWindow += added;
    if (added === 0) this.reset(id, errorCodes.protocol);
    else if (stream.sendWindow > mostWindowBytes) this.reset(id, errorCodes.flowControl);
    // If this stream sent at once, it would take the connection's window from all streams that have waited longer.
    else this.#blocked.windowChanged(stream);
  }
}
