/** Tells a client whether a late answer may still be arriving. If it repeated the call then, the copy would slow the connection further. */
import { slowFrameMs } from "@synod/transports/internal/network";

/** How long a congested connection still counts as one after the last bytes of a slow frame. */
const congestedMs = 2 * slowFrameMs;

export class Congestion {
  readonly #nowMs: () => number;
  #isSlowUntil = 0;
  #receivedPartAt = -Infinity;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Bytes of an incomplete frame have arrived. Its first ones came `sinceMs` ago. */
  receivedPart(sinceMs: number): void {
    this.#receivedPartAt = this.#nowMs();
    if (sinceMs >= slowFrameMs) this.#isSlowUntil = this.#receivedPartAt + congestedMs;
  }

  /** See `Access.isReceiving`. */
  readonly isReceiving = (lateMs = Infinity): boolean => {
    const now = this.#nowMs();
    // A frame that has just begun may turn out to be slow. Many fast ones must not delay a repetition for long.
    return now < this.#isSlowUntil || (lateMs < congestedMs && now - this.#receivedPartAt < slowFrameMs);
  };
}
