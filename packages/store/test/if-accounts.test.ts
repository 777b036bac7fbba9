import { ByteReader, ByteWriter, DecodeError } from "@synod/wire";
import { expect, test } from "vitest";
import { encodeSetQuota, encodeStatus, encodeWriteAccounts, readStatus } from "../src/format/administration.ts";
import { encodeIfAccounts } from "../src/format/if-accounts.ts";
import { encodePagedTransaction, readPagedReply } from "../src/format/paged-transactions.ts";
import { newStore } from "../src/machine.ts";

type Encode = (call: ByteWriter) => void;

const key = Buffer.from("a");
const put: Encode = (call) =>
  encodePagedTransaction(call, { compare: [], success: [{ kind: "put", key, value: key }], failure: [] });
const writeAccounts: Encode = (call) => encodeWriteAccounts(call, { version: 0, bytes: key });

function guarded(version: number, encode: Encode): Encode {
  return (call) => encodeIfAccounts(call, version, encode);
}

function readerOf(encode: Encode): ByteReader {
  const writer = new ByteWriter();
  encode(writer);
  return new ByteReader(writer.view());
}

function start() {
  const store = newStore();
  return {
    apply: (encode: Encode) => readerOf((reply) => store.apply(readerOf(encode), reply)),
    query: (encode: Encode) => readerOf((reply) => store.query(readerOf(encode), reply)),
  };
}

test("a call runs only while the accounts have its version", () => {
  const { apply, query } = start();
  expect(readPagedReply(apply(guarded(0, put))).revision).toBe(2);
  apply(writeAccounts);
  expect(() => readPagedReply(apply(guarded(0, put)))).toThrow("users or roles have changed");
  expect(() => readStatus(query(guarded(0, encodeStatus)))).toThrow("users or roles have changed");
  expect(readStatus(query(guarded(1, encodeStatus))).revision).toBe(2);
});

test.for<Encode>([writeAccounts, (call) => encodeSetQuota(call, 2 ** 30, true), guarded(0, put)])(
  "the condition hides no call that needs the permission to administer (%#)",
  (encode) => expect(() => start().apply(guarded(0, encode))).toThrow(DecodeError),
);

test("a write behind the condition wakes the long polls of its key", () => {
  const written: unknown[] = [];
  newStore().touches(readerOf(guarded(0, put)), (part, writes) => void (writes && written.push(part)));
  expect(written).toEqual(["a"]);
});
