/**
 * The streams of a connection whose answers wait. They send one frame each in turn (round robin), so that a small answer does not wait
 * for large ones. Only streams that can send are visited, because thousands of watches may wait at once.
 */
import { mostFrameBytes } from "./frames.ts";
import type { Http2Stream, StreamConnection } from "./stream.ts";

export class BlockedStreams {
  readonly #connection: StreamConnection;
  readonly all = new Set<Http2Stream>();
  /** Streams whose next frame needs no window, such as headers. */
  readonly #forSocket = new Set<Http2Stream>();
  /** Streams that need the window of the connection, and have space in their own. */
  readonly #forWindow = new Set<Http2Stream>();

  constructor(connection: StreamConnection) {
    this.#connection = connection;
  }

  add(stream: Http2Stream, needs: "socket" | "window"): void {
    this.all.add(stream);
    if (needs === "socket") this.#forSocket.add(stream);
    else if (stream.sendWindow > 0) this.#forWindow.add(stream);
  }

  delete(stream: Http2Stream): void {
    this.all.delete(stream);
    this.#forSocket.delete(stream);
    this.#forWindow.delete(stream);
  }

  /** The client has changed the window of a stream. */
  windowChanged(stream: Http2Stream): void {
    if (this.all.has(stream)) this.add(stream, "window");
  }

  /** Sends until the connection has no room. A stream that has more to send is added again, at the end. */
  proceed(): void {
    for (const stream of this.#forSocket) {
      if (this.#connection.isFull) return;
      this.delete(stream);
      stream.proceed(0);
    }
    for (const stream of this.#forWindow) {
      if (this.#connection.room === 0) return;
      this.delete(stream);
      stream.proceed(mostFrameBytes);
    }
  }
}
