/**
 * Makes large requests wait by flow control (RFC 9113, section 5.2). Each stream begins with a small window, and gets the full
 * one in its turn. Otherwise a client would interleave all its requests, and none would be complete before all are stored.
 *
 * A proxy cannot pass this on: the waiting requests fill its window towards its own client, so the admitted ones never arrive.
 * It still answers pings, unlike a frozen client. Such a connection gets full windows at once for a while.
 */
import { clearInterval, setInterval } from "node:timers";
import { LargeRequests, smallRequestBytes } from "../large-requests.ts";
import { frameTypes, numbers } from "./frames.ts";
import type { Http2Stream } from "./stream.ts";

/** The full window: how many bytes a client may send on a stream before they are read. Every request fits. */
export const streamWindowBytes = 4 * 1024 * 1024;

/** While requests wait, the client is pinged this often. */
const checkMs = 500;
/** The admitted requests are stuck if they have not advanced during this many answered pings. */
const stuckChecks = 3;
/** For this many checks afterwards, no request of the connection waits. */
const openChecks = 60_000 / checkMs;

export class RequestWindows {
  readonly #requests = new LargeRequests();
  /** The streams that have their full window or wait for it, with the functions that end their turns. */
  readonly #large = new WeakMap<Http2Stream, (() => void) | undefined>();
  readonly #waiting = new Set<Http2Stream>();
  readonly #admitted = new Set<Http2Stream>();
  #silentChecks = 0;
  /** The last stream whose data may be on the way in front of the next data of an admitted request. */
  #lastAhead = Infinity;
  readonly #ping: () => void;
  #isPinged = false;
  #openChecks = 0;
  #checking: NodeJS.Timeout | undefined;

  /** @param ping sends a ping, whose answer must be reported to `pingAnswered` */
  constructor(ping: () => void) {
    this.#ping = ping;
  }

  /** A part of a request has arrived, and more will follow. */
  received(stream: Http2Stream): void {
    const missingBytes = stream.reader.missingBytes ?? stream.missingBytes;
    if (this.#admitted.has(stream)) this.#advanced();
    // A client on a slow link serves its streams in turns, so the admitted ones may be silent for seconds.
    else if (stream.id <= this.#lastAhead && missingBytes !== undefined && missingBytes > 0) this.#silentChecks = 0;
    const receivedBytes = streamWindowBytes - stream.receiveWindow;
    // A client need not use the last bytes of its window.
    if (receivedBytes <= smallRequestBytes / 2 || this.#large.has(stream)) return;
    this.#large.set(stream, this.#admit(stream, receivedBytes, missingBytes));
  }

  /** A request was answered or cancelled. */
  release(stream: Http2Stream): void {
    const release = this.#large.get(stream);
    if (release === undefined) return;
    this.#waiting.delete(stream);
    this.#admitted.delete(stream);
    release();
    this.#stopIfIdle();
  }

  /** The client now knows which requests are admitted. Streams after `lastStream` do not delay these, unless they are stuck. */
  pingAnswered(lastStream: number): void {
    this.#isPinged = false;
    this.#lastAhead = Math.min(this.#lastAhead, lastStream);
  }

  #advanced(): void {
    this.#silentChecks = 0;
    this.#lastAhead = Infinity;
  }

  #admit(stream: Http2Stream, receivedBytes: number, missingBytes: number | undefined): (() => void) | undefined {
    // A request without a length, such as a stream of renewals, may never end.
    if (missingBytes === undefined) return void widen(stream);
    if (this.#openChecks > 0) widen(stream);
    else this.#waiting.add(stream);
    const release = this.#requests.admit({
      sizeBytes: receivedBytes + missingBytes,
      receive: () => {
        if (this.#waiting.delete(stream)) this.#admitted.add(stream);
        this.#advanced();
        widen(stream);
      },
      hasArrived: () => stream.hasRequest,
    });
    if (this.#waiting.size > 0) this.#checking ??= setInterval(() => this.#check(), checkMs).unref();
    return release;
  }

  #check(): void {
    if (this.#openChecks > 0) this.#openChecks -= 1;
    else if (this.#waiting.size > 0 && !this.#isPinged) this.#countSilence();
    this.#stopIfIdle();
  }

  #stopIfIdle(): void {
    if (this.#waiting.size > 0 || this.#openChecks > 0) return;
    clearInterval(this.#checking);
    this.#checking = undefined;
  }

  #countSilence(): void {
    if ([...this.#admitted].every(({ hasRequest }) => hasRequest)) return;
    if (++this.#silentChecks > stuckChecks) return this.#open();
    this.#isPinged = true;
    this.#ping();
  }

  #open(): void {
    this.#openChecks = openChecks;
    for (const stream of this.#waiting) widen(stream);
    this.#waiting.clear();
  }
}

const widened = new WeakSet<Http2Stream>();

/** Gives a stream its full window. */
export function widen(stream: Http2Stream): void {
  if (stream.hasRequest || stream.isClosed || widened.has(stream)) return;
  widened.add(stream);
  stream.connection.write(frameTypes.window, 0, stream.id, numbers(streamWindowBytes - smallRequestBytes));
}
