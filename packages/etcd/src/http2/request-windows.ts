/**
 * Backpressure for many large requests on one connection. Clients send all their requests in turns, so none of them is
 * complete before all are stored. Once a connection holds too much, its streams get small windows (RFC 9113, section
 * 6.9.2), and only a few large requests at a time get the full window back.
 */
import { frameTypes, numbers, settings, settingsOf } from "./frames.ts";
import type { Http2Stream, StreamConnection } from "./stream.ts";

/** How many bytes a client may send on a stream before they are read. Every request fits. */
export const streamWindowBytes = 4 * 1024 * 1024;
const smallWindowBytes = 32 * 1024;
/** From this many stored bytes on, the connection uses small windows. */
const crowdedBytes = 48 * 1024 * 1024;
/** How many large requests are then received and handled at the same time. */
const maxLargeRequests = 16;

export class RequestWindows {
  readonly #connection: StreamConnection;
  #areSmall = false;
  /** Streams that have their full window back. */
  readonly #widened = new WeakSet<Http2Stream>();
  readonly #running = new Set<Http2Stream>();
  readonly #waiting = new Set<Http2Stream>();

  constructor(connection: StreamConnection) {
    this.#connection = connection;
  }

  /** A part of a request has arrived. @param all the streams of the connection */
  received(stream: Http2Stream, all: ReadonlyMap<number, Http2Stream>): void {
    if (this.#areSmall) return this.#consider(stream);
    if (this.#connection.heldBytes < crowdedBytes) return;
    this.#areSmall = true;
    this.#connection.write(frameTypes.settings, 0, 0, settingsOf([[settings.windowBytes, smallWindowBytes]]));
    for (const each of all.values()) this.#consider(each);
  }

  /** A request was answered or cancelled. */
  release(stream: Http2Stream): void {
    this.#waiting.delete(stream);
    if (this.#running.delete(stream)) this.#admit();
  }

  #consider(stream: Http2Stream): void {
    if (stream.isClosed || stream.hasRequest || this.#widened.has(stream)) return;
    if (stream.reader.isStreaming === true) return this.#widen(stream);
    if (streamWindowBytes - stream.receiveWindow < smallWindowBytes) return;
    this.#waiting.add(stream);
    this.#admit();
  }

  #admit(): void {
    for (const stream of this.#waiting) {
      if (this.#running.size >= maxLargeRequests) return;
      this.#waiting.delete(stream);
      this.#running.add(stream);
      this.#widen(stream);
    }
  }

  #widen(stream: Http2Stream): void {
    this.#widened.add(stream);
    this.#connection.write(frameTypes.window, 0, stream.id, numbers(streamWindowBytes - smallWindowBytes));
  }
}
