/**
 * Writes numbers of 64 bits as varints: seven bits in each byte, the lowest first. A number is given as two unsigned halves,
 * because each operation on a bigint allocates memory.
 */

export function varintBytes(low: number, high: number): number {
  const bits = high === 0 ? 32 - Math.clz32(low | 1) : 64 - Math.clz32(high);
  return Math.ceil(bits / 7);
}

/** Returns the offset behind the number. */
export function putVarint(bytes: Uint8Array, at: number, low: number, high: number): number {
  while (high !== 0 || low > 127) {
    bytes[at++] = (low & 127) | 128;
    low = ((high << 25) | (low >>> 7)) >>> 0;
    high >>>= 7;
  }
  bytes[at] = low;
  return at + 1;
}
