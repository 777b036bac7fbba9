import type { ByteWriter } from "@synod/wire";

/** Calls `write`. If that throws, everything that it has written is removed. */
export function whole(writer: ByteWriter, write: () => void): void {
  const at = writer.length;
  try {
    write();
  } catch (failure) {
    writer.truncate(at);
    throw failure;
  }
}
