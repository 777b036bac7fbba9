/**
 * The fingerprint of a run. If two runs have the same one, all their events were the same, including the last byte of
 * the last frame. It is calculated with whole numbers only, so that every JavaScript engine gets the same result.
 */
import { fold } from "./randomness.ts";

/** A tick of a process or of a client. */
export const tickKind = 1;

export class Fingerprint {
  #low = 0x9e3779b9;
  #high = 0x7f4a7c15;

  /** Adds an event: its kind, its time, and the number of the node or client. */
  add(kind: number, time: number, who: number): void {
    this.#low = fold(this.#low ^ kind, time >>> 0);
    this.#high = fold(this.#high ^ who, Math.floor(time / 2 ** 32) ^ this.#low);
  }

  addChecksum(checksum: number): void {
    this.#low = fold(this.#low, checksum);
  }

  /** 16 hexadecimal digits. */
  toString(): string {
    return [this.#high, this.#low].map((word) => word.toString(16).padStart(8, "0")).join("");
  }
}
