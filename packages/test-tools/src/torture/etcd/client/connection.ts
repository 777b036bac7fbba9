/** A gRPC connection to one node, on Node's own HTTP/2. It repeats nothing, so each call takes effect at most once. */
import { once } from "node:events";
import { connect, constants, type ClientHttp2Session, type IncomingHttpHeaders } from "node:http2";
import type { SecureContext } from "node:tls";
import { encode, Message, type Fields } from "./protobuf.ts";

/** A call has ended with an error of the server, or without an answer. */
export class CallFailed extends Error {
  override readonly name = "CallFailed";
  /** `notSent` and `noAnswer` are the client's own findings. A number is the gRPC code of the server. */
  readonly code: number | "notSent" | "noAnswer";

  constructor(code: CallFailed["code"], message: string) {
    super(message);
    this.code = code;
  }
}

export interface CallOptions {
  readonly deadlineMs: number;
  readonly token?: string | undefined;
  /** Sends the metadata `hasleader`. */
  readonly needsLeader?: boolean | undefined;
}

export interface Stream {
  send(request: Fields): void;
  /** Throws CallFailed unless the server ends the call with success. */
  readonly answers: AsyncIterable<Message>;
  /** Ends the answers with CallFailed. */
  cancel(): void;
}

const connectMs = 2000;
/** A flag for compression, and the length. */
const headBytes = 5;

export class Connection {
  readonly address: string;
  readonly #session: ClientHttp2Session;

  private constructor(address: string, session: ClientHttp2Session) {
    this.address = address;
    this.#session = session;
  }

  /** Rejects with CallFailed. @param tls undefined for plain text */
  static async open(address: string, tls: SecureContext | undefined): Promise<Connection> {
    const session = connect(`${tls ? "https" : "http"}://${address}`, {
      ...(tls && { secureContext: tls }),
      maxSessionMemory: 100,
    });
    // The streams of the session report its errors.
    session.on("error", () => undefined);
    try {
      await once(session, "remoteSettings", { signal: AbortSignal.timeout(connectMs) });
      return new Connection(address, session);
    } catch (failure) {
      session.destroy();
      throw new CallFailed("notSent", `no connection: ${String(failure)}`);
    }
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  close(): void {
    this.#session.destroy();
  }

  /** Sends one request, and resolves with all answers. Rejects with CallFailed. */
  async call(method: string, request: Fields, options: CallOptions): Promise<readonly Message[]> {
    const answers: Message[] = [];
    for await (const answer of this.#start(method, request, options, true).answers) answers.push(answer);
    return answers;
  }

  /** Begins a call to which further requests can be sent. @throws CallFailed */
  stream(method: string, request: Fields, options: CallOptions): Stream {
    return this.#start(method, request, options, false);
  }

  #start(method: string, first: Fields, { deadlineMs, token, needsLeader }: CallOptions, isOnly: boolean): Stream {
    if (!this.isOpen) throw new CallFailed("notSent", "the connection is closed");
    const stream = this.#session.request({
      ":method": "POST",
      ":path": `/${method}`,
      "content-type": "application/grpc",
      te: "trailers",
      "grpc-timeout": `${deadlineMs}m`,
      ...(token !== undefined && { token }),
      ...(needsLeader === true && { hasleader: "true" }),
    });
    let ending: IncomingHttpHeaders = {};
    let broken = "the call ended without a status";
    stream.on("response", (headers) => (ending = headers)).on("trailers", (trailers) => (ending = trailers));
    stream.on("error", ({ message }: Error) => (broken = message));
    const cancel = (): void => {
      stream.close(constants.NGHTTP2_CANCEL);
      // Without this, a stream would remain until a node that is cut off has received its end.
      stream.destroy(new Error("the client has stopped waiting"));
    };
    const deadline = setTimeout(cancel, deadlineMs);
    const send = (request: Fields): void => {
      if (stream.writable) stream.write(framed(encode(request)));
    };
    async function* answers(): AsyncGenerator<Message> {
      try {
        yield* messagesIn(stream);
      } catch (failure) {
        // A RangeError means that the server has sent wrong bytes. Other errors are those of the connection.
        if (failure instanceof RangeError) throw failure;
        throw new CallFailed("noAnswer", broken);
      } finally {
        clearTimeout(deadline);
        cancel();
      }
      const { "grpc-status": status, "grpc-message": message = "" } = ending;
      if (status === undefined) throw new CallFailed("noAnswer", broken);
      if (status !== "0") throw new CallFailed(Number(status), decodeURIComponent(String(message)));
    }
    send(first);
    if (isOnly) stream.end();
    return { send, answers: answers(), cancel };
  }
}

function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

async function* messagesIn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Message> {
  let parts: Buffer[] = [];
  let receivedBytes = 0;
  let neededBytes = headBytes;
  for await (const chunk of chunks) {
    parts.push(chunk);
    receivedBytes += chunk.length;
    if (receivedBytes < neededBytes) continue;
    let rest = Buffer.concat(parts);
    for (; rest.length >= (neededBytes = sizeOfFirst(rest)); rest = rest.subarray(neededBytes)) {
      yield new Message(rest.subarray(headBytes, neededBytes));
    }
    parts = [rest];
    receivedBytes = rest.length;
  }
}

function sizeOfFirst(bytes: Buffer): number {
  return headBytes + (bytes.length < headBytes ? 0 : bytes.readUInt32BE(1));
}
