/**
 * Counts the waiting messages of each node and the size of their frames. The bytes of a message are views of its frame.
 * So a frame stays in memory as long as one of its messages waits.
 */
import { limits } from "@synod/protocol";

interface Share {
  messages: number;
  frameBytes: number;
  /** For each frame, the number of its messages that wait. */
  readonly frames: Map<ArrayBufferLike, number>;
}

export class Waiting {
  readonly #shares = new Map<number, Share>();

  /**
   * Whether another message of a node may wait. One frame may always wait, and more while all of them together are not
   * larger than the largest frame.
   */
  hasRoom(node: number, message: unknown): boolean {
    const { frameBytes = 0, frames } = this.#shares.get(node) ?? {};
    const frame = frameOf(message);
    if (frameBytes === 0 || frame === undefined || frames?.has(frame) === true) return true;
    return frameBytes + frame.byteLength <= limits.frameBytes;
  }

  add(node: number, message: unknown): void {
    const share = this.#shares.get(node) ?? { messages: 0, frameBytes: 0, frames: new Map<ArrayBufferLike, number>() };
    this.#shares.set(node, share);
    share.messages += 1;
    const frame = frameOf(message);
    if (frame === undefined) return;
    const before = share.frames.get(frame) ?? 0;
    share.frames.set(frame, before + 1);
    if (before === 0) share.frameBytes += frame.byteLength;
  }

  remove(node: number, message: unknown): void {
    const share = this.#shares.get(node);
    if (share === undefined) return;
    share.messages -= 1;
    if (share.messages === 0) this.#shares.delete(node);
    const frame = frameOf(message);
    if (frame === undefined) return;
    const left = (share.frames.get(frame) ?? 0) - 1;
    share.frames.set(frame, left);
    if (left > 0) return;
    share.frames.delete(frame);
    share.frameBytes -= frame.byteLength;
  }

  /** The node with the most waiting messages. `node` wins a tie. */
  most(node: number): number {
    let most = node;
    let mostMessages = this.#shares.get(node)?.messages ?? 0;
    for (const [other, { messages }] of this.#shares) {
      if (messages > mostMessages) {
        most = other;
        mostMessages = messages;
      }
    }
    return most;
  }

  clear(): void {
    this.#shares.clear();
  }
}

/**
 * The buffer of the frame from which a message came: the one behind its first field of bytes; undefined when it has
 * none.
 */
function frameOf(part: unknown): ArrayBufferLike | undefined {
  if (part instanceof Uint8Array) return part.buffer;
  if (typeof part !== "object" || part === null) return undefined;
  for (const each of Object.values(part)) {
    const frame = frameOf(each);
    if (frame !== undefined) return frame;
  }
  return undefined;
}
