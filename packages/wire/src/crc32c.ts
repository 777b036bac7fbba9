/** CRC-32C, the Castagnoli checksum (RFC 3720 §12.1). Every frame and every log record has one. */
// It is plain JavaScript, so it runs in threads, bundles and browsers.
import library from "crc-32/crc32c.js";

/** The polynomial 0x1EDC6F41, bit-reversed. */
const polynomial = 0x82f63b78;

/**
 * The CRC-32C of the bytes from `start` to `end`, from 0 to 2^32 - 1.
 *
 * @param seed the checksum of the bytes before these, when a checksum is computed in parts
 */
export function crc32c(bytes: Uint8Array, start = 0, end = bytes.length, seed = 0): number {
  if (start < 0 || end > bytes.length) throw new RangeError(`bytes ${start} to ${end} of ${bytes.length}`);
  return library.buf(end - start === bytes.length ? bytes : bytes.subarray(start, end), seed) >>> 0;
}

/**
 * The factors for appending 1, 2, 4, 8 ... bytes to a checksum. The first is x^8; each is the square of the one before.
 */
const longer = newFactors();

function newFactors(): readonly number[] {
  // Bit 31 stands for x^0.
  const factors = [1 << 23];
  for (let last = factors[0] ?? 0; factors.length < 32; factors.push(last)) last = times(last, last);
  return factors;
}

/**
 * Changes a checksum as if `count` zero bytes followed. The checksum of two parts together is `lengthened(first, bytes
 * of the second)` exclusive-or the checksum of the second.
 */
export function lengthened(checksum: number, count: number): number {
  let product = checksum;
  for (let left = count, power = 0; left > 0; left = Math.floor(left / 2), power++) {
    if (left % 2 === 1) product = times(product, longer[power] ?? 0);
  }
  return product >>> 0;
}

/** Multiplies two polynomials modulo the polynomial of the checksum. */
function times(one: number, other: number): number {
  let product = 0;
  let shifted = other;
  for (let bit = 31; bit >= 0; bit--) {
    if ((one >>> bit) & 1) product ^= shifted;
    shifted = (shifted >>> 1) ^ (shifted & 1 ? polynomial : 0);
  }
  return product;
}
