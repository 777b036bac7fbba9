/**
 * An endless stream of messages, which the members of a cluster or the threads of the floor send and receive. Counts
 * the received messages and measures their latency.
 */
import type { VisitMessage, WriteMessage } from "@synod/client";
import { createHistogram, performance, type RecordableHistogram } from "node:perf_hooks";

export interface StreamSettings {
  readonly nodes: number;
  /** The number of members that send. All members receive every message. */
  readonly senders: number;
  /** The size of each message. It is at least 8 bytes, because a message contains the time at which it was written. */
  readonly payloadBytes: number;
}

export interface Stream {
  /** Counts the messages that each member receives. */
  readonly viewers: readonly Viewer[];
  /** Sends until the returned function is called, which resolves when every message has arrived. */
  send(failed: (reason: unknown) => void): () => Promise<void>;
}

/** Of small messages, only one of this many is timed. */
const clockEach = 1024;
const nanosecondsPerMs = 1e6;

/** Returns a function that writes the whole content of a message. */
export function newWriter(sizeBytes: number): WriteMessage {
  const source = new Uint8Array(sizeBytes).fill(1);
  let now = 0;
  return (view, at, index) => {
    if (sizeBytes >= clockEach || index % clockEach === 0) now = performance.now();
    if (sizeBytes > 16) new Uint8Array(view.buffer, view.byteOffset + at, sizeBytes).set(source);
    else view.setFloat64(at + sizeBytes - 8, index);
    view.setFloat64(at, now);
  };
}

/** Counts the messages that arrive at one member. */
export class Viewer {
  readonly histogram: RecordableHistogram = createHistogram({ lowest: 1, highest: 60e9, figures: 3 });
  seen = 0;
  /** The sum of one byte of each message, which makes sure that every message is really read. */
  #sum = 0;
  #isTimed = false;

  /** Makes the next message count for the latency. */
  begin(): void {
    this.#isTimed = true;
  }

  readonly look: VisitMessage = (bytes, start) => {
    if (this.#isTimed) this.#time(bytes, start);
    this.#sum = (this.#sum + (bytes[start] ?? 0)) | 0;
    this.seen += 1;
  };

  #time(bytes: Uint8Array, start: number): void {
    this.#isTimed = false;
    const written = new DataView(bytes.buffer, bytes.byteOffset).getFloat64(start);
    this.histogram.record(Math.max(1, Math.round((performance.now() - written) * nanosecondsPerMs)));
  }
}
