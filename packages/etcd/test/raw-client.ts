/**
 * A gRPC client that can misbehave, because the test writes its frames.
 */
import { connect, type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from "node:http2";
import { decode } from "../src/protobuf/decode.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import type { MessageType } from "../src/protobuf/message.ts";

export interface Answer {
  readonly status: string | undefined;
  readonly text: string;
  readonly body: Buffer;
}

export class RawClient {
  readonly session: ClientHttp2Session;

  constructor(port: number) {
    this.session = connect(`http://127.0.0.1:${port}`);
    this.session.on("error", () => undefined);
  }

  open(path: string, headers: IncomingHttpHeaders = {}): ClientHttp2Stream {
    const stream = this.session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...headers,
    });
    stream.on("error", () => undefined);
    return stream;
  }

  /** Sends bytes as the whole request. */
  async send(path: string, bytes: Uint8Array, headers?: IncomingHttpHeaders): Promise<Answer> {
    const stream = this.open(path, headers);
    const answer = answerOf(stream);
    stream.end(bytes);
    return answer;
  }

  /** Returns the answer to a message, or throws the refusal of the server. */
  async call<Given, Read>(
    path: string,
    [givenType, readType]: readonly [MessageType<unknown, Given>, MessageType<Read, unknown>],
    given: Given,
    headers?: IncomingHttpHeaders,
  ): Promise<Read> {
    const { status, text, body } = await this.send(path, encodeFrame(givenType, given), headers);
    if (status !== "0") throw new Error(`${status}: ${text}`);
    return decode(readType, body.subarray(5));
  }

  close(): void {
    this.session.destroy();
  }
}

export async function answerOf(stream: ClientHttp2Stream): Promise<Answer> {
  const chunks: Buffer[] = [];
  let told: IncomingHttpHeaders = {};
  stream.on("response", (headers) => (told = { ...told, ...headers }));
  stream.on("trailers", (headers) => (told = { ...told, ...headers }));
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  await new Promise((resolve) => stream.once("close", resolve));
  const text = decodeURIComponent(String(told["grpc-message"] ?? ""));
  return { status: told["grpc-status"]?.toString(), text, body: Buffer.concat(chunks) };
}

/** The messages of a stream of answers, as they come. */
export async function* messagesOf<Read>(
  stream: ClientHttp2Stream,
  type: MessageType<Read, unknown>,
): AsyncGenerator<Read, void> {
  let rest = Buffer.alloc(0);
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
      const end = 5 + rest.readUInt32BE(1);
      yield decode(type, rest.subarray(5, end));
      rest = rest.subarray(end);
    }
  }
}

export async function allMessagesOf<Read>(
  stream: ClientHttp2Stream,
  type: MessageType<Read, unknown>,
): Promise<Read[]> {
  const all: Read[] = [];
  for await (const message of messagesOf(stream, type)) all.push(message);
  return all;
}
