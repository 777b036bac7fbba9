/**
 * The checksums of the answers that subscribers have got since the machine last changed. Each subscriber repeats its query every
 * second. With the checksum, the replica knows that the answer is the same without running the query.
 */
import { byteString, type ByteReader } from "@synod/wire/internal";

const maxBytes = 4 * 1024 * 1024;
/** An entry takes about this many bytes in addition to its key. */
const entryBytes = 64;

/** @param input is not advanced */
export function keyOfQuery(name: string, { source, offset, remaining }: ByteReader): string {
  return `${name.length} ${name}${byteString(source, offset, offset + remaining)}`;
}

export class AnswerChecksums {
  readonly #byKey = new Map<string, number>();
  #sizeBytes = 0;

  get(key: string): number | undefined {
    return this.#byKey.get(key);
  }

  /** Above the limit, nothing is added until the next change. */
  set(key: string, checksum: number): void {
    const sizeBytes = this.#sizeBytes + (this.#byKey.has(key) ? 0 : entryBytes + key.length);
    if (sizeBytes > maxBytes) return;
    this.#sizeBytes = sizeBytes;
    this.#byKey.set(key, checksum);
  }

  clear(): void {
    if (this.#sizeBytes === 0) return;
    this.#byKey.clear();
    this.#sizeBytes = 0;
  }
}
