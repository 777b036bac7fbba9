/**
 * Sends frames as the threads of one process do: long parts stay in shared memory, and the frame refers to them. The real
 * code of both ends replaces the parts by references and finds them again.
 */
import { SharedPartsReceiver, SharedPartsSender } from "@synod/transports/internal";
import { crc32c, joinedParts, type Reference } from "@synod/wire/internal";

interface ReferringFrame {
  readonly frame: Uint8Array;
  readonly references: readonly Reference[];
}

export class SharedPath {
  readonly #receiver = new SharedPartsReceiver();
  readonly #sender = new SharedPartsSender((buffer) => this.#receiver.add(buffer));

  /** The frame as the receiver gets it. */
  carry(parts: readonly Uint8Array[]): ReferringFrame {
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    const shortened = this.#sender.shorten(parts, sizeBytes);
    const frame = joinedParts(shortened.parts);
    if (shortened.references === 0) return { frame, references: [] };
    const restored = this.#receiver.restore(frame, shortened.references, () => false);
    if (restored === undefined) throw new Error("a frame refers to a buffer that its receiver does not have");
    return restored;
  }
}

/** The checksum of the frame as it would be with all its parts in it. Hosts without shared memory get the same one. */
export function wholeChecksum(frame: Uint8Array, references: readonly Reference[]): number {
  let checksum = 0;
  let start = 0;
  for (const { at, bytes } of references) {
    checksum = crc32c(bytes, 0, bytes.length, crc32c(frame, start, at, checksum));
    start = at;
  }
  return crc32c(frame, start, frame.length, checksum);
}
