/**
 * A connection after the greeting. It carries frames in both directions, and limits how many bytes may wait for the
 * other end.
 */
import { limits } from "@synod/protocol";
import type { X509Certificate } from "node:crypto";
import { performance } from "node:perf_hooks";
import type { Endpoint } from "../transport.ts";
import { chainOf } from "./chain.ts";
import type { AnySocket } from "./port-socket.ts";
import type { ReadBudget } from "./read-budget.ts";
import { chunkOf, creditChunk, free, maxPooledBytes, mostCredit, StreamError, StreamReader } from "./stream.ts";

export interface ConnectionOptions {
  readonly socket: AnySocket;
  readonly endpoint: Endpoint;
  /** Identifies one run of the endpoint's process: after a restart it is another one. */
  readonly instance: string;
  /** The limit for bytes that were sent and that the other end has not taken yet. Frames above it are dropped. */
  readonly pathBytes: number;
  /** The largest frame that the other end may send. */
  readonly frameBytes: number;
  /** Shared by the connections of clients in other processes. */
  readonly readBudget?: ReadBudget | undefined;
  /** A frame has arrived. The receiver confirms it with `taken`. */
  readonly arrived: (frame: Uint8Array, connection: Connection) => void;
  /** Bytes of a frame have arrived, and more will follow. The first ones came `sinceMs` ago. */
  readonly receiving?: (sinceMs: number) => void;
  readonly heard: (text: string, connection: Connection) => void;
  /** The connection has ended. `why` is the reason if it is known. */
  readonly closed: (connection: Connection, why: string) => void;
}

/** A frame that takes this many milliseconds to arrive shows a congested connection. */
export const slowFrameMs = 100;
/** This end reports how many bytes it has taken each time they reach this fraction of the path's limit. */
const creditPart = 64;
/** A connection ends after this many ticks without a byte, because each end sends something at every tick. */
const patienceTicks = 5;

/**
 * The largest number of bytes that the other end may have sent before they are taken here. Its path may have a higher
 * limit than this one.
 */
const heldBytes = 2 * limits.pathBytes;

/** The bytes that a connection has carried since it began. */
export interface PathTraffic {
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** The bytes of all frames and texts that were sent, and how many of them the other end has reported as taken. */
export interface PathProgress {
  readonly sentBytes: number;
  readonly takenBytes: number;
}

export class Connection {
  readonly endpoint: Endpoint;
  readonly instance: string;
  readonly #options: ConnectionOptions;
  readonly #socket: AnySocket;
  #waitingBytes = 0;
  #takenBytes = 0;
  /**
   * Bytes of frames that arrived and are not taken yet, and bytes that were taken but not yet reported to the other
   * end.
   */
  #heldBytes = 0;
  #untoldBytes = 0;
  /** When the first bytes of the incomplete frame arrived. */
  #beganAt: number | undefined;
  #silentTicks = 0;
  #isQuiet = true;
  #why: string | undefined;

  constructor(options: ConnectionOptions) {
    this.endpoint = options.endpoint;
    this.instance = options.instance;
    this.#options = options;
    this.#socket = options.socket;
    const reader = new StreamReader(
      {
        frame: (bytes) => this.#arrive(bytes),
        text: (bytes) => this.#hear(bytes),
        taken: (sizeBytes) => this.#credited(sizeBytes),
      },
      options.frameBytes,
    );
    this.#socket.on("data", (chunk: Buffer) => {
      this.#silentTicks = 0;
      try {
        reader.read(chunk);
      } catch (failure) {
        if (!(failure instanceof StreamError)) throw failure;
        this.close(failure.message);
      }
      if (reader.missingBytes === 0) return;
      if (this.#beganAt === undefined) options.readBudget?.spend(this.#socket, reader.missingBytes);
      const now = performance.now();
      this.#beganAt ??= now;
      options.receiving?.(now - this.#beganAt);
    });
    this.#socket.on("error", ({ message }) => (this.#why ??= message));
    this.#socket.resume();
    this.#socket.on("close", () => options.closed(this, this.#why ?? "the other end closed the connection"));
  }

