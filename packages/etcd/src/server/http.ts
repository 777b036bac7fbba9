/** Connects the gateway to HTTP/1.1 and HTTP/2. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { nextTick } from "node:process";
import { CloseSignal } from "../close-signal.ts";
import { RequestBody } from "../http2/body.ts";
import { widen } from "../http2/request-windows.ts";
import type { Http2Stream } from "../http2/stream.ts";
import { LargeRequests, smallRequestBytes } from "../large-requests.ts";
import type { Gateway, HttpAnswer } from "./gateway.ts";
import { StreamCall } from "./grpc.ts";
import type { Call } from "./method.ts";
import { peerOf, type Peer } from "./peer.ts";

/** The parts of a longer text are not joined, because many streams may share them. */
const maxJoinedBytes = 64 * 1024;

const endless = new WeakSet<ServerResponse>();

/** Whether the client waits for the end of the answer: not for a stream of changes, which has no end. */
export function isAwaited(response: ServerResponse): boolean {
  return response.writableEnded || !endless.has(response);
}

export function serveHttp1(gateway: Gateway, request: IncomingMessage, response: ServerResponse): void {
  request.on("error", () => undefined);
  response.on("error", () => undefined);
  // Pipelined requests that may write run one after the other (RFC 9112, section 9.3.2). Each gets the socket in its turn.
  if (response.socket === null) response.once("socket", () => nextTick(answerHttp1, gateway, request, response));
  else answerHttp1(gateway, request, response);
}

function answerHttp1(gateway: Gateway, request: IncomingMessage, response: ServerResponse): void {
  const sizeBytes = Number(request.headers["content-length"] ?? 0);
  const { promise: turn, resolve: receive } = Promise.withResolvers<void>();
  const release =
    sizeBytes > smallRequestBytes
      ? new LargeRequests().admit({ sizeBytes, receive, hasArrived: () => request.complete })
      : undefined;
  let awaitsBody = false;
  const answer: HttpAnswer = {
    begin(status, type, isEndless) {
      if (isEndless === true) endless.add(response);
      // A client that does not read its answer must not keep other large requests waiting.
      if (request.complete) release?.();
      // Closing a socket while its client still sends resets it, and the error is lost (RFC 9112, section 9.6).
      awaitsBody = status >= 400 && sizeBytes > smallRequestBytes && !response.shouldKeepAlive && !request.complete;
      if (awaitsBody) response.cork();
      response.writeHead(status, { "content-type": type });
    },
    write(text) {
      if (response.destroyed || response.writableEnded) return undefined;
      if (typeof text !== "string" && !isShort(text)) return writeChunk(response, text);
      return response.write(typeof text === "string" ? text : Buffer.concat(text)) ? undefined : roomIn(response);
    },
    end() {
      // The next request of the connection comes only after the rest of a refused body. The iterator of a stream that has
      // failed may still listen, and then `resume` would have no effect.
      request.removeAllListeners("readable").on("data", () => undefined);
      if (awaitsBody) request.once("end", () => response.end());
      else response.end();
    },
  };
  const { method = "GET", url = "/" } = request;
  // A proxy may pass on the whole URL (RFC 9112, section 3.2.2).
  const path = url.replace(/^https?:\/\/[^/?]*/i, "");
  const body = request.iterator({ destroyOnReturn: false });
  const call = new RequestCall(request, response, release);
  if (release === undefined) return void gateway.serve({ method, path, body, call }, answer);
  response.once("close", release).once("close", receive);
  void gateway.serve({ method, path, body: bodyAfter(turn, body, call), call, skipTurn: receive }, answer);
}

/** The body waits at its client, because Node stops reading the socket while nobody reads the body. */
async function* bodyAfter(
  turn: Promise<void>,
  body: AsyncIterable<Buffer>,
  { signal }: Call,
): AsyncGenerator<Buffer, void> {
  await turn;
  if (signal.aborted) throw signal.reason;
  yield* body;
}

export function serveHttp2(gateway: Gateway, stream: Http2Stream): void {
  const method = stream.header(":method") ?? "GET";
  const path = stream.header(":path") ?? "/";
  const answer: HttpAnswer = {
    begin(status, type, isEndless) {
      stream.isFinite = isEndless !== true;
      stream.begin([
        { name: ":status", value: String(status) },
        { name: "content-type", value: type },
      ]);
    },
    write(text) {
      // The answer to HEAD has no body. Clients of HTTP/2 refuse one.
      if (method === "HEAD") return undefined;
      const given = typeof text === "string" ? [Buffer.from(text)] : text;
      // A single part is not copied, because many answers may share it.
      const parts = given.length > 1 && isShort(given) ? [Buffer.concat(given)] : given;
      return parts.map((part) => stream.write(part)).includes(false) ? stream.room() : undefined;
    },
    end: () => stream.end(),
  };
  const serve = (body: AsyncIterable<Buffer>): void => {
    const request = {
      method,
      path,
      body,
      call: new StreamCall(stream),
      keep: (bytes: number) => stream.keep(bytes),
      skipTurn: () => widen(stream),
    };
    stream.beginCall();
    void gateway.serve(request, answer).then(() => stream.endCall());
  };
  const body = new RequestBody(stream);
  if (method === "POST") return serve(body);
  // Other methods have no use for a body. They are answered at its end, when the request is known to be well-formed.
  stream.reader = { data: (part) => stream.taken(part.length), end: () => serve(body), closed: () => undefined };
}

function isShort(parts: readonly Buffer[]): boolean {
  return parts.reduce((sum, { length }) => sum + length, 0) <= maxJoinedBytes;
}

/** Node joins the writes of a corked response in one chunk. Resolves when that was sent, or the connection was closed. */
function writeChunk(response: ServerResponse, parts: readonly Buffer[]): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off("close", done);
      resolve();
    };
    response.once("close", done);
    response.cork();
    parts.forEach((part, at) => response.write(part, at === parts.length - 1 ? done : undefined));
    response.uncork();
  });
}

/** Resolves when everything that was written was sent, or the connection was closed. */
function roomIn(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off("drain", done);
      response.off("close", done);
      resolve();
    };
    response.once("drain", done);
    response.once("close", done);
  });
}

class RequestCall implements Call {
  readonly timeoutMs = undefined;
  readonly signal = new CloseSignal();
  readonly releaseShare: (() => void) | undefined;
  readonly #request: IncomingMessage;
  /** A request refers to its socket only until its whole body was read. */
  readonly #socket: Socket;

  constructor(request: IncomingMessage, response: ServerResponse, releaseShare: (() => void) | undefined) {
    this.releaseShare = releaseShare;
    this.#request = request;
    this.#socket = request.socket;
    response.once("close", () => this.signal.abort());
  }

  header(name: string): string | undefined {
    return this.#request.headers[name]?.toString();
  }

  get peer(): Peer {
    return peerOf(this.#socket);
  }
}
