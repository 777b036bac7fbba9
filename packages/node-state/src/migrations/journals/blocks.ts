/** Bytes to which more are appended. What is there never moves or changes, so a snapshot may refer to it. */
import { partBytes } from "@synod/replica/internal";

const minBlockBytes = 256;
/** Beyond this size, blocks are cut from slabs. */
const largeBytes = 4 * 1024 * 1024;
/** glibc returns only buffers of this size to the system when they are freed. Untouched pages take no memory. */
const slabBytes = 32 * 1024 * 1024;

export class Blocks {
  readonly #full: Uint8Array[] = [];
  #last = new Uint8Array(0);
  #usedBytes = 0;
  /** The memory for the next blocks. */
  #free = new Uint8Array(0);
  sizeBytes = 0;

  /** The present bytes, in parts of at most `partBytes`. */
  get parts(): readonly Uint8Array[] {
    return [...this.#full, this.#last.subarray(0, this.#usedBytes)];
  }

  append(bytes: Uint8Array): this {
    for (let at = 0; at < bytes.length;) {
      if (this.#usedBytes === this.#last.length) this.#addBlock();
      const count = Math.min(bytes.length - at, this.#last.length - this.#usedBytes);
      this.#last.set(bytes.subarray(at, at + count), this.#usedBytes);
      this.#usedBytes += count;
      this.sizeBytes += count;
      at += count;
    }
    return this;
  }

  /** A snapshot records where its parts end. So that equal journals give equal snapshots, this depends only on the size. */
  #addBlock(): void {
    if (this.#usedBytes > 0) this.#full.push(this.#last);
    const blockBytes = Math.min(partBytes, Math.max(minBlockBytes, this.sizeBytes));
    if (this.#free.length === 0) this.#free = new Uint8Array(this.sizeBytes < largeBytes ? blockBytes : slabBytes);
    this.#last = this.#free.subarray(0, blockBytes);
    this.#free = this.#free.subarray(blockBytes);
    this.#usedBytes = 0;
  }
}
