/** Computes checksums of a replica's state in small steps, while commands go on. */
import type { StateMachine } from "@synod/machines";
import { crc32c } from "@synod/wire";

/** The number of parts of a snapshot that are read at once. */
const partsAtOnce = 8;
/** A replay finds many comparisons in a row. Digests may take this long, and then a share of the time. */
const freeMs = 1000;
const maxShare = 0.25;

export class StateDigests {
  readonly #machine: StateMachine;
  readonly #later: (job: () => void) => void;
  readonly #nowMs: () => number;
  readonly #startMs: number;
  #spentMs = 0;
  #parts: Iterator<Uint8Array> | undefined;
  /** The processor time of the last digest. */
  lastMs = 0;

  constructor(machine: StateMachine, later: (job: () => void) => void, nowMs: () => number) {
    this.#machine = machine;
    this.#later = later;
    this.#nowMs = nowMs;
    this.#startMs = nowMs();
  }

  get isBusy(): boolean {
    return this.#parts !== undefined;
  }

  get hasTime(): boolean {
    return this.#spentMs <= freeMs + maxShare * (this.#nowMs() - this.#startMs);
  }

  get canBegin(): boolean {
    return !this.isBusy && this.hasTime;
  }

  /** @param failed gets the error of a machine that cannot save its state */
  begin(done: (digest: number) => void, failed: (failure: unknown) => void): void {
    let digest = 0;
    const before = this.#spentMs;
    /** Returns whether the state has more parts. */
    const read = (): boolean => {
      this.#parts ??= this.#machine.snapshot(true)[Symbol.iterator]();
      for (let left = partsAtOnce; left > 0; left--) {
        const part = this.#parts.next();
        if (part.done === true) return false;
        digest = crc32c(part.value, 0, part.value.length, digest);
      }
      return true;
    };
    const step = (): void => {
      const since = this.#nowMs();
      let hasMore: boolean;
      try {
        hasMore = read();
      } catch (failure) {
        this.abandon();
        return failed(failure);
      } finally {
        this.#spentMs += this.#nowMs() - since;
        this.lastMs = this.#spentMs - before;
      }
      const parts = this.#parts;
      if (hasMore) return this.#later(() => void (this.#parts === parts && step()));
      this.#parts = undefined;
      done(digest);
    };
    step();
  }

  abandon(): void {
    this.#parts?.return?.();
    this.#parts = undefined;
  }
}
