/**
 * CRC-32C, the Castagnoli checksum (RFC 3720 §12.1). Every frame and every log record has one, so it is computed eight
 * bytes at a time, and sixteen for long inputs.
 *
 * Slicing: the checksum of several bytes is the exclusive or of one table entry per byte, where table k gives the
 * contribution of a byte that is followed by k more (Kounavis and Berry, *A Systematic Approach to Building High
 * Performance Software-Based CRC Generators*, 2005). `crc32c-long.ts` makes long inputs short first.
 */
import { dividedBytes, remainderOf } from "./crc32c-long.ts";

/** The polynomial 0x1EDC6F41, bit-reversed. */
const polynomial = 0x82f63b78;
const slices = 16;
const half = 8;
/** From this many bytes on, it is worth creating a view that reads four bytes at a time. */
const longBytes = 1024;

/** All tables in one array, with 256 entries each: entry `k * 256 + b` is for byte b followed by k zero bytes. */
const tables = newTables();

function newTables(): Int32Array {
  const entries = new Int32Array(slices * 256);
  for (let byte = 0; byte < 256; byte++) {
    let checksum = byte;
    for (let bit = 0; bit < 8; bit++) checksum = (checksum >>> 1) ^ (checksum & 1 ? polynomial : 0);
    entries[byte] = checksum;
  }
  for (let i = 256; i < entries.length; i++) {
    const shorter = entries[i - 256] ?? 0;
    entries[i] = (shorter >>> 8) ^ (entries[shorter & 0xff] ?? 0);
  }
  return entries;
}

/**
 * The CRC-32C of the bytes from `start` to `end`, from 0 to 2^32 - 1.
 *
 * @param seed the checksum of the bytes before these, when a checksum is computed in parts
 */
export function crc32c(bytes: Uint8Array, start = 0, end = bytes.length, seed = 0): number {
  if (start < 0 || end > bytes.length) throw new RangeError(`bytes ${start} to ${end} of ${bytes.length}`);
  let at = start;
  let checksum = ~seed;
  while (end - at >= dividedBytes) {
    const part = remainderOf(bytes, at, end, checksum);
    if (part === undefined) break;
    checksum = withTables(part.remainder, 0, part.remainder.length, 0);
    at += part.count;
  }
  return ~withTables(bytes, at, end, checksum) >>> 0;
}

/** Goes on with an inverted checksum. */
function withTables(bytes: Uint8Array, start: number, end: number, before: number): number {
  const table = tables;
  const isLong = end - start >= longBytes;
  let checksum = isLong ? manyAtOnce(bytes, start, end, before) : before;
  let at = isLong ? end - ((end - start) % slices) : start;
  // `?? 0` never applies. It costs nothing, because a typed array checks its bounds anyway.
  for (const whole = end - half; at <= whole; at += half) {
    checksum =
      (table[1792 + ((checksum & 0xff) ^ (bytes[at] ?? 0))] ?? 0) ^
      (table[1536 + (((checksum >>> 8) & 0xff) ^ (bytes[at + 1] ?? 0))] ?? 0) ^
      (table[1280 + (((checksum >>> 16) & 0xff) ^ (bytes[at + 2] ?? 0))] ?? 0) ^
      (table[1024 + ((checksum >>> 24) ^ (bytes[at + 3] ?? 0))] ?? 0) ^
      (table[768 + (bytes[at + 4] ?? 0)] ?? 0) ^
      (table[512 + (bytes[at + 5] ?? 0)] ?? 0) ^
      (table[256 + (bytes[at + 6] ?? 0)] ?? 0) ^
      (table[bytes[at + 7] ?? 0] ?? 0);
  }
  for (; at < end; at++) checksum = (checksum >>> 8) ^ (table[(checksum ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return checksum;
}

/** Continues a checksum while at least sixteen bytes are left. */
function manyAtOnce(bytes: Uint8Array, start: number, end: number, before: number): number {
  const table = tables;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let checksum = before;
  for (let at = start; at + slices <= end; at += slices) {
    const first = checksum ^ view.getInt32(at, true);
    const second = view.getInt32(at + 4, true);
    const third = view.getInt32(at + 8, true);
    const fourth = view.getInt32(at + 12, true);
    checksum =
      (table[3840 + (first & 0xff)] ?? 0) ^
      (table[3584 + ((first >>> 8) & 0xff)] ?? 0) ^
      (table[3328 + ((first >>> 16) & 0xff)] ?? 0) ^
      (table[3072 + (first >>> 24)] ?? 0) ^
      (table[2816 + (second & 0xff)] ?? 0) ^
      (table[2560 + ((second >>> 8) & 0xff)] ?? 0) ^
      (table[2304 + ((second >>> 16) & 0xff)] ?? 0) ^
      (table[2048 + (second >>> 24)] ?? 0) ^
      (table[1792 + (third & 0xff)] ?? 0) ^
      (table[1536 + ((third >>> 8) & 0xff)] ?? 0) ^
      (table[1280 + ((third >>> 16) & 0xff)] ?? 0) ^
      (table[1024 + (third >>> 24)] ?? 0) ^
      (table[768 + (fourth & 0xff)] ?? 0) ^
      (table[512 + ((fourth >>> 8) & 0xff)] ?? 0) ^
      (table[256 + ((fourth >>> 16) & 0xff)] ?? 0) ^
      (table[fourth >>> 24] ?? 0);
  }
  return checksum;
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
