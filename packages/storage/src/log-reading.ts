/** Reads a log segment by segment. If the log's owner agrees, damaged segments are skipped. */
import { isDamage, type StorageError } from "./error.ts";
import type { AcceptsLoss, Recovery } from "./log.ts";
import type { CurrentSegment, SegmentFolder } from "./segment-folder.ts";
import type { SegmentReader } from "./segment-reader.ts";

/** A segment that no records are appended to any more. */
export interface OlderSegment {
  readonly number: number;
  readonly sizeBytes: number;
  readonly maxPosition: number;
}

export class LogReading {
  readonly older: OlderSegment[] = [];
  /** Records were lost and nothing is known about them. The role continues because it needs nothing from its log. */
  isForgotten = false;
  readonly #segments: SegmentFolder;
  readonly #last: number;
  readonly #visit: (record: Uint8Array) => void;
  readonly #acceptsLoss: AcceptsLoss | undefined;
  #records = 0;
  #sizeBytes = 0;
  #tornBytes = 0;
  #damage: StorageError | undefined;

  constructor(
    segments: SegmentFolder,
    last: number,
    visit: (record: Uint8Array) => void,
    acceptsLoss: AcceptsLoss | undefined,
  ) {
    this.#segments = segments;
    this.#last = last;
    this.#visit = visit;
    this.#acceptsLoss = acceptsLoss;
  }

  get recovery(): Recovery {
    const found = { records: this.#records, sizeBytes: this.#sizeBytes, tornBytes: this.#tornBytes };
    return this.#damage === undefined ? found : { ...found, damage: this.#damage };
  }

  readOlder(number: number): void {
    try {
      const reader = this.#segments.readOlder(number, this.#visit);
      this.#segments.requireComplete(reader);
      this.#count(reader);
      this.older.push({ number, sizeBytes: reader.sizeBytes, maxPosition: reader.maxPosition });
    } catch (cause) {
      this.#skipDamaged(number, cause);
    }
  }

  /** Returns the segment for the next records. It is a new segment if the last one is damaged. */
  readLast(): CurrentSegment {
    const last = this.#last;
    let current: CurrentSegment | undefined;
    try {
      current = this.#segments.openLast(last, this.#visit);
      this.#count(current.reader);
      this.#tornBytes = current.tornBytes;
      this.#segments.enclose(last - this.older.length, last);
      return current;
    } catch (cause) {
      current?.file.close();
      this.#skipDamaged(last, cause);
      this.#segments.enclose(last + 1 - this.older.length, last);
      return this.#segments.create(last + 1, [], 0);
    }
  }

  #count({ records, recordBytes }: SegmentReader): void {
    this.#records += records;
    this.#sizeBytes += recordBytes;
  }

  /** Skips the rest of a damaged segment. Its file is removed when its slots are trimmed, like any other. */
  #skipDamaged(number: number, cause: unknown): void {
    if (this.#acceptsLoss === undefined || !isDamage(cause)) throw cause;
    const through = this.#segments.positionBefore(number + 1, this.#last);
    if (!this.#acceptsLoss(through)) throw cause;
    this.#damage ??= cause;
    this.isForgotten ||= through === undefined;
    this.older.push({ number, sizeBytes: 0, maxPosition: through ?? 0 });
  }
}
