import fc from "fast-check";
import { expect, test } from "vitest";
import { crc32c, lengthened } from "@synod/wire/internal";

const ascending = Uint8Array.from({ length: 32 }, (_, i) => i);

// RFC 3720 §B.4 prints the checksums byte by byte, least significant first.
const published: readonly (readonly [string, Uint8Array, number])[] = [
  ["the check value of the catalogue", new TextEncoder().encode("123456789"), 0xe3069283],
  ["nothing", new Uint8Array(0), 0],
  ["32 bytes of zeroes", new Uint8Array(32), 0x8a9136aa],
  ["32 bytes of ones", new Uint8Array(32).fill(0xff), 0x62a8ab43],
  ["32 ascending bytes", ascending, 0x46dd794e],
  ["32 descending bytes", ascending.toReversed(), 0x113fdb5c],
];

test.each(published)("%s", (_, bytes, checksum) => {
  expect(crc32c(bytes)).toBe(checksum);
});

/** The definition, a bit at a time. */
function bitwise(bytes: Uint8Array): number {
  let checksum = ~0;
  for (const byte of bytes) {
    checksum ^= byte;
    for (let bit = 0; bit < 8; bit++) checksum = (checksum >>> 1) ^ (checksum & 1 ? 0x82f63b78 : 0);
  }
  return ~checksum >>> 0;
}

test("matches the definition, for every cut and offset", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), fc.nat(300), (bytes, one, other) => {
      const start = Math.min(one, other, bytes.length);
      const end = Math.min(Math.max(one, other), bytes.length);
      expect(crc32c(bytes, start, end)).toBe(bitwise(bytes.subarray(start, end)));
    }),
  );
});

test.each([
  [0, 1023],
  [1, 1025],
  [3, 1050],
  [5, 3000],
  [0, 4096],
  [7, 4999],
  [3, 70_000],
  [1, 5000],
])("matches the definition for many bytes, from %i to %i", (start, end) => {
  const bytes = Uint8Array.from({ length: 70_001 }, (_, i) => (i * i) >> 3).subarray(1);
  expect(crc32c(bytes, start, end)).toBe(bitwise(bytes.subarray(start, end)));
});

test("may be computed in parts", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), (bytes, cut) => {
      const middle = Math.min(cut, bytes.length);
      expect(crc32c(bytes, middle, bytes.length, crc32c(bytes, 0, middle))).toBe(crc32c(bytes));
    }),
  );
});

test("refuses a range that is not within the bytes", () => {
  expect(() => crc32c(new Uint8Array(4), 0, 5)).toThrow(RangeError);
  expect(() => crc32c(new Uint8Array(4), -1, 4)).toThrow(RangeError);
});

test("the checksum of two parts can be calculated from theirs", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.uint8Array({ maxLength: 300 }), (first, second) => {
      const whole = crc32c(Uint8Array.from([...first, ...second]));
      expect((lengthened(crc32c(first), second.length) ^ crc32c(second)) >>> 0).toBe(whole);
    }),
  );
  const long = new Uint8Array(3_000_000).fill(7);
  expect((lengthened(crc32c(long), long.length) ^ crc32c(long)) >>> 0).toBe(crc32c(long, 0, long.length, crc32c(long)));
});
