/**
 * Serves gRPC over a stream of HTTP/2: each message has its length in front, and a status follows at the end. See
 * https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
 */
import type { Signal } from "@synod/calls/internal";
import { clearTimeout, setTimeout } from "node:timers";
import { gunzipSync } from "node:zlib";
import { codes, GrpcError, unexpected } from "../errors.ts";
import type { Header } from "../http2/headers.ts";
import type { Http2Stream, RequestReader } from "../http2/stream.ts";
import { free, isWorthFreeing } from "../protobuf/answer-parts.ts";
import { uint32At } from "../uint32.ts";
import {
  maxTimerMs,
  type Call,
  type Method,
  type Outcome,
  type SendFrame,
  type StreamMethod,
  type UnaryMethod,
} from "./method.ts";
import { peerOf, type Peer } from "./peer.ts";
import { Received } from "./received.ts";
import type { Requests, Take } from "./requests.ts";

/** The largest request: 1.5 MiB, which is etcd's limit for its content, and the other fields. */
export const mostMessageBytes = 2 * 1024 * 1024;

const headLength = 5;
/** The text of an error may quote the request. It is cut off here, so that it fits into one frame when it is encoded. */
const maxErrorBytes = 4096;
const responseHeaders: readonly Header[] = [
  { name: ":status", value: "200" },
  { name: "content-type", value: "application/grpc" },
];
const succeeded: readonly Header[] = [{ name: "grpc-status", value: "0" }];

/** Answers a call. */
export function serveGrpc(methods: ReadonlyMap<string, Method>, stream: Http2Stream): void {
  const path = stream.header(":path") ?? "";
  const method = methods.get(path);
  const encoding = stream.header("grpc-encoding") ?? "identity";
  if (method === undefined) {
    const [, service = "", name = ""] = path.split("/");
    const isKnown = [...methods.keys()].some((known) => known.startsWith(`/${service}/`));
    const what = isKnown ? `unknown method ${name} for service ${service}` : `unknown service ${service}`;
    return refuse(stream, new GrpcError(codes.unimplemented, what));
  }
  if (encoding !== "identity" && encoding !== "gzip") {
    const why = `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`;
    return refuse(stream, new GrpcError(codes.unimplemented, why));
  }
  stream.isFinite = method.kind === "unary" || method.isFinite === true;
  if (method.kind === "unary") stream.reader = new UnaryRequest(method, stream);
  else void answerMany(method, stream);
}

export class StreamCall implements Call {
  readonly #stream: Http2Stream;

  constructor(stream: Http2Stream) {
    this.#stream = stream;
  }

  header(name: string): string | undefined {
    return this.#stream.header(name);
  }

  get timeoutMs(): number | undefined {
    return millisecondsOf(this.header("grpc-timeout"));
  }

  get signal(): Signal {
    return this.#stream.signal;
  }

  get peer(): Peer {
    return peerOf(this.#stream.connection.socket);
  }

  releaseShare(): void {
    this.#stream.connection.releaseShare(this.#stream);
  }
}

const units: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

function millisecondsOf(timeout: string | undefined): number | undefined {
  if (timeout === undefined) return undefined;
  const [, number, unit = ""] = /^(\d{1,8})([HMSmun])$/.exec(timeout) ?? [];
  return number === undefined ? undefined : Math.ceil(Number(number) * (units[unit] ?? 1));
}

/** Collects the parts of the only message of a request, and answers it. */
class UnaryRequest implements RequestReader, Outcome {
  readonly #method: UnaryMethod;
  readonly #stream: Http2Stream;
  readonly #parts: Buffer[] = [];
  #length = 0;
  #isRefused = false;
  #stopWatching: (() => void) | undefined;

  constructor(method: UnaryMethod, stream: Http2Stream) {
    this.#method = method;
    this.#stream = stream;
  }

