/** The time by which old files are removed. A clock that is far ahead for a moment would otherwise remove nearly all of them. */
import { performance } from "node:perf_hooks";

/** A larger step forward is doubted. */
const maxStepMs = 3_600_000;
/** A doubted step counts only after it has lasted this long. */
const doubtMs = 6 * 3_600_000;

export class CautiousClock {
  /** The trusted difference between the wall clock and the monotonic one. */
  #offsetMs = Date.now() - performance.now();
  #doubtedSince: number | undefined;

  /** In milliseconds since 1970. */
  now(): number {
    const elapsedMs = performance.now();
    const offsetMs = Date.now() - elapsedMs;
    this.#doubtedSince = offsetMs - this.#offsetMs > maxStepMs ? (this.#doubtedSince ?? elapsedMs) : undefined;
    if (this.#doubtedSince === undefined || elapsedMs - this.#doubtedSince >= doubtMs) this.#offsetMs = offsetMs;
    return elapsedMs + this.#offsetMs;
  }
}
