/** The time and the randomness that leaders wrote to the log for commands. */
import type { PartsReader } from "@synod/replica/internal";
import { twoTo32, type ByteWriter } from "@synod/wire/internal";

export class EarlierTime {
  /** In milliseconds since 1970. */
  now = 0;
  #low = 0;
  #high = 0;

  /** A new leader's clock may be behind, but the time in the log never goes back. */
  advance(nowMs: number, seed: number): void {
    this.now = Math.max(this.now, nowMs);
    this.#low = (this.#low ^ seed) >>> 0;
    this.#high = (this.#high ^ (seed / twoTo32)) >>> 0;
  }

  /** 53 random bits as a number from 0 to below 1. */
  readonly random = (): number => (this.#next() * 2 ** 21 + (this.#next() >>> 11)) / 2 ** 53;

  write(writer: ByteWriter): void {
    writer.integer(this.now);
    writer.u32(this.#low);
    writer.u32(this.#high);
  }

  static read(reader: PartsReader): EarlierTime {
    const time = new EarlierTime();
    time.now = reader.integer("time");
    time.#low = reader.u32("seed");
    time.#high = reader.u32("seed");
    return time;
  }

  /** A hash of a counter. */
  #next(): number {
    this.#low = (this.#low + 0x9e3779b9) >>> 0;
    return scrambled(scrambled(this.#low) ^ this.#high);
  }
}

function scrambled(bits: number): number {
  const once = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return (twice ^ (twice >>> 16)) >>> 0;
}
