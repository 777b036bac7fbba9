/** An HTTP/2 connection without a network: the test supplies the client's bytes, and reads the server's frames. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { Http2Connection } from "../src/http2/connection.ts";
import type { Http2Stream } from "../src/http2/stream.ts";

export const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

export interface Frame {
  readonly type: number;
  readonly flag: number;
  readonly stream: number;
  readonly content: Buffer;
}

export function fedConnection(open: (stream: Http2Stream) => void = () => undefined) {
  const sent: Buffer[] = [];
  const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
    sent.push(chunk);
    done();
  };
  const socket = new Duplex({ read: () => undefined, write, highWaterMark: 2 ** 30 });
  // As the listener does: an answer may be written after the connection has ended.
  socket.on("error", () => undefined);
  const connection = new Http2Connection(socket as Socket, open);
  const feed = (...bytes: readonly Buffer[]): void => void socket.emit("data", Buffer.concat(bytes));
  /** Resolves with all frames of the server, once it has handled what it can without waiting. */
  const frames = async (): Promise<readonly Frame[]> => {
    await new Promise((resolve) => setImmediate(resolve));
    const bytes = Buffer.concat(sent);
    const all = [] as Frame[];
    for (let at = 0; at < bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
      const content = bytes.subarray(at + 9, at + 9 + bytes.readUIntBE(at, 3));
      const type = bytes.readUInt8(at + 3);
      const flag = bytes.readUInt8(at + 4);
      all.push({ type, flag, stream: bytes.readUInt32BE(at + 5), content });
    }
    return all;
  };
  return { socket, connection, feed, frames };
}

/** Headers without compression, each written as "name value" and shorter than 127 bytes. */
export function block(...headers: readonly string[]): Buffer {
  const text = (each: string): number[] => [each.length, ...Buffer.from(each, "latin1")];
  return Buffer.from(
    headers.flatMap((header) => {
      const [name = "", ...value] = header.split(" ");
      return [0, ...text(name), ...text(value.join(" "))];
    }),
  );
}

export const post = (path: string, ...more: readonly string[]): Buffer =>
  block(":method POST", ":scheme http", `:path ${path}`, ...more);
