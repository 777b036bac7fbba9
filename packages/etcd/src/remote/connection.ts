/** A connection to another etcd. It uses the same message types as the server. */
import { addAbortListener } from "node:events";
import { connect, type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from "node:http2";
import { clearTimeout, setTimeout } from "node:timers";
import type { SecureContextOptions } from "node:tls";
import { codes, GrpcError } from "../errors.ts";
import { AuthenticateRequest, AuthenticateResponse } from "../messages/auth.ts";
import { Nothing, StatusResponse } from "../messages/cluster.ts";
import { decode } from "../protobuf/decode.ts";
import { encodeFrame } from "../protobuf/encode.ts";
import type { MessageType } from "../protobuf/message.ts";

export interface EtcdAddress {
  /** Each is `HOST:PORT`, or a URL with "http" or "https". One that answers is enough. */
  readonly endpoints: readonly string[];
  /** Certificates and keys in PEM. If any is given, the connection uses TLS. */
  readonly tls?: Pick<SecureContextOptions, "ca" | "cert" | "key"> | undefined;
  readonly user?: { readonly name: string; readonly password: string } | undefined;
}

/** No endpoint answers like an etcd. */
export class EtcdUnreachable extends Error {
  override readonly name = "EtcdUnreachable";
}

/** How long to wait for the first answer of an endpoint, in milliseconds. */
const connectMs = 5000;
const defaultIdleMs = 60_000;
const headBytes = 5;

export class EtcdConnection implements Disposable {
  readonly #session: ClientHttp2Session;
  /** The address of the connected endpoint. */
  readonly endpoint: string;
  #token: string | undefined;

  private constructor(endpoint: string, session: ClientHttp2Session) {
    this.endpoint = endpoint;
    this.#session = session;
  }

  /**
   * Connects to the first endpoint that answers. Rejects with EtcdUnreachable, which contains the problem of each
   * endpoint, or with a GrpcError when the user is refused.
   *
   * @param signal ends the attempts; it has no effect on an open connection
   */
  static async open({ endpoints, tls, user }: EtcdAddress, signal?: AbortSignal): Promise<EtcdConnection> {
    signal?.throwIfAborted();
    const reasons: string[] = [];
    for (const endpoint of endpoints) {
      const url = /^https?:\/\//.test(endpoint) ? endpoint : `${tls === undefined ? "http" : "https"}://${endpoint}`;
      const session = connect(url, { ...tls, allowPartialTrustChain: true });
      const failed = new Promise<never>((_, reject) => session.on("error", reject));
      failed.catch(() => undefined);
      using _ = signal && addAbortListener(signal, () => session.destroy(new Error("cancelled")));
      const connection = new EtcdConnection(endpoint, session);
      try {
        await Promise.race([failed, connection.#greet(user)]);
        return connection;
      } catch (failure) {
        session.destroy();
        signal?.throwIfAborted();
        if (failure instanceof GrpcError && failure.code !== codes.unavailable) throw failure;
        reasons.push(`${endpoint}: ${reasonOf(failure)}`);
      }
    }
    throw new EtcdUnreachable(`no etcd can be reached: ${reasons.join("; ")}`);
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }

  /** Makes a call, and resolves with its answer. Rejects with a GrpcError. */
  async call<Written, Read>(
    path: string,
    requestType: MessageType<unknown, Written>,
    answerType: MessageType<Read, unknown>,
    request: Written,
    idleMs = defaultIdleMs,
  ): Promise<Read> {
    for await (const answer of this.stream(path, requestType, answerType, request, idleMs)) return answer;
    throw new GrpcError(codes.internal, "the call has no answer");
  }

  /**
   * Makes a call whose answer is a stream. Throws a GrpcError.
   *
   * @param idleMs how long etcd may be silent before the call fails; 0 for no limit
   */
  async *stream<Written, Read>(
    path: string,
    requestType: MessageType<unknown, Written>,
    answerType: MessageType<Read, unknown>,
    request: Written,
    idleMs = defaultIdleMs,
  ): AsyncGenerator<Read, void> {
    for await (const answers of this.batches(path, requestType, answerType, request, idleMs)) yield* answers;
  }

  /** Like `stream`, but yields together all answers that have arrived while the reader was busy. */
  async *batches<Written, Read>(
    path: string,
    requestType: MessageType<unknown, Written>,
    answerType: MessageType<Read, unknown>,
    request: Written,
    idleMs = defaultIdleMs,
  ): AsyncGenerator<readonly Read[], void> {
    let stream: ClientHttp2Stream | undefined;
    try {
      const opened = (stream = this.#open(path));
      const over = endOf(opened);
      // The error is reported after everything that came before it was read.
      over.catch(() => undefined);
      opened.setTimeout(idleMs, () => opened.destroy(new Error(`no answer from ${this.endpoint} in ${idleMs} ms`)));
      opened.end(encodeFrame(requestType, request));
      for await (const messages of messagesOf(opened)) yield messages.map((message) => decode(answerType, message));
      await over;
    } catch (failure) {
      throw failure instanceof GrpcError ? failure : new GrpcError(codes.unavailable, reasonOf(failure));
    } finally {
      stream?.destroy();
    }
  }

  /** Checks that an etcd answers, and logs the user in. */
  async #greet(user: EtcdAddress["user"]): Promise<void> {
    const timer = setTimeout(() => this.#session.destroy(new Error(`no answer in ${connectMs} ms`)), connectMs);
    try {
      if (user !== undefined) {
        const path = "/etcdserverpb.Auth/Authenticate";
        this.#token = (await this.call(path, AuthenticateRequest, AuthenticateResponse, user)).token;
      }
      await this.call("/etcdserverpb.Maintenance/Status", Nothing, StatusResponse, {});
    } finally {
      clearTimeout(timer);
    }
  }

  #open(path: string): ClientHttp2Stream {
    return this.#session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...(this.#token === undefined ? {} : { token: this.#token }),
    });
  }
}

function reasonOf(failure: unknown): string {
  return failure instanceof Error ? failure.message : String(failure);
}

/** Splits a stream into the messages of gRPC. The chunks of a large message are joined only once. */
async function* messagesOf(stream: AsyncIterable<Buffer>): AsyncGenerator<readonly Buffer[], void> {
  let chunks: Buffer[] = [];
  let sizeBytes = 0;
  let neededBytes = headBytes;
  for await (const chunk of stream) {
    chunks.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes < neededBytes) continue;
    const messages: Buffer[] = [];
    let rest = Buffer.concat(chunks);
    for (;;) {
      neededBytes = headBytes + (rest.length < headBytes ? 0 : rest.readUInt32BE(1));
      if (rest.length < neededBytes) break;
      messages.push(rest.subarray(headBytes, neededBytes));
      rest = rest.subarray(neededBytes);
    }
    chunks = [rest];
    sizeBytes = rest.length;
    if (messages.length > 0) yield messages;
  }
}

/** Resolves when a call has succeeded. Otherwise rejects with the reason from the server or the connection. */
function endOf(stream: ClientHttp2Stream): Promise<void> {
  return new Promise((resolve, reject) => {
    let told: IncomingHttpHeaders = {};
    const hear = (headers: IncomingHttpHeaders): void => void (told = { ...told, ...headers });
    stream.on("response", hear);
    stream.on("trailers", hear);
    stream.on("error", reject);
    stream.on("close", () => {
      const status = told["grpc-status"];
      if (status === "0") return resolve();
      if (status === undefined)
        return reject(
          new GrpcError(codes.unavailable, "the connection has ended, or the answer is not that of an etcd"),
        );
      reject(new GrpcError(Number(status), decodeURIComponent(String(told["grpc-message"] ?? ""))));
    });
  });
}

/** Whether a new connection may help. It also gets a new token. */
export function isTemporary(failure: unknown): failure is Error {
  if (!(failure instanceof GrpcError)) return failure instanceof EtcdUnreachable;
  const final: readonly number[] = [
    codes.invalidArgument,
    codes.permissionDenied,
    codes.failedPrecondition,
    codes.unimplemented,
  ];
  return !final.includes(failure.code) || failure.reason === "authOldRevision";
}
