/**
 * A method of a service: its handler, and the types of its messages. It can be called with the binary format of gRPC
 * and with JSON.
 */
import type { Signal } from "@synod/calls/internal";
import { codes, etcdError, GrpcError } from "../errors.ts";
import { AnswerParts } from "../protobuf/answer-parts.ts";
import { decode, MalformedMessage, TooManyFields } from "../protobuf/decode.ts";
import { encode, encodeFrame, encodeOnce, joinEncoded } from "../protobuf/encode.ts";
import { fromJson } from "../protobuf/json.ts";
import type { MessageType } from "../protobuf/message.ts";
import { streamJson } from "../protobuf/stream-json.ts";
import type { Peer } from "./peer.ts";
import { mapped, type Requests } from "./requests.ts";

/** Node treats a longer delay as 0. */
export const maxTimerMs = 2 ** 31 - 1;

/** The properties of a call other than its messages. */
export interface Call {
  /** A header of HTTP or gRPC metadata, by its name in lower case. */
  header(name: string): string | undefined;
  /** How long the client waits for the answer, in milliseconds. */
  readonly timeoutMs: number | undefined;
  /** Aborts when the client has disconnected or cancelled the call. */
  readonly signal: Signal;
  readonly peer: Peer;
  /** Stops counting the request among the large ones that are under way, so that the next one is received. It must be complete. */
  readonly releaseShare?: (() => void) | undefined;
}

/**
 * Sends an answer. If the next answer must wait, returns a promise that resolves when it can be sent.
 *
 * @param rest more fields of the answer, already encoded
 * @param isShared whether `answer` and `rest` may be sent again, and never change. Otherwise the stream takes over the bytes of `rest`.
 */
export type Send<Answer> = (answer: Answer, rest?: Buffer, isShared?: boolean) => Promise<void> | undefined;

/** Receives the outcome of a call with one answer. A promise for each step on its way would cost as much as the call itself. */
export interface Outcome {
  /** A long answer comes in parts. The receiver owns the bytes. */
  answered(answer: Buffer | readonly Buffer[]): void;
  failed(failure: unknown): void;
}

export interface UnaryMethod {
  readonly kind: "unary";
  /** For example, "/etcdserverpb.KV/Range". */
  readonly path: string;
  /** The paths in the JSON gateway, such as "/v3/kv/range". */
  readonly routes: readonly string[];
  /** Watches a call whose request is incomplete, and calls `refuse` if it is useless to wait for the rest. Returns a function that stops this. */
  readonly whileArriving?: (call: Call, refuse: (failure: GrpcError) => void) => () => void;
  readonly callBinary: (request: Buffer, call: Call, outcome: Outcome) => void;
  /** Resolves with the pieces of the answer's text. */
  readonly callJson: (request: unknown, call: Call) => Promise<Iterable<string>>;
}

/** A message in the format of gRPC, whole or in parts. Other streams may send the same parts, so they must not change. */
export type Frame = Buffer | readonly Uint8Array[];

/** @param owned a part that is freed when it was sent or dropped, possibly at once */
export type SendFrame = (frame: Frame, owned?: Buffer) => Promise<void> | undefined;

/** Other streams may send the same pieces of text, so they must not change. @param encodedBytes the size of `rest` */
export type SendJson = (pieces: Iterable<Buffer>, encodedBytes: number) => Promise<void> | undefined;

export interface StreamMethod {
  readonly kind: "stream";
  /** Whether its calls end by themselves, so that a server that closes waits for them. */
  readonly isFinite?: boolean;
  readonly path: string;
  readonly routes: readonly string[];
  readonly callBinary: (requests: Requests<Buffer>, send: SendFrame, call: Call) => Promise<void>;
  readonly callJson: (requests: Requests<unknown>, send: SendJson, call: Call) => Promise<void>;
}

export type Method = UnaryMethod | StreamMethod;

/** Reading a request with more values would delay all other calls. */
export const maxRequestValues = 100_000;

/**
 * @param handle may add the elements of a list to `parts`, in place of returning them
 * @param maxBytes the size of the largest request in the binary format, also if it arrives as JSON
 */
