/**
 * The JSON gateway: each method can be called with a POST request, for `curl` and languages without gRPC. A stream is a
 * sequence of JSON documents in both directions.
 */
import { codes, etcdError, GrpcError, unexpected } from "../errors.ts";
import { smallRequestBytes } from "../large-requests.ts";
import { scheduler, stepBytes, stepCount } from "../scheduler.ts";
import { largeTransferBytes } from "../transfers.ts";
import { JsonResults } from "./json-results.ts";
import { maxRequestValues, type Call, type Method, type StreamMethod, type UnaryMethod } from "./method.ts";
import { Received } from "./received.ts";
import { requestsOf } from "./requests.ts";

/** A request over HTTP/1.1 or HTTP/2. */
export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly body: AsyncIterable<Buffer>;
  readonly call: Call;
  /** Is told how many bytes of the body are stored. */
  readonly keep?: (sizeBytes: number) => void;
  /** Lets a large body arrive without waiting for its turn, because it will not be stored. */
  readonly skipTurn?: () => void;
}

export interface HttpAnswer {
  /** Must be called first, and only once. A server that closes does not wait for an endless answer, such as a watch. */
  begin(status: number, type: string, isEndless?: boolean): void;
  /** Each call is one chunk of HTTP/1.1, because some clients of etcd parse each chunk of a stream as a document. */
  write(text: string | readonly Buffer[]): Promise<void> | undefined;
  end(): void;
}

const json = "application/json";
const text = "text/plain; charset=utf-8";

/** The HTTP status of an error, by its gRPC code. */
const statuses: Readonly<Record<number, number>> = {
  [codes.cancelled]: 499,
  [codes.invalidArgument]: 400,
  [codes.deadlineExceeded]: 504,
  [codes.notFound]: 404,
  [codes.permissionDenied]: 403,
  [codes.resourceExhausted]: 429,
  [codes.failedPrecondition]: 400,
  [codes.outOfRange]: 400,
  [codes.unimplemented]: 501,
  [codes.unavailable]: 503,
  [codes.unauthenticated]: 401,
};

/** The largest body of a request. Base64 makes keys and values a third larger. */
const mostBodyBytes = 4 * 1024 * 1024;
/** How many requests of a stream are read before other work runs. */
const stepRequests = 1000;

/**
 * Answers a GET request with the parameters of its URL. A body that is a string or a buffer is sent as plain text, and any
 * other one as JSON.
 */
export type Page = (query: URLSearchParams) => Promise<{ readonly status: number; readonly body: unknown }>;

export class Gateway {
  readonly #routes: ReadonlyMap<string, Method>;
  readonly #pages: ReadonlyMap<string, Page>;

  /** @param pages the pages for GET requests, such as "/health" */
  constructor(methods: readonly Method[], pages: ReadonlyMap<string, Page>) {
    this.#routes = new Map(methods.flatMap((method) => method.routes.map((route) => [route, method] as const)));
    this.#pages = pages;
  }

