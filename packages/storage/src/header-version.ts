import { crc32c, setU32, u32 } from "@synod/wire";

const versionAt = 8;

/**
 * Whether the header of a segment or snapshot has another format version. If its checksum fits once `version` is put back, only the
 * number is damaged.
 *
 * @param checksumAt the offset of the checksum, which covers all bytes before it
 */
export function isOfOtherVersion(header: Uint8Array, version: number, checksumAt: number): boolean {
  if (u32(header, versionAt) === version) return false;
  if (header.length < checksumAt + 4) return true;
  const repaired = Uint8Array.from(header.subarray(0, checksumAt));
  setU32(repaired, versionAt, version);
  return u32(header, checksumAt) !== crc32c(repaired, 0, checksumAt);
}
