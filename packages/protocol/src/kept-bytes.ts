/**
 * How long a role may keep references to received bytes. The client copies a long request once, into memory that all
 * threads of the process share. The proposer, the acceptors and the learners refer to that copy, and only their state
 * machines have copies of their own. If nodes are separate processes, each node refers to the frame that it received
 * from the network.
 *
 * - Received bytes are never overwritten. The fields of a message are views, which may be kept for any time. Each of them
 *   keeps its whole buffer in memory: see `keptBytes`.
 * - The bytes in a message that a role sends or logs must not change. So a role never changes bytes that it has received,
 *   sent or logged, and a client that repeats a request sends a copy.
 * - Roles in one thread get the message itself, so a role never changes a message that it has sent or received.
 * - Transports and logs have copied or written the bytes that they are given when the call returns, unless threads share
 *   the memory. Then the caller may overwrite them.
 */

/**
 * Returns bytes that a role can keep for a long time. A limit on the length of a view would not limit the memory of its
 * frame, and a lying node could fill its frames with padding.
 */
export function keptBytes(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length < bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes;
}
