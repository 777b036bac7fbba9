/** Computes checksums of a replica's state in small steps, while commands go on. */
import { withEarlierSnapshots, type StateMachine } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";

/** The number of parts of a snapshot that are read at once. */
const partsAtOnce = 8;
/** A replay finds many comparisons in a row. Digests may take this long, and then a share of the time. */
const freeMs = 1000;
const maxShare = 0.25;

interface Digest {
  parts?: Iterator<Uint8Array>;
  checksum: number;
  spentMs: number;
}

export class StateDigests {
  readonly #machine: StateMachine;
  readonly #later: (job: () => void) => void;
  readonly #nowMs: () => number;
  readonly #startMs: number;
  #spentMs = 0;
  /** From the oldest to the newest. */
  readonly #running = new Set<Digest>();
  /** The processor time of the last digest. */
  lastMs = 0;

  constructor(machine: StateMachine, later: (job: () => void) => void, nowMs: () => number) {
    this.#machine = machine;
    this.#later = later;
    this.#nowMs = nowMs;
    this.#startMs = nowMs();
  }

  get isBusy(): boolean {
    return this.#running.size > 0;
  }

  get hasTime(): boolean {
    return this.#spentMs <= freeMs + maxShare * (this.#nowMs() - this.#startMs);
  }

  get canBegin(): boolean {
    return !this.isBusy && this.hasTime;
  }

  /** @param failed gets the error of a machine that cannot save its state */
  begin(isEarlier: boolean, done: (digest: number) => void, failed: (failure: unknown) => void): void {
    const digest: Digest = { checksum: 0, spentMs: 0 };
    const step = (): void => {
      const since = this.#nowMs();
      let hasMore: boolean;
      try {
        hasMore = isEarlier ? withEarlierSnapshots(() => this.#read(digest)) : this.#read(digest);
      } catch (failure) {
        this.abandon();
        return failed(failure);
      } finally {
        const stepMs = this.#nowMs() - since;
        this.#spentMs += stepMs;
        this.lastMs = digest.spentMs += stepMs;
      }
      if (hasMore) return this.#later(() => void (this.#running.has(digest) && step()));
      this.#running.delete(digest);
      done(digest.checksum);
    };
    this.#running.add(digest);
    step();
  }

  /** @param kept how many of the newest digests continue */
  abandon(kept = 0): void {
    for (const digest of this.#running) {
      if (this.#running.size <= kept) return;
      this.#running.delete(digest);
      digest.parts?.return?.();
    }
  }

  /** Returns whether the state has more parts. */
  #read(digest: Digest): boolean {
    digest.parts ??= this.#machine.snapshot(true)[Symbol.iterator]();
    for (let left = partsAtOnce; left > 0; left--) {
      const part = digest.parts.next();
      if (part.done === true) return false;
      digest.checksum = crc32c(part.value, 0, part.value.length, digest.checksum);
    }
    return true;
  }
}
