/** Collects the frames that a connection sends in one turn, so that they leave in one write. */
import { putUint32 } from "../uint32.ts";
import { frameHeadBytes } from "./frames.ts";

/** Longer contents are not copied, because each new buffer brings the next garbage collection nearer. */
const maxCopiedBytes = 4096;

interface Frame {
  readonly type: number;
  readonly flag: number;
  readonly stream: number;
  readonly content: Uint8Array;
}

export class Output {
  #frames: Frame[] = [];
  #copiedBytes = 0;
  sizeBytes = 0;

  /** The content must not change until it is sent. */
  add(type: number, flag: number, stream: number, content: Uint8Array): void {
    const { length } = content;
    this.#frames.push({ type, flag, stream, content });
    this.#copiedBytes += frameHeadBytes + (length > maxCopiedBytes ? 0 : length);
    this.sizeBytes += frameHeadBytes + length;
  }

  /** Removes all frames, and returns their bytes in parts. */
  take(): readonly Uint8Array[] {
    const bytes = Buffer.allocUnsafe(this.#copiedBytes);
    const parts: Uint8Array[] = [];
    let start = 0;
    let at = 0;
    for (const { type, flag, stream, content } of this.#frames) {
      const { length } = content;
      putUint32(bytes, at, length * 256 + type);
      bytes[at + 4] = flag;
      putUint32(bytes, at + 5, stream);
      at += frameHeadBytes;
      if (length > maxCopiedBytes) {
        parts.push(bytes.subarray(start, at), content);
        start = at;
      } else {
        bytes.set(content, at);
        at += length;
      }
    }
    if (start < at) parts.push(start === 0 ? bytes : bytes.subarray(start));
    this.#frames = [];
    this.#copiedBytes = this.sizeBytes = 0;
    return parts;
  }
}
