import type { KeyRecord } from "@synod/client";
import { readEncodedPage, replyKind } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { RangeResponse } from "../src/messages/kv.ts";
import { encode } from "../src/protobuf/encode.ts";
import { keyValueOf } from "../src/services/conversions.ts";
import { encodeRecords } from "../src/messages/encode-records.ts";

/** The records as the store answers them. */
function pageOf(records: readonly KeyRecord[]) {
  const reply = new ByteWriter();
  reply.u8(replyKind.range);
  reply.integer(1);
  reply.integer(records.length);
  reply.u8(0);
  reply.u8(0);
  reply.u32(records.length);
  for (const { key, value, createRevision, modRevision, version, lease } of records) {
    reply.bytes(key);
    reply.bytes(value);
    for (const number of [createRevision, modRevision, version]) reply.integer(number);
    reply.u32(Number(lease & 0xffff_ffffn));
    reply.u32(Number(lease >> 32n));
  }
  return readEncodedPage(new ByteReader(reply.view())).records;
}

const key = Buffer.from("k");
const value = Buffer.from("v");
const plain = { key, value, createRevision: 2, modRevision: 300, version: 4, lease: 0n };
const numbered = (length: number) => Buffer.from(Array.from({ length }, (_, index) => index % 251));

test("a record has the bytes that Protocol Buffers prescribes", () => {
  const bytes = encodeRecords(pageOf([{ ...plain, lease: 2n ** 64n - 1n }]));
  expect(bytes.toString("hex")).toBe("1218 0a016b 1002 18ac02 2004 2a0176 30ffffffffffffffffff01".replaceAll(" ", ""));
});

test("records at each change of a number's length are encoded as by the general encoder", () => {
  const powers = Array.from({ length: 64 }, (_, bits) => 2n ** BigInt(bits)).flatMap((power) => [power - 1n, power]);
  const numbers = powers.map(Number).filter((number) => Number.isSafeInteger(number));
  const lengths = [0, 16_384].flatMap((from) => Array.from({ length: 150 }, (_, index) => Math.abs(from - index)));
  const records = [
    ...powers.map((lease) => ({ ...plain, lease })),
    ...numbers.map((number) => ({ ...plain, createRevision: number, modRevision: number, version: number })),
    ...lengths.map((length) => ({ ...plain, key: numbered(length) })),
    ...[...lengths, 1.5 * 2 ** 20].map((length) => ({ ...plain, value: numbered(length) })),
  ];
  const expected = encode(RangeResponse, { kvs: records.map(keyValueOf) });
  expect(encodeRecords(pageOf(records)).equals(expected)).toBe(true);
});

test("a page without records has no bytes and no last record", () => {
  expect([encodeRecords(pageOf([])).length, pageOf([]).at(-1)]).toEqual([0, undefined]);
});
