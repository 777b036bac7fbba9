/**
 * A copy with memory of its own, for bytes that are kept for long. A short buffer is usually a part of Node's pool, or of what a socket
 * has received. It would keep up to 64 KiB in memory, for each of thousands of watches or connections.
 */
export function unpooled(bytes: ArrayLike<number>): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer);
}
