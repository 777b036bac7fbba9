/** Keeps the functions of long runs while they wait. Otherwise a loop of n sleeps would replay its history n times. */
import type { Link } from "@synod/calls/internal";
import type { Replay } from "./replay.ts";

/** Runs with fewer steps replay quickly, and must not displace the long ones. */
const minSteps = 16;

export class WaitingReplays {
  readonly #link: Link;
  readonly #maxRuns: number;
  /** By the tokens and generations of their runs, beginning with the one that has waited longest. */
  readonly #kept = new Map<string, { readonly replay: Replay; readonly generation: number | undefined }>();

  constructor(link: Link, maxRuns: number) {
    this.#link = link;
    this.#maxRuns = maxRuns;
  }

  /** The machine must have stored all its events. */
  keep(history: string, replay: Replay): void {
    if (replay.position + replay.pending.size < minSteps) return;
    this.#kept.set(history, { replay, generation: this.#link.generation?.() });
    const [oldest = ""] = this.#kept.keys();
    if (this.#kept.size > this.#maxRuns) this.#kept.delete(oldest);
  }

  /** After a restore, the run may have another history than the function has got. */
  take(history: string): Replay | undefined {
    const kept = this.#kept.get(history);
    this.#kept.delete(history);
    return kept?.replay.isSettled && kept.generation === this.#link.generation?.() ? kept.replay : undefined;
  }

  clear(): void {
    this.#kept.clear();
  }
}