  get missingBytes(): number {
    return Math.max(0, headLength + this.#declaredLength - this.#length);
  }

  get #declaredLength(): number {
    return lengthIn(Buffer.concat(this.#parts.slice(0, headLength), headLength));
  }

  data(part: Buffer): void {
    if (this.#isRefused) return;
    this.#length += part.length;
    this.#parts.push(part);
    if (this.#length > mostMessageBytes + headLength) this.#refuseEarly(tooLarge(this.#declaredLength));
    else if (this.#parts.length === 2) this.#checkEarly();
  }

  /** A request in several parts may have to wait for its turn, which is useless if it will be refused. */
  #checkEarly(): void {
    if (this.#declaredLength > mostMessageBytes) return this.#refuseEarly(tooLarge(this.#declaredLength));
    if (this.missingBytes === 0) return;
    this.#stopWatching = this.#method.whileArriving?.(new StreamCall(this.#stream), (failure) =>
      this.#refuseEarly(failure),
    );
  }

  #refuseEarly(failure: unknown): void {
    // A complete request has begun its call, which may take effect.
    if (this.#stream.hasRequest) return;
    this.#isRefused = true;
    refuse(this.#stream, failure);
  }

  end(): void {
    this.#stopWatching?.();
    if (this.#isRefused) return;
    const stream = this.#stream;
    const first = this.#parts[0];
    const message = first?.length === this.#length ? first : Buffer.concat(this.#parts.splice(0), this.#length);
    if (message.length < headLength || lengthIn(message) !== message.length - headLength) {
      return refuse(stream, new GrpcError(codes.internal, "the call has no whole request"));
    }
    let request: Buffer;
    try {
      request = contentOf(message, stream);
    } catch (failure) {
      return refuse(stream, failure);
    }
    // An inflated request takes more memory than what has arrived.
    if (request.length > message.length) stream.keep(request.length);
    stream.beginCall();
    this.#method.callBinary(request, new StreamCall(stream), this);
  }

  answered(answer: Buffer | readonly Buffer[]): void {
    const stream = this.#stream;
    stream.endCall();
    if (Buffer.isBuffer(answer) && stream.answerAtOnce(responseHeaders, answer, succeeded)) return;
    stream.begin(responseHeaders);
    for (const part of [answer].flat()) {
      stream.write(part);
      freeWhenDone(stream, part);
    }
    stream.end(succeeded);
  }

  failed(failure: unknown): void {
    this.#stream.endCall();
    refuse(this.#stream, failure);
  }

  closed(): void {
    this.#stopWatching?.();
  }
}

function freeWhenDone(stream: Http2Stream, part: Buffer): void {
  if (isWorthFreeing(part)) stream.whenDone(() => free([part]));
}

async function answerMany(method: StreamMethod, stream: Http2Stream): Promise<void> {
  const requests = new StreamRequests(stream);
  stream.reader = requests;
  const send: SendFrame = (answer, owned) => {
    stream.begin(responseHeaders);
    const hasRoom = Buffer.isBuffer(answer) ? stream.write(answer) : answer.map((part) => stream.write(part)).at(-1);
    if (owned !== undefined) freeWhenDone(stream, owned);
    return hasRoom === true ? undefined : stream.room();
  };
  const call = new StreamCall(stream);
  const { timeoutMs = Infinity } = call;
  // A client that is frozen or cut off does not cancel its call at its deadline.
  const timer = timeoutMs > maxTimerMs ? undefined : setTimeout(refuse, timeoutMs, stream, expired);
  stream.beginCall();
  try {
    await method.callBinary(requests.each, send, call);
    stream.begin(responseHeaders);
    stream.end(succeeded);
  } catch (failure) {
    refuse(stream, failure);
  }
  clearTimeout(timer);
  stream.endCall();
}

/** Passes on the messages of a stream as they arrive. The client may send more as they are taken. */
class StreamRequests implements RequestReader {
  readonly #stream: Http2Stream;
  readonly #received = new Received();
  /** The sizes of the parts that have arrived while no message could be taken. */
  #untaken: number[] = [];
  #taker: Taker | undefined;
  #isPaused = true;

  constructor(stream: Http2Stream) {
    this.#stream = stream;
  }

  readonly each: Requests<Buffer> = (take) =>
    new Promise((resolve, reject) => {
      this.#taker = { take, resolve, reject };
      this.#resume();
    });

  data(part: Buffer): void {
    this.#received.add(part);
    this.#untaken.push(part.length);
    this.#pass();
  }

  end(): void {
    this.#pass();
  }

  closed(): void {
    this.#pass();
  }

  #resume(): void {
    this.#isPaused = false;
    this.#pass();
  }

  #pass(): void {
    const taker = this.#taker;
    const stream = this.#stream;
    if (taker === undefined || this.#isPaused) return;
    // Taking a message may close the stream, which calls this again.
    this.#isPaused = true;
    try {
      for (let message = this.#next(); message !== undefined; message = this.#next()) {
        const taking = taker.take(message);
        if (taking !== undefined) return void taking.then(() => this.#resume(), taker.reject);
      }
    } catch (failure) {
      return taker.reject(failure);
    }
    if (stream.hasRequest && this.#received.bytes.length === 0) return taker.resolve();
    if (stream.hasRequest) return taker.reject(new GrpcError(codes.internal, "unexpected EOF"));
    if (stream.isClosed) return taker.reject(cancelled);
    this.#isPaused = false;
    for (const sizeBytes of this.#untaken.splice(0)) stream.taken(sizeBytes);
    stream.keep(this.#received.bytes.length);
  }

  /** @throws GrpcError */
  #next(): Buffer | undefined {
    const length = lengthIn(this.#received.bytes);
    if (length > mostMessageBytes) throw tooLarge(length);
    if (this.#received.bytes.length < headLength + length) return undefined;
    return contentOf(this.#received.take(headLength + length), this.#stream);
  }
}

interface Taker {
  readonly take: Take<Buffer>;
  readonly resolve: () => void;
  readonly reject: (failure: unknown) => void;
}

/** Go's client ends most streams in this way, and a new error for each would cost more than its call. */
const cancelled = new GrpcError(codes.cancelled, "the request was cancelled");
const expired = new GrpcError(codes.deadlineExceeded, "context deadline exceeded");

function lengthIn(frame: Buffer): number {
  return frame.length < headLength ? 0 : uint32At(frame, 1);
}

function tooLarge(length: number): GrpcError {
  const text = `grpc: received message larger than max (${length} vs. ${mostMessageBytes})`;
  return new GrpcError(codes.resourceExhausted, text);
}

/** The content of a whole message, inflated if it is compressed. @throws GrpcError */
function contentOf(message: Buffer, stream: Http2Stream): Buffer {
  const content = message.subarray(headLength);
  if (message[0] === 0) return content;
  if (stream.header("grpc-encoding") !== "gzip") {
    throw new GrpcError(codes.internal, "grpc: compressed flag set with identity or empty encoding");
  }
  try {
    return gunzipSync(content, { maxOutputLength: mostMessageBytes });
  } catch (failure) {
    if (failure instanceof RangeError) {
      const text = `grpc: received message after decompression larger than max ${mostMessageBytes}`;
      throw new GrpcError(codes.resourceExhausted, text);
    }
    throw new GrpcError(codes.internal, `grpc: failed to decompress the received message: ${String(failure)}`);
  }
}

/** Ends a call with an error. */
function refuse(stream: Http2Stream, failure: unknown): void {
  if (stream.isClosed) return;
  const { code, message } = failure instanceof GrpcError ? failure : unexpected(failure);
  const trailers = [
    { name: "grpc-status", value: String(code) },
    { name: "grpc-message", value: percentEncoded(message) },
  ];
  stream.end(stream.hasBegun ? trailers : [...responseHeaders, ...trailers]);
}

/** Replaces the percent sign and all bytes that are not printable ASCII by `%` and two digits. */
function percentEncoded(text: string): string {
  return [...Buffer.from(text).subarray(0, maxErrorBytes)]
    .map((byte) =>
      byte >= 32 && byte < 127 && byte !== 37
        ? String.fromCharCode(byte)
        : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`,
    )
    .join("");
}
