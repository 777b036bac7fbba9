/**
 * Copies bytes into a new buffer of exactly their size. Watches and connections store such copies, because a short buffer is usually a
 * view of Node's buffer pool or of a socket's read buffer. A stored view keeps all of that in memory, up to 64 KiB.
 */
export function unpooled(bytes: ArrayLike<number>): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer);
}
