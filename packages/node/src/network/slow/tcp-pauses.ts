/**
 * A congested connection loses packets, and TCP then sends nothing until its retransmission timeout. On Linux that is at least 200 ms,
 * which is enough for an election. So for a while after a slow frame, silence counts as such a pause.
 */
import type { Endpoint } from "@synod/transports";
import { slowFrameMs } from "@synod/transports/internal/network";
import type * as nodeTimers from "node:timers";

export type Timers = Pick<typeof nodeTimers, "setTimeout" | "setInterval" | "clearInterval">;

/** Enough for two timeouts in a row. It delays the election by as much if the leader's machine fails without closing the connection. */
const maxPauseMs = 1000;
const intervalMs = 50;

export class TcpPauses {
  readonly #timers: Timers;
  readonly #mayPause: (endpoint: Endpoint) => void;
  /** For each congested connection, the timer after which it no longer counts as one. */
  readonly #ends = new Map<Endpoint, NodeJS.Timeout>();

  /** @param mayPause called at short intervals for each congested connection */
  constructor(timers: Timers, mayPause: (endpoint: Endpoint) => void) {
    this.#timers = timers;
    this.#mayPause = mayPause;
  }

  /** A part of a frame has arrived. Its first part came `sinceMs` ago. */
  receiving(endpoint: Endpoint, sinceMs: number): void {
    if (sinceMs < slowFrameMs) return;
    const running = this.#ends.get(endpoint);
    if (running !== undefined) return void running.refresh();
    const interval = this.#timers.setInterval(this.#mayPause, intervalMs, endpoint).unref();
    const end = (): void => {
      this.#timers.clearInterval(interval);
      this.#ends.delete(endpoint);
    };
    this.#ends.set(endpoint, this.#timers.setTimeout(end, maxPauseMs).unref());
  }
}
