/**
 * A transaction that writes one key and does nothing else. Every put of an etcd client is such a transaction. This
 * class reads it without creating objects for its parts, which would take longer than the put itself.
 */
import { limits } from "@synod/protocol";
import type { ByteReader } from "@synod/wire";

/** The bytes before the key in `store-format.ts`: two counts, the kind of the operation, and the length of the key. */
const headBytes = 13;
/** The bytes after the value: flags, the lease, and the number of operations for the failure case. */
const tailBytes = 13;

export class SinglePut {
  /** The offsets of key and value in the source of the reader. */
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  /**
   * Reads the rest of a command. If it is any other transaction, or an invalid one, this returns false and reads
   * nothing.
   */
  read(command: ByteReader, maxKeyBytes: number): boolean {
    const { numbers, offset, remaining } = command;
    const end = offset + remaining;
    if (remaining < headBytes + 4 + tailBytes) return false;
    if (numbers.getUint32(offset, true) !== 0 || numbers.getUint32(offset + 4, true) !== 1) return false;
    if (numbers.getUint8(offset + 8) !== 0) return false;
    const keyBytes = numbers.getUint32(offset + 9, true);
    const keyEnd = offset + headBytes + keyBytes;
    if (keyBytes > maxKeyBytes || keyEnd + 4 + tailBytes > end) return false;
    const valueBytes = numbers.getUint32(keyEnd, true);
    const valueEnd = keyEnd + 4 + valueBytes;
    if (keyBytes + valueBytes > limits.largeStoredBytes || valueEnd + tailBytes !== end) return false;
    for (let at = valueEnd; at < end; at++) if (numbers.getUint8(at) !== 0) return false;
    this.keyStart = offset + headBytes;
    this.keyEnd = keyEnd;
    this.valueStart = keyEnd + 4;
    this.valueEnd = valueEnd;
    command.skip(remaining, "transaction");
    return true;
  }
}