  /** Bytes that were sent and that the other end has not taken yet. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  get progress(): PathProgress {
    return { sentBytes: this.#takenBytes + this.#waitingBytes, takenBytes: this.#takenBytes };
  }

  /** The part of the waiting bytes that is still in this process. */
  get unsentBytes(): number {
    return this.#socket.destroyed ? 0 : this.#socket.writableLength;
  }

  /** The certificate of the other end, followed by those of its issuers. */
  get chain(): readonly X509Certificate[] {
    return chainOf(this.#socket);
  }

  get traffic(): PathTraffic {
    return { sentBytes: this.#socket.bytesWritten, receivedBytes: this.#socket.bytesRead };
  }

  /** @returns false when too many bytes wait for the other end, or when it would refuse so large a frame */
  send(frame: Uint8Array<ArrayBuffer>): boolean {
    const { length } = frame;
    if (length > limits.frameBytes || !this.#hasRoom(length)) return false;
    this.#write(chunkOf(frame));
    return true;
  }

  /** Sends a text besides the frames. @returns false when too many bytes wait for the other end */
  say(text: string): boolean {
    const bytes = Buffer.from(text);
    if (!this.#hasRoom(bytes.length)) return false;
    this.#write(chunkOf(bytes, "text"));
    return true;
  }

  /** Counts bytes of arrived frames as taken, so the other end may send as many again. */
  taken(sizeBytes: number): void {
    this.#heldBytes -= sizeBytes;
    this.#untoldBytes += sizeBytes;
    if (this.#untoldBytes >= this.#options.pathBytes / creditPart) this.#tellTaken();
  }

  /**
   * Called about once a second. Sends something if nothing else was sent, and closes the connection if nothing has
   * arrived for some time.
   */
  tick(): void {
    if (!this.#socket.isPaused()) this.#silentTicks += 1;
    if (this.#silentTicks > patienceTicks) return this.close("nothing has arrived from the other end");
    if (this.#isQuiet || this.#untoldBytes > 0) this.#tellTaken();
    this.#isQuiet = true;
  }

  close(why: string): void {
    this.#why ??= why;
    this.#socket.destroy();
  }

  #hasRoom(sizeBytes: number): boolean {
    if (this.#waitingBytes + sizeBytes > this.#options.pathBytes || this.#socket.destroyed) return false;
    this.#waitingBytes += sizeBytes;
    return true;
  }

  #hear(bytes: Uint8Array): void {
    this.#beganAt = undefined;
    if (this.#socket.destroyed) return;
    this.#heldBytes += bytes.length;
    this.taken(bytes.length);
    this.#options.heard(new TextDecoder().decode(bytes), this);
  }

  #arrive(frame: Uint8Array): void {
    this.#beganAt = undefined;
    if (this.#socket.destroyed) return;
    this.#heldBytes += frame.length;
    if (this.#heldBytes > heldBytes) throw new StreamError("it sent more than the limit of the path");
    this.#options.arrived(frame, this);
  }

  #credited(sizeBytes: number): void {
    if (sizeBytes > this.#waitingBytes) throw new StreamError("it reported more bytes as taken than were sent");
    this.#waitingBytes -= sizeBytes;
    this.#takenBytes += sizeBytes;
  }

  #tellTaken(): void {
    const sizeBytes = Math.min(this.#untoldBytes, mostCredit);
    this.#untoldBytes -= sizeBytes;
    this.#write(creditChunk(sizeBytes));
  }

  #write(chunk: Uint8Array): void {
    this.#isQuiet = false;
    if (chunk.length <= maxPooledBytes) this.#socket.write(chunk);
    else this.#socket.write(chunk, (failure) => void (failure ?? free(chunk)));
  }
}
