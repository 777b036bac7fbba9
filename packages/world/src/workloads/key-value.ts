/**
 * The commands for the key-value store. They use few keys, so that clients conflict, and write each value only once, so
 * that every answer shows which write it saw.
 */
import { keyValueModel } from "@synod/linearizability";
import {
  encodeAppend,
  encodeCas,
  encodeDelete,
  encodeGet,
  encodePut,
  readInteger,
  readOk,
  readValue,
} from "@synod/store";
import type { ByteReader } from "@synod/wire";
import type { Randomness } from "../base/randomness.ts";
import type { Operation, Workload } from "./workload.ts";

const keys = ["a", "b", "c"];

/** Values are kept short. If clients only appended, the end of a run would be slower than its beginning. */
export const keyValueWorkload: Workload = {
  model: keyValueModel,
  next: (randomness, unique) => operationOn(randomness, `${unique};`),
};

/** Any operation on one of the keys. If it writes, it writes this token. */
export function operationOn(randomness: Randomness, token: string): Operation {
  const key = randomness.pick(keys);
  const luck = randomness.next();
  if (luck < 0.35) return get(key);
  if (luck < 0.6) return append(key, token);
  if (luck < 0.85) return put(key, token);
  if (luck < 0.9) return remove(key);
  return putIfAbsent(key, token);
}

export const get = (key: string): Operation => ({
  kind: "query",
  f: "get",
  key,
  value: null,
  encode: (writer) => encodeGet(writer, key),
  decode: readValue,
});

const append = (key: string, token: string): Operation => ({
  kind: "command",
  f: "append",
  key,
  value: token,
  encode: (writer) => encodeAppend(writer, key, token),
  decode: readInteger,
});

export const put = (key: string, token: string): Operation => ({
  kind: "command",
  f: "put",
  key,
  value: token,
  encode: (writer) => encodePut(writer, key, token),
  decode: readDone,
});

const remove = (key: string): Operation => ({
  kind: "command",
  f: "delete",
  key,
  value: null,
  encode: (writer) => encodeDelete(writer, key),
  decode: readInteger,
});

const putIfAbsent = (key: string, token: string): Operation => ({
  kind: "command",
  f: "cas",
  key,
  value: [null, token],
  encode: (writer) => encodeCas(writer, key, undefined, token),
  decode: readInteger,
});

function readDone(reader: ByteReader): string {
  readOk(reader);
  return "ok";
}
