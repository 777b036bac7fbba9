/** The data of a job as the machine stores it: plain data in bytes, as a string with one character for each byte. */
import { readValue, throughBytes, writeExact, type SizeLimit } from "@synod/values/internal";
import { byteString } from "@synod/wire/internal";
import { jobLimits } from "../limits.ts";

/** Stands for the output of a schema that has accepted the data as they are. No value has this encoding. */
export const sameAsData = "";

const dataLimit: SizeLimit = {
  maxBytes: jobLimits.dataBytes,
  refusal() {
    const advice = "store it elsewhere, and put its address into the job";
    return new RangeError(`the data of a job may have ${jobLimits.dataBytes} bytes, and this has more; ${advice}`);
  },
};

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeData(data: unknown, limit: SizeLimit = dataLimit): string {
  return throughBytes(
    (writer) => writeExact(writer, data, limit),
    ({ source, endOffset }) => byteString(source, 0, endOffset),
  );
}

/** @throws DecodeError */
export function decodeData(stored: string): unknown {
  return throughBytes((writer) => writer.rawText(stored), readValue);
}
