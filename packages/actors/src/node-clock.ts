/**
 * The time of a node, in memory that its threads share. It is the machine's time of day, until the node has compared that with other
 * nodes. From then on it runs on a clock that cannot jump, so no thread uses a jump before the others have confirmed it.
 */
import type { TimeSource } from "@synod/node-state/internal";
import { hrtime } from "node:process";

const field = { source: 0, offsetMs: 1, firstDeadlineMs: 2, end: 3 } as const;
const source = { own: 0n, steady: 1n, none: 2n } as const;

/** The user's modules may replace it. */
const ownClock = Date.now;

/** Milliseconds on a clock that never jumps, and is the same in all threads. */
export function steadyMs(): number {
  const [seconds, nanoseconds] = hrtime();
  return 1000 * seconds + nanoseconds / 1e6;
}

export function newClockMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(field.end * BigInt64Array.BYTES_PER_ELEMENT);
}

export class NodeClock implements TimeSource {
  readonly memory: SharedArrayBuffer;
  readonly #fields: BigInt64Array;

  constructor(memory = newClockMemory()) {
    this.memory = memory;
    this.#fields = new BigInt64Array(memory);
  }

  /** In whole milliseconds since 1970; 0 while it lacks the time. */
  readonly wallClock = (): number => {
    const present = Atomics.load(this.#fields, field.source);
    if (present === source.own) return ownClock();
    if (present === source.none) return 0;
    return Math.floor(steadyMs()) + Number(Atomics.load(this.#fields, field.offsetMs));
  };

  readonly lacksTime = (): boolean => Atomics.load(this.#fields, field.source) === source.none;

  /** The time less `steadyMs`, if it runs on that clock. */
  get offsetMs(): number | undefined {
    if (Atomics.load(this.#fields, field.source) !== source.steady) return undefined;
    return Number(Atomics.load(this.#fields, field.offsetMs));
  }

  runAt(offsetMs: number): void {
    Atomics.store(this.#fields, field.offsetMs, BigInt(Math.round(offsetMs)));
    Atomics.store(this.#fields, field.source, source.steady);
  }

  followOwnClock(): void {
    Atomics.store(this.#fields, field.source, source.own);
  }

  forgetTime(): void {
    Atomics.store(this.#fields, field.source, source.none);
  }

  /** The earliest deadline of a key; `Infinity` for none. The replica tells it to the proposer. */
  get firstDeadlineMs(): number {
    return Number(Atomics.load(this.#fields, field.firstDeadlineMs)) || Infinity;
  }

  set firstDeadlineMs(atMs: number) {
    Atomics.store(this.#fields, field.firstDeadlineMs, atMs === Infinity ? 0n : BigInt(atMs));
  }
}
