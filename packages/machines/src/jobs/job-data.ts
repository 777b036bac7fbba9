/** The data of a job as the machine stores it: plain data in bytes, as a string with one character for each byte. */
import { byteString } from "@synod/wire/internal";
import { readValue, throughBytes, writeValue } from "../data/value-bytes.ts";
import { jobLimits } from "./limits.ts";

/** Stands for the output of a schema that has accepted the data as they are. No value has this encoding. */
export const sameAsData = "";

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeData(data: unknown, maxBytes: number = jobLimits.dataBytes): string {
  const text = throughBytes(
    (writer) => writeValue(writer, data),
    ({ source, endOffset }) => byteString(source, 0, endOffset),
  );
  if (text.length <= maxBytes) return text;
  const advice = "store it elsewhere, and put its address into the job";
  throw new RangeError(`the data of a job may have ${maxBytes} bytes, and this has ${text.length}; ${advice}`);
}

/** @throws DecodeError */
export function decodeData(stored: string): unknown {
  return throughBytes((writer) => writer.rawText(stored), readValue);
}
