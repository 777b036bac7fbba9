import type { KeyRecord } from "@synod/store/internal";
import { KeyValue } from "../src/messages/kv.ts";
import { encode } from "../src/protobuf/encode.ts";
import { keyValueOf } from "../src/services/conversions.ts";
import type { EncodedKeys } from "../src/snapshot/encoded-keys.ts";

/** A page of a snapshot, for records that no store has. */
export function encodeKeys(records: readonly KeyRecord[]): EncodedKeys {
  const messages = records.map((record) => encode(KeyValue, keyValueOf(record)));
  return {
    bytes: Buffer.concat(messages),
    sizes: messages.map(({ length }) => length),
    revisions: records.map(({ modRevision }) => modRevision),
    leases: [],
    lastKey: records.at(-1)?.key,
  };
}
