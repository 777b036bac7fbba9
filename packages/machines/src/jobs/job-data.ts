/** The data of a job as the machine stores it: plain data in bytes, as a string with one character for each byte. */
import { byteString, ByteReader, ByteWriter } from "@synod/wire/internal";
import { readValue, writeValue } from "../data/value-bytes.ts";
import { jobLimits } from "./limits.ts";

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeData(data: unknown, maxBytes: number = jobLimits.dataBytes): string {
  const writer = new ByteWriter(64);
  writeValue(writer, data);
  if (writer.length <= maxBytes) return byteString(writer.view());
  const advice = "store it elsewhere, and put its address into the job";
  throw new RangeError(`the data of a job may have ${maxBytes} bytes, and this has ${writer.length}; ${advice}`);
}

/** @throws DecodeError */
export function decodeData(stored: string): unknown {
  const bytes = new ByteWriter(stored.length);
  bytes.rawText(stored);
  return readValue(new ByteReader(bytes.view()));
}