export function unary<Request, Answer>(
  path: string,
  routes: readonly string[],
  requestType: MessageType<Request, unknown>,
  answerType: MessageType<unknown, Answer>,
  handle: (request: Request, call: Call, parts: AnswerParts<Answer>) => Promise<Answer>,
  maxBytes = Infinity,
): UnaryMethod {
  async function callBinary(request: Buffer, call: Call, outcome: Outcome): Promise<void> {
    let answer: Buffer | readonly Buffer[];
    const parts = new AnswerParts(answerType);
    try {
      if (request.length > maxBytes) throw etcdError("requestTooLarge");
      const message = await handle(readBinary(requestType, request), call, parts);
      answer = parts.endIfShort(message) ?? (await parts.end(message));
    } catch (failure) {
      parts.clear();
      return outcome.failed(failure);
    }
    outcome.answered(answer);
  }
  return {
    kind: "unary",
    path,
    routes,
    callBinary: (request, call, outcome) => void callBinary(request, call, outcome),
    callJson: async (json, call) => {
      const request = readJson(requestType, json);
      if (maxBytes < Infinity && encode(requestType, request).length > maxBytes) throw etcdError("requestTooLarge");
      const parts = new AnswerParts(answerType);
      try {
        return parts.endAsJson(await handle(request, call, parts));
      } catch (failure) {
        parts.clear();
        throw failure;
      }
    },
  };
}

export function stream<Request, Answer>(
  path: string,
  routes: readonly string[],
  requestType: MessageType<Request, unknown>,
  answerType: MessageType<unknown, Answer>,
  handle: (requests: Requests<Request>, send: Send<Answer>, call: Call) => Promise<void>,
): StreamMethod {
  return {
    kind: "stream",
    path,
    routes,
    callBinary: (requests, send, call) =>
      handle(
        mapped(requests, (request) => readBinary(requestType, request)),
        (answer, rest, isShared) => {
          if (rest === undefined) return send(encodeFrame(answerType, answer));
          if (isShared === true) return send(joinEncoded(rest, encodeOnce(answerType, answer)));
          return send(joinEncoded(rest, encode(answerType, answer)), rest);
        },
        call,
      ),
    callJson: (requests, send, call) =>
      handle(
        mapped(requests, (request) => readJson(requestType, request)),
        (answer, rest) => send(streamJson(answerType, answer, rest), rest?.length ?? 0),
        call,
      ),
  };
}

/** A stream that ends by itself, unlike a watch. */
export const finiteStream: typeof stream = (...method) => ({ ...stream(...method), isFinite: true });

/** Makes each call of a method wait first, if `wait` returns a promise. If that rejects, the call fails. */
export function after(wait: (call: Call) => Promise<void> | undefined, method: Method): Method {
  const delayed = <Result>(call: Call, run: () => Promise<Result>): Promise<Result> => wait(call)?.then(run) ?? run();
  if (method.kind === "stream") {
    return {
      ...method,
      kind: "stream",
      callBinary: (requests, send, call) => delayed(call, () => method.callBinary(requests, send, call)),
      callJson: (requests, send, call) => delayed(call, () => method.callJson(requests, send, call)),
    };
  }
  return {
    ...method,
    kind: "unary",
    callBinary(request, call, outcome) {
      const waiting = wait(call);
      if (waiting === undefined) return method.callBinary(request, call, outcome);
      waiting.then(
        () => method.callBinary(request, call, outcome),
        (failure: unknown) => outcome.failed(failure),
      );
    },
    callJson: (request, call) => delayed(call, () => method.callJson(request, call)),
  };
}

function readBinary<Request>(type: MessageType<Request, unknown>, request: Buffer): Request {
  try {
    return decode(type, request, maxRequestValues);
  } catch (failure) {
    if (failure instanceof TooManyFields) throw etcdError("requestTooLarge");
    throw malformed(failure, codes.internal, "grpc: error unmarshalling request: proto: ");
  }
}

function readJson<Request>(type: MessageType<Request, unknown>, request: unknown): Request {
  try {
    return fromJson(type, request);
  } catch (failure) {
    throw malformed(failure, codes.invalidArgument, "");
  }
}

function malformed(failure: unknown, code: number, before: string): unknown {
  return failure instanceof MalformedMessage ? new GrpcError(code, before + failure.message) : failure;
}
