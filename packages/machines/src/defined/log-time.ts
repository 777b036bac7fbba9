/** The time and the randomness that the leader has written to the log. */
import { encodeDue, hasCallOfKind, isOfClient, type PartsReader } from "@synod/replica/internal";
import { commandKind } from "@synod/store/internal";
import { twoTo32, type ByteWriter } from "@synod/wire/internal";
import { callKind, encodeTime } from "./calls.ts";

/** The clock and the randomness of a node. They only decide what it proposes. */
export interface TimeSource {
  /** In milliseconds since 1970. */
  readonly wallClock: () => number;
  readonly random: () => number;
}

export function writeTime(command: ByteWriter, { wallClock, random }: TimeSource, kind?: number): void {
  encodeTime(command, wallClock(), Math.floor(random() * 2 ** 53), kind);
}

const timedKinds: ReadonlySet<number> = new Set([callKind.command, commandKind.timedTransaction]);

/** The entry that a leader proposes before a request that needs the time; undefined for any other request. */
export function timeEntryFor(request: Uint8Array, proposer: number, source: TimeSource): Uint8Array | undefined {
  if (!isOfClient(request) || !hasCallOfKind(request, true, timedKinds)) return undefined;
  return encodeDue(proposer, [(command) => writeTime(command, source)]);
}

/** The first entry of a new leader. It ends the keys whose deadline has passed while the cluster had no leader. */
export function firstEntryOf(proposer: number, source: TimeSource): Uint8Array {
  return encodeDue(proposer, [(command) => writeTime(command, source, callKind.timeIfDue)]);
}

export class LogTime {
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

  static read(reader: PartsReader): LogTime {
    const time = new LogTime();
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
