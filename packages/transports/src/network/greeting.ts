/**
 * Reads and writes the greeting at the beginning of a connection: each end sends one text, after its length in 32 bits.
 */
import { clearTimeout, setTimeout } from "node:timers";
import { encodeHello, helloBytes, Refused, type Hello, type Refusal, type Welcome } from "./hello.ts";
import type { AnySocket } from "./port-socket.ts";

const wordBytes = 4;

export function say(socket: AnySocket, said: Hello | Welcome | Refusal): void {
  const text = encodeHello(said);
  const length = Buffer.allocUnsafe(wordBytes);
  length.writeUInt32LE(text.length);
  socket.write(Buffer.concat([length, text]));
}

/**
 * The greeting of the other end. Later bytes remain in the socket, which is paused.
 *
 * Rejects with Refused when the greeting is late or too long, or when the other end closes the connection.
 *
 * @param silence the reason to report when the other end closes the connection without a greeting
 */
export function hear(socket: AnySocket, timeoutMs: number, silence: string): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    let heard = Buffer.alloc(0);
    const done = (): void => {
      clearTimeout(timer);
      socket.off("data", take).off("close", left).off("error", left);
      socket.pause();
    };
    const refuse = (why: string): void => {
      done();
      reject(new Refused(why, { reason: "malformed" }));
    };
    const left = (): void => refuse(silence);
    const take = (chunk: Buffer): void => {
      heard = Buffer.concat([heard, chunk]);
      if (heard.length < wordBytes) return;
      const length = heard.readUInt32LE();
      if (length > helloBytes) return refuse(strangerOf(heard));
      if (heard.length < wordBytes + length) return;
      done();
      if (heard.length > wordBytes + length) socket.unshift(heard.subarray(wordBytes + length));
      resolve(heard.subarray(wordBytes, wordBytes + length));
    };
    const timer = setTimeout(refuse, timeoutMs, "the other end did not introduce itself");
    socket.on("data", take).on("close", left).on("error", left);
  });
}

/** Recognises other protocols by their first bytes. */
function strangerOf(heard: Buffer): string {
  if (heard[0] === 0x16 || heard[0] === 0x15) return "the other end uses TLS, and this end does not";
  if (heard.toString("latin1").startsWith("HTTP/")) return "it speaks HTTP: is this the port of observe?";
  if (/^[A-Z]{3}/.test(heard.toString("latin1")))
    return "the other end speaks HTTP: this port is for Synod's nodes and clients";
  return "the other end does not speak Synod's protocol";
}
