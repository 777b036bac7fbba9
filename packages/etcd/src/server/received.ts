const none: Buffer = Buffer.alloc(0);

/** Collects the parts of a message. The time and the memory depend on the number of bytes, however small the parts are. */
export class Received {
  /** The bytes that were added and not yet taken. */
  bytes = none;
  /** The unused memory behind `bytes`. */
  #spareBytes = 0;

  add(part: Buffer): void {
    const { length } = this.bytes;
    if (length === 0) {
      this.bytes = part;
      this.#spareBytes = 0;
      return;
    }
    if (part.length > this.#spareBytes) {
      const larger = Buffer.allocUnsafe(2 * length + part.length);
      larger.set(this.bytes);
      this.bytes = larger;
      this.#spareBytes = larger.length - length;
    }
    this.bytes = Buffer.from(this.bytes.buffer, this.bytes.byteOffset, length + part.length);
    this.bytes.set(part, length);
    this.#spareBytes -= part.length;
  }

  /** Removes the first bytes. Later parts do not overwrite them. */
  take(length: number): Buffer {
    const { bytes } = this;
    this.bytes = length === bytes.length ? none : bytes.subarray(length);
    return bytes.subarray(0, length);
  }
}
