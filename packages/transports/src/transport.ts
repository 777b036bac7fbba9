/**
 * A transport moves frames between endpoints, and does not know their contents. An endpoint is a place where roles
 * live: a thread, a process or a page.
 *
 * Like a network, it may lose, duplicate, delay and reorder frames. It never changes a frame, and never blocks. It
 * drops and counts frames that it cannot take.
 */

import type { Reference } from "@synod/wire";

/** A number that names an endpoint within a cluster. */
export type Endpoint = number;

export interface TransportCounters {
  sentFrames: number;
  sentBytes: number;
  receivedFrames: number;
  receivedBytes: number;
  /** Frames that were not sent, because there was no path to the endpoint, or too many bytes waited on it. */
  droppedFrames: number;
  /** Messages that arrived and were not frames. */
  refusedFrames: number;
}

export function newTransportCounters(): TransportCounters {
  return { sentFrames: 0, sentBytes: 0, receivedFrames: 0, receivedBytes: 0, droppedFrames: 0, refusedFrames: 0 };
}

/**
 * Receives a frame, which it may keep. `from` is the endpoint at the other end of the path, whatever the frame itself
 * contains.
 *
 * @param references the parts of the frame that were not copied into it, because they are in memory that threads share. Only
 * frames that were sent by `sendParts` have any
 */
export type TakeFrame = (frame: Uint8Array, from: Endpoint, references?: readonly Reference[]) => void;

export interface Transport {
  /**
   * Sends a frame. It arrives later, never before this call returns. The transport owns its buffer from now on, so the
   * caller must not use it again. This method must not throw: a transport drops a frame that it cannot send.
   *
   * @returns false when the frame was dropped
   */
  send(to: Endpoint, frame: Uint8Array<ArrayBuffer>): boolean;
  /**
   * Sends a frame that is given in parts. The parts are copied, so the caller keeps their buffers. Only long parts in memory
   * that threads share are not copied, and must never change. This method is optional: some transports need each frame in
   * one buffer.
   *
   * @param mayWait whether the receiver may read the frame later, when it wakes for another reason
   */
  sendParts?(to: Endpoint, parts: readonly Uint8Array[], mayWait?: boolean): boolean;
  /** Sets the function that receives frames. Frames that arrive earlier are kept, up to the limit of the path. */
  receive(take: TakeFrame): void;
  readonly counters: Readonly<TransportCounters>;
  /** Closes all paths. After this, `send` drops frames, and nothing arrives. */
  close(): void;
}
