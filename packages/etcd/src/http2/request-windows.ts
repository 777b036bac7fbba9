/**
 * Makes large requests wait by flow control (RFC 9113, section 5.2). Each stream begins with a small window, and gets the full
 * one in its turn. Otherwise a client would interleave all its requests, and none would be complete before all are stored.
 */
import { LargeRequests, smallRequestBytes } from "../large-requests.ts";
import { frameTypes, numbers } from "./frames.ts";
import type { Http2Stream } from "./stream.ts";

/** The full window: how many bytes a client may send on a stream before they are read. Every request fits. */
export const streamWindowBytes = 4 * 1024 * 1024;

export class RequestWindows {
  readonly #requests = new LargeRequests();
  /** The streams that have their full window or wait for it, with the functions that end their turns. */
  readonly #large = new WeakMap<Http2Stream, (() => void) | undefined>();

  /** A part of a request has arrived, and more will follow. */
  received(stream: Http2Stream): void {
    const receivedBytes = streamWindowBytes - stream.receiveWindow;
    // A client need not use the last bytes of its window.
    if (receivedBytes <= smallRequestBytes / 2 || this.#large.has(stream)) return;
    this.#large.set(stream, this.#admit(stream, receivedBytes));
  }

  /** A request was answered or cancelled. */
  release(stream: Http2Stream): void {
    this.#large.get(stream)?.();
  }

  #admit(stream: Http2Stream, receivedBytes: number): (() => void) | undefined {
    const missingBytes = stream.reader.missingBytes ?? stream.missingBytes;
    // A request without a length, such as a stream of renewals, may never end.
    if (missingBytes === undefined) return void widen(stream);
    return this.#requests.admit({
      sizeBytes: receivedBytes + missingBytes,
      receive: () => widen(stream),
      hasArrived: () => stream.hasRequest,
    });
  }
}

const widened = new WeakSet<Http2Stream>();

/** Gives a stream its full window. */
export function widen(stream: Http2Stream): void {
  if (stream.hasRequest || stream.isClosed || widened.has(stream)) return;
  widened.add(stream);
  stream.connection.write(frameTypes.window, 0, stream.id, numbers(streamWindowBytes - smallRequestBytes));
}
