/** Shows another thread whether the event loop of this one is blocked while it holds jobs or runs. */
import { performance } from "node:perf_hooks";
import { setImmediate, setTimeout } from "node:timers";

/** The fields of the shared memory. `beat` changes with each beat, and is `resting` while no beat is due. */
const field = { beat: 0, holders: 1, end: 2 } as const;
const resting = 0;

const beatMs = 200;
/** A worker needs several turns of the event loop to renew a lease, so a beat does, too. Then many short blocks count like a long one. */
const turnsOfBeat = 4;

export class LoopBeat {
  readonly memory: Int32Array = new Int32Array(new SharedArrayBuffer(4 * field.end));
  readonly #onBeat: () => void;
  #beat = resting;

  constructor(onBeat: () => void) {
    this.#onBeat = onBeat;
  }

  /** Beats until the returned function is called. The timer ends only at its next run, because short jobs call this very often. */
  hold(): () => void {
    let isHeld = true;
    Atomics.add(this.memory, field.holders, 1);
    if (this.#beat === resting) this.#beatAfter(0);
    return () => {
      if (isHeld) Atomics.sub(this.memory, field.holders, 1);
      isHeld = false;
    };
  }

  #beatAfter(turns: number): void {
    if (turns > 0) return void setImmediate(() => this.#beatAfter(turns - 1));
    if (!isHolding(this.memory)) return this.#show(resting);
    this.#show((this.#beat % 2 ** 30) + 1);
    setTimeout(() => this.#beatAfter(turnsOfBeat), beatMs).unref();
    this.#onBeat();
  }

  #show(beat: number): void {
    this.#beat = beat;
    Atomics.store(this.memory, field.beat, beat);
    Atomics.notify(this.memory, field.beat);
  }
}

export function isHolding(memory: Int32Array): boolean {
  return Atomics.load(memory, field.holders) > 0;
}

/**
 * Yields whenever the beat has stood still for another `blockedMs` while something is held.
 *
 * @param deadMs after this time without a beat, it yields nothing until the next one
 */
export async function* blocksOf(memory: Int32Array, blockedMs: number, deadMs: number): AsyncGenerator<void, never> {
  for (;;) {
    const beat = Atomics.load(memory, field.beat);
    const deadAtMs = performance.now() + (beat === resting ? 0 : deadMs);
    const isStill = async (timeMs: number): Promise<boolean> =>
      (await Atomics.waitAsync(memory, field.beat, beat, timeMs).value) === "timed-out";
    while (await isStill(performance.now() < deadAtMs ? blockedMs : Infinity)) if (isHolding(memory)) yield;
  }
}
