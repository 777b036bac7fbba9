/** The pending waits for signals, and which of them listen: those that the function awaits, and that have not lost a race. */
import type { StepEvent } from "../machine/history.ts";
import type { PromiseGraph } from "./promise-graph.ts";
import type { Pending } from "./question.ts";

export class SignalWaits {
  readonly #promises: PromiseGraph;
  readonly #waits = new Map<string, Pending>();

  constructor(promises: PromiseGraph) {
    this.#promises = promises;
  }

  has(key: string): boolean {
    return this.#waits.has(key);
  }

  add(key: string, wait: Pending): void {
    this.#waits.set(key, wait);
  }

  delete(key: string): void {
    this.#waits.delete(key);
  }

  clear(): void {
    this.#waits.clear();
  }

  /**
   * Adds an event for each wait that begins or stops to listen. Returns whether one has begun.
   *
   * @param pending all that the function has asked for and not got, including these waits
   */
  update(pending: ReadonlyMap<string, Pending>, events: StepEvent[]): boolean {
    if (this.#waits.size === 0) return false;
    // If only losers are left, the function can only wait for what they do.
    const hasOnlyLosers = !pending.values().some((each) => this.#isWanted(each));
    let hasBegun = false;
    for (const [key, wait] of this.#waits) {
      const isListening = hasOnlyLosers ? this.#promises.isAwaited(wait.promise) : this.#isWanted(wait);
      if (isListening === wait.isListening) continue;
      wait.isListening = isListening;
      hasBegun ||= isListening;
      events.push({ type: isListening ? "listen" : "ignore", key });
    }
    return hasBegun;
  }

  #isWanted({ ask, promise }: Pending): boolean {
    return (ask.type !== "signal" || this.#promises.isAwaited(promise)) && !this.#promises.hasLost(promise);
  }
}
