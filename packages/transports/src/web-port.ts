/**
 * Carries frames by message ports alone, between the workers of a page without shared memory.
 *
 * The queue of a port is unlimited, so each path has a limit of its own: a receiver regularly reports how many bytes it
 * has taken, and a sender drops what exceeds the limit.
 */
import { limits } from "@synod/protocol";
import { postFrame, type FramePort } from "./posted-frame.ts";
import { newTransportCounters, type Endpoint, type TakeFrame, type Transport } from "./transport.ts";

/** A message port of a browser. Node's message ports fit this type, too. */
export interface WebPort extends FramePort {
  addEventListener(type: "message", listener: (event: object) => void): void;
  start(): void;
  close(): void;
}

export interface WebPortOptions {
  /**
   * The limit for bytes that were sent to an endpoint and are not taken yet. Frames above it are dropped. Both ends
   * need the same limit.
   */
  readonly pathBytes?: number;
}

interface Path {
  readonly port: WebPort;
  /** Bytes that were sent, and that the other end has not reported as taken. */
  waitingBytes: number;
  /** Bytes that were taken here, but not reported to the other end yet. */
  takenBytes: number;
  /** Frames that arrived before there was a receiver. */
  readonly early: Uint8Array[];
}

export class WebPortTransport implements Transport {
  readonly counters = newTransportCounters();
  readonly #pathBytes: number;
  readonly #paths = new Map<Endpoint, Path>();
  #take: TakeFrame | undefined;
  #closed = false;

  constructor({ pathBytes = limits.pathBytes }: WebPortOptions = {}) {
    this.#pathBytes = pathBytes;
  }

  /** Opens the path to an endpoint, replacing an existing one. */
  connect(endpoint: Endpoint, port: WebPort): void {
    this.disconnect(endpoint);
    if (this.#closed) {
      port.close();
      return;
    }
    const path: Path = { port, waitingBytes: 0, takenBytes: 0, early: [] };
    this.#paths.set(endpoint, path);
    port.addEventListener("message", (event) => this.#hear(endpoint, path, "data" in event ? event.data : undefined));
    port.start();
  }

  disconnect(endpoint: Endpoint): void {
    this.#paths.get(endpoint)?.port.close();
    this.#paths.delete(endpoint);
  }

  send(to: Endpoint, frame: Uint8Array<ArrayBuffer>): boolean {
    const path = this.#paths.get(to);
    const sizeBytes = frame.length;
    if (path === undefined || !this.#hasRoom(path, sizeBytes)) {
      this.counters.droppedFrames += 1;
      return false;
    }
    path.waitingBytes += sizeBytes;
    postFrame(path.port, frame);
    this.counters.sentFrames += 1;
    this.counters.sentBytes += sizeBytes;
    return true;
  }

  receive(take: TakeFrame): void {
    this.#take = take;
    // Frames are delivered in a later microtask, so that `send` never calls the receiver.
    queueMicrotask(() => {
      for (const [endpoint, path] of this.#paths) {
        for (const frame of path.early.splice(0)) this.#arrive(endpoint, path, frame);
      }
    });
  }

  close(): void {
    this.#closed = true;
    for (const endpoint of [...this.#paths.keys()]) this.disconnect(endpoint);
  }

  /** The receiver does not report less than a quarter of the limit, so those bytes must not keep a large frame out forever. */
  #hasRoom({ waitingBytes }: Path, sizeBytes: number): boolean {
    return (waitingBytes < this.#pathBytes / 4 ? 0 : waitingBytes) + sizeBytes <= this.#pathBytes;
  }

  #hear(endpoint: Endpoint, path: Path, said: unknown): void {
    if (this.#paths.get(endpoint) !== path) return;
    if (typeof said === "number") path.waitingBytes -= said;
    else if (!(said instanceof Uint8Array)) this.counters.refusedFrames += 1;
    else if (this.#take === undefined || path.early.length > 0) path.early.push(said);
    else this.#arrive(endpoint, path, said);
  }

  #arrive(endpoint: Endpoint, path: Path, frame: Uint8Array): void {
    if (this.#paths.get(endpoint) !== path) return;
    path.takenBytes += frame.length;
    if (path.takenBytes >= this.#pathBytes / 4) {
      path.port.postMessage(path.takenBytes);
      path.takenBytes = 0;
    }
    this.counters.receivedFrames += 1;
    this.counters.receivedBytes += frame.length;
    this.#take?.(frame, endpoint);
  }
}