  /** Answers a request. Never rejects. */
  async serve(request: HttpRequest, answer: HttpAnswer): Promise<void> {
    const { method: verb, path, call } = request;
    const plain = (status: number, content: string | Buffer): void => {
      answer.begin(status, text);
      void answer.write(typeof content === "string" ? content : [content]);
      answer.end();
    };
    // Otherwise, any web page that is open in a browser and finds this port could read and write all data.
    if (call.header("origin") !== undefined) return plain(403, "web pages may not use this store\n");
    const [, route = "", query] = /^([^?]*)(.*)$/s.exec(path) ?? [];
    const name = route.replace(/^\/v3(alpha|beta)\//, "/v3/");
    const page = this.#pages.get(name);
    // HAProxy checks health with OPTIONS by default.
    if (page !== undefined && (verb === "GET" || verb === "OPTIONS")) {
      const { status, body: shown } = await show(page, new URLSearchParams(query));
      if (typeof shown === "string" || Buffer.isBuffer(shown)) return plain(status, shown);
      answer.begin(status, json);
      void answer.write(JSON.stringify(shown));
      return answer.end();
    }
    const method = this.#routes.get(name);
    if (page !== undefined) return plain(405, "Method Not Allowed\n");
    if (method === undefined && !name.startsWith("/v3/")) return plain(404, "Not Found\n");
    if (method?.kind === "stream" && verb === "POST") return serveStream(method, request, answer);
    try {
      if (method === undefined) throw new GrpcError(codes.notFound, "Not Found");
      if (method.kind === "stream" || verb !== "POST") throw new GrpcError(codes.unimplemented, "Method Not Allowed");
      const given = await whole(request, method);
      const pieces = await method.callJson(given.trim() === "" ? {} : parsed(given), call);
      answer.begin(200, json);
      await writeInSteps(pieces, answer, call);
    } catch (failure) {
      const error = errorOf(failure);
      answer.begin(statuses[error.code] ?? 500, json);
      void answer.write(JSON.stringify(error));
    }
    answer.end();
  }
}

async function writeInSteps(pieces: Iterable<string>, answer: HttpAnswer, call: Call): Promise<void> {
  let part = "";
  let count = 0;
  for (const piece of pieces) {
    part += piece;
    if (part.length < stepBytes && ++count < stepCount) continue;
    await answer.write(part);
    await scheduler.wait();
    if (call.signal.aborted) return;
    part = "";
    count = 0;
  }
  if (part !== "") void answer.write(part);
}

async function serveStream(method: StreamMethod, request: HttpRequest, answer: HttpAnswer): Promise<void> {
  let hasBegun = false;
  const begin = (status: number): void => {
    if (!hasBegun) answer.begin(status, json, method.isFinite !== true);
    hasBegun = true;
  };
  const results = new JsonResults((document) => {
    begin(200);
    return answer.write(document);
  }, request.call.signal);
  try {
    await method.callJson(requestsOf(documents(request)), results.send, request.call).finally(() => results.written);
    begin(200);
  } catch (failure) {
    const error = errorOf(failure);
    begin(statuses[error.code] ?? 500);
    void answer.write(`${JSON.stringify({ error })}\n`);
  }
  answer.end();
}

/**
 * Contains the fields of the gateways of etcd 3.5 (`error`) and etcd 3.6 (`details`), so that scripts for both work.
 */
function errorOf(failure: unknown) {
  const { code, message } = failure instanceof GrpcError ? failure : unexpected(failure);
  return { error: message, code, message, details: [] };
}

/** A refused body is read and dropped, because some clients miss an answer that comes while they still send. */
async function whole({ body, call, keep, skipTurn }: HttpRequest, method: UnaryMethod): Promise<string> {
  let refusal: GrpcError | undefined;
  const refuse = (failure: GrpcError): void => {
    refusal ??= failure;
    skipTurn?.();
  };
  const declaredBytes = Number(call.header("content-length") ?? 0);
  if (declaredBytes > mostBodyBytes) refuse(tooLarge());
  const stopWatching = declaredBytes > smallRequestBytes ? method.whileArriving?.(call, refuse) : undefined;
  const received = new Received();
  let arrivedBytes = 0;
  try {
    for await (const chunk of body) {
      arrivedBytes += chunk.length;
      if (arrivedBytes > mostBodyBytes) throw tooLarge();
      if (refusal === undefined) received.add(chunk);
      keep?.(received.bytes.length);
      if (chunk.length >= largeTransferBytes) await scheduler.wait("receiving");
    }
  } finally {
    stopWatching?.();
  }
  if (refusal !== undefined) throw refusal;
  if (received.bytes.length >= largeTransferBytes) await scheduler.wait("receiving");
  return received.bytes.toString("utf8");
}

function tooLarge(): GrpcError {
  return new GrpcError(codes.resourceExhausted, `the request is larger than ${mostBodyBytes} bytes`);
}

/** Each value follows one of these signs. Base64 has none of them. */
function hasTooManyValues(document: string): boolean {
  const signs = /[,[{]/g;
  for (let count = 0; count <= maxRequestValues; count++) if (!signs.test(document)) return false;
  return true;
}

function parsed(document: string): unknown {
  if (hasTooManyValues(document)) throw etcdError("requestTooLarge");
  try {
    return JSON.parse(document, /\d{16}/.test(document) ? exactNumber : undefined);
  } catch (failure) {
    // With a reviver, deep nesting overflows the stack.
    if (!(failure instanceof SyntaxError || failure instanceof RangeError)) throw failure;
    throw new GrpcError(codes.invalidArgument, failure.message);
  }
}

/** Ids have 64 bits, which a number would round. */
function exactNumber(_name: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown {
  return /^-?\d{16,20}$/.test(source) ? BigInt(source) : value;
}

const [backslash, quote, openingBrace, closingBrace] = Buffer.from('\\"{}');

/** Returns each JSON object of a body as soon as it is complete. */
async function* documents({ body, keep }: HttpRequest): AsyncGenerator<unknown, void> {
  const decoder = new TextDecoder();
  const received = new Received();
  /** The examined part of `received`, the number of open braces there, and whether it ends within a string. */
  let at = 0;
  let depth = 0;
  let isInString = false;
  let count = 0;
  for await (const chunk of body) {
    received.add(chunk);
    if (received.bytes.length > mostBodyBytes) throw tooLarge();
    for (; at < received.bytes.length; at++) {
      const byte = received.bytes[at];
      if (isInString) {
        if (byte === backslash) at += 1;
        else if (byte === quote) isInString = false;
      } else if (byte === quote) isInString = true;
      else if (byte === openingBrace) depth += 1;
      else if (byte === closingBrace && --depth === 0) {
        yield parsed(decoder.decode(received.take(at + 1)));
        at = -1;
        if (++count % stepRequests === 0) await scheduler.wait();
      }
    }
    keep?.(received.bytes.length);
  }
  const rest = decoder.decode(received.bytes);
  if (rest.trim() !== "") yield parsed(rest);
}

/** A page may run the code of a user, such as the one for metrics. */
async function show(page: Page, query: URLSearchParams): Promise<Awaited<ReturnType<Page>>> {
  try {
    return await page(query);
  } catch (failure) {
    return { status: 500, body: `${String(failure)}\n` };
  }
}
