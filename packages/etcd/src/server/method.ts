/**
 * A method of a service: its handler, and the types of its messages. It can be called with the binary format of gRPC
 * and with JSON.
 */
import { codes, etcdError, GrpcError } from "../errors.ts";
import { decode, encode, encodeFrame, MalformedMessage } from "../protobuf/binary.ts";
import { fromJson, toJson } from "../protobuf/json.ts";
import type { MessageType } from "../protobuf/message.ts";
import { mapped } from "./mapped.ts";
import type { Peer } from "./peer.ts";

/** The properties of a call other than its messages. */
export interface Call {
  /** A header of HTTP or gRPC metadata, by its name in lower case. */
  header(name: string): string | undefined;
  /** How long the client waits for the answer, in milliseconds. */
  readonly timeoutMs: number | undefined;
  /** Aborts when the client has disconnected or cancelled the call. */
  readonly signal: AbortSignal;
  readonly peer: Peer;
}

/** Sends an answer. If the next answer must wait, returns a promise that resolves when it can be sent. */
export type Send<Answer> = (answer: Answer) => Promise<void> | undefined;

export interface UnaryMethod {
  readonly kind: "unary";
  /** For example, "/etcdserverpb.KV/Range". */
  readonly path: string;
  /** The paths in the JSON gateway, such as "/v3/kv/range". */
  readonly routes: readonly string[];
  readonly callBinary: (request: Buffer, call: Call) => Promise<Buffer>;
  readonly callJson: (request: unknown, call: Call) => Promise<unknown>;
}

export interface StreamMethod {
  readonly kind: "stream";
  readonly path: string;
  readonly routes: readonly string[];
  readonly callBinary: (requests: AsyncIterable<Buffer>, send: Send<Buffer>, call: Call) => Promise<void>;
  readonly callJson: (requests: AsyncIterable<unknown>, send: Send<unknown>, call: Call) => Promise<void>;
}

export type Method = UnaryMethod | StreamMethod;

/** @param maxBytes the size of the largest request in the binary format, also if it arrives as JSON */
export function unary<Request, Answer>(
  path: string,
  routes: readonly string[],
  requestType: MessageType<Request, unknown>,
  answerType: MessageType<unknown, Answer>,
  handle: (request: Request, call: Call) => Promise<Answer>,
  maxBytes = Infinity,
): UnaryMethod {
  return {
    kind: "unary",
    path,
    routes,
    callBinary: async (request, call) => {
      if (request.length > maxBytes) throw etcdError("requestTooLarge");
      return encodeFrame(answerType, await handle(readBinary(requestType, request), call));
    },
    callJson: async (json, call) => {
      const request = readJson(requestType, json);
      if (maxBytes < Infinity && encode(requestType, request).length > maxBytes) throw etcdError("requestTooLarge");
      return toJson(answerType, await handle(request, call));
    },
  };
}

export function stream<Request, Answer>(
  path: string,
  routes: readonly string[],
  requestType: MessageType<Request, unknown>,
  answerType: MessageType<unknown, Answer>,
  handle: (requests: AsyncIterable<Request>, send: Send<Answer>, call: Call) => Promise<void>,
): StreamMethod {
  return {
    kind: "stream",
    path,
    routes,
    callBinary: (requests, send, call) =>
      handle(
        mapped(requests, (request) => readBinary(requestType, request)),
        (answer) => send(encodeFrame(answerType, answer)),
        call,
      ),
    callJson: (requests, send, call) =>
      handle(
        mapped(requests, (request) => readJson(requestType, request)),
        (answer) => send(toJson(answerType, answer)),
        call,
      ),
  };
}

/** Makes each call of a method wait first, if `wait` returns a promise. */
export function after(wait: () => Promise<void> | undefined, method: Method): Method {
  const delayed =
    <Given extends unknown[], Result>(call: (...given: Given) => Promise<Result>) =>
    (...given: Given): Promise<Result> =>
      wait()?.then(() => call(...given)) ?? call(...given);
  // The two branches differ only in their types.
  return method.kind === "unary"
    ? { ...method, callBinary: delayed(method.callBinary), callJson: delayed(method.callJson) }
    : { ...method, callBinary: delayed(method.callBinary), callJson: delayed(method.callJson) };
}

/** The only request of a call whose answer is a stream. */
export async function firstOf<Request>(requests: AsyncIterable<Request>): Promise<Request> {
  for await (const request of requests) return request;
  throw new GrpcError(codes.internal, "the call has no request");
}

function readBinary<Request>(type: MessageType<Request, unknown>, request: Buffer): Request {
  return readAs(codes.internal, "grpc: error unmarshalling request: proto: ", () => decode(type, request));
}

function readJson<Request>(type: MessageType<Request, unknown>, request: unknown): Request {
  return readAs(codes.invalidArgument, "", () => fromJson(type, request));
}

function readAs<Request>(code: number, before: string, read: () => Request): Request {
  try {
    return read();
  } catch (failure) {
    if (failure instanceof MalformedMessage) throw new GrpcError(code, before + failure.message);
    throw failure;
  }
}
