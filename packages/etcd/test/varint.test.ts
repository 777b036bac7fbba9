/** The expected bytes follow https://protobuf.dev/programming-guides/encoding/#varints. */
import { expect, test } from "vitest";
import { KeyValue } from "../src/messages/kv.ts";
import { encode } from "../src/protobuf/encode.ts";
import { varintBytes } from "../src/protobuf/varint.ts";

function varintOf(number: bigint): readonly number[] {
  if (number < 0n) return varintOf(2n ** 64n + number);
  return number < 128n ? [Number(number)] : [128 + Number(number % 128n), ...varintOf(number / 128n)];
}

const numbers = Array.from({ length: 64 }, (_, bits) => BigInt(bits))
  .flatMap((bits) => [2n ** bits, 2n ** (bits + 1n) - 1n, -(2n ** bits), 0xfedc_ba98_7654_3210n >> bits])
  .concat(1n - 2n ** 53n, -1n - 2n ** 32n);

test("zero takes one byte", () => expect(varintBytes(0, 0)).toBe(1));

test("a bigint of each length has the prescribed bytes, also with a sign", () => {
  for (const lease of numbers) expect([...encode(KeyValue, { lease })], `${lease}`).toEqual([48, ...varintOf(lease)]);
});

test("a number of each length has the prescribed bytes, also with a sign", () => {
  for (const version of numbers.map(Number).filter((number) => Number.isSafeInteger(number)))
    expect([...encode(KeyValue, { version })], `${version}`).toEqual([32, ...varintOf(BigInt(version))]);
});
