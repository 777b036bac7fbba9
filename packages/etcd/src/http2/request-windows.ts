/**
 * Makes large requests wait by flow control (RFC 9113, section 5.2). Each stream begins with a small window, and gets the full
 * one in its turn. Otherwise a client would interleave all its requests, and none would be complete before all are stored.
 */
import { admitLargeRequest, smallRequestBytes } from "../large-requests.ts";
import { Semaphore } from "../semaphore.ts";
import { frameTypes, numbers } from "./frames.ts";
import type { Http2Stream } from "./stream.ts";

/** The full window: how many bytes a client may send on a stream before they are read. Every request fits. */
export const streamWindowBytes = 4 * 1024 * 1024;
/** The share of one connection, so that another client does not wait for all of its requests. */
const maxRunningBytes = 16 * 1024 * 1024;

export class RequestWindows {
  readonly #running = new Semaphore(maxRunningBytes);
  /** Streams that have their full window, or wait for it. */
  readonly #large = new WeakSet<Http2Stream>();
  readonly #releases = new Map<Http2Stream, () => void>();

  /** A part of a request has arrived, and more will follow. */
  received(stream: Http2Stream): void {
    const receivedBytes = streamWindowBytes - stream.receiveWindow;
    if (receivedBytes <= smallRequestBytes / 2 || this.#large.has(stream)) return;
    this.#large.add(stream);
    const missingBytes = stream.reader.missingBytes ?? stream.missingBytes;
    // A request without a length, such as a stream of renewals, may never end.
    if (missingBytes === undefined) widen(stream);
    else this.#admit(stream, Math.min(receivedBytes + missingBytes, streamWindowBytes));
  }

  /** A request was answered or cancelled. */
  release(stream: Http2Stream): void {
    this.#releases.get(stream)?.();
  }

  #admit(stream: Http2Stream, sizeBytes: number): void {
    let leaveServer: (() => void) | undefined;
    const leaveConnection = this.#running.acquire(sizeBytes, () => {
      leaveServer = admitLargeRequest(
        sizeBytes,
        () => widen(stream),
        () => stream.hasRequest,
      );
    });
    this.#releases.set(stream, () => {
      this.#releases.delete(stream);
      leaveServer?.();
      leaveConnection();
    });
  }
}

function widen({ connection, id, hasRequest }: Http2Stream): void {
  if (!hasRequest) connection.write(frameTypes.window, 0, id, numbers(streamWindowBytes - smallRequestBytes));
}
