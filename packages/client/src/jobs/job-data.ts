/** The data of a job as the machine stores it: plain data in bytes, as a string with one character for each byte. */
import { jobLimits, readPlainData, writePlainData } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { Buffer } from "node:buffer";

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeData(data: unknown): string {
  const writer = new ByteWriter(64);
  writePlainData(writer, data);
  const { buffer, byteOffset, length } = writer.view();
  if (length <= jobLimits.dataBytes) return Buffer.from(buffer, byteOffset, length).toString("latin1");
  const advice = "store it elsewhere, and put its address into the job";
  throw new RangeError(`the data of a job may have ${jobLimits.dataBytes} bytes, and this has ${length}; ${advice}`);
}

/** @throws DecodeError */
export function decodeData(stored: string): unknown {
  return readPlainData(new ByteReader(Buffer.from(stored, "latin1")));
}
