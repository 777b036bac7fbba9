/** Warns when a client has been refused by the nodes for a while. Its watches and locks would otherwise wait without a reason. */
import { performance } from "node:perf_hooks";

/** Nodes also refuse clients while they start or heal. */
const warnAfterMs = 10_000;

export class RefusalWarning {
  #sinceMs: number | undefined;

  /** A node has refused the client, and no other one is connected. */
  refused(place: string, why: string, nowMs = performance.now()): void {
    this.#sinceMs ??= nowMs;
    if (nowMs - this.#sinceMs < warnAfterMs) return;
    this.#sinceMs = Infinity;
    process.emitWarning(`no node accepts this client, which keeps trying; ${place}: ${why}`, "SynodWarning");
  }

  connected(): void {
    this.#sinceMs = undefined;
  }
}
