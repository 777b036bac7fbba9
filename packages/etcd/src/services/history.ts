/** Sets how much history the store keeps for clients of etcd, which read and watch earlier revisions. */
import { Closed, NotPermitted, WrongService } from "@synod/calls/internal";
import { clearInterval, setInterval } from "node:timers";
import { setTimeout } from "node:timers/promises";
import type { Store } from "../store.ts";

export interface EtcdHistory {
  /** How long earlier revisions are kept. By default their age does not matter, as in etcd. */
  readonly seconds?: number | undefined;
  /** Their largest size; a quarter of the store's quota by default. */
  readonly sizeBytes?: number | undefined;
  /** If set, all but this many revisions are compacted every five minutes, as etcd does it. */
  readonly revisions?: number | undefined;
}

/** 68 years. Go's mutexes and barriers break if the revision at which they began to wait is compacted. */
const defaultSeconds = 2 ** 31 - 1;
/** The pause before the next attempt, in milliseconds. */
const retryMs = 1000;
const compactionMs = 5 * 60_000;

export class History {
  readonly #closing = new AbortController();
  readonly #limits: { readonly seconds: number; readonly sizeBytes: number };

  readonly #revisions: number | undefined;

  /** @throws RangeError */
  constructor({ seconds, sizeBytes, revisions }: EtcdHistory = {}) {
    for (const [name, value] of Object.entries({ seconds, sizeBytes, revisions })) {
      if (value === undefined || (Number.isSafeInteger(value) && value >= 1)) continue;
      throw new RangeError(`history.${name}: expected a whole number of at least 1, got ${value}`);
    }
    this.#revisions = revisions;
    this.#limits = { seconds: seconds ?? defaultSeconds, sizeBytes: sizeBytes ?? 0 };
  }

  /**
   * Tries until the store has taken the limits, and never rejects. The commands of a client take effect in order, so this
   * one comes before all writes of the server, even if the cluster has no majority yet.
   */
  async apply(store: Pick<Store, "keepHistory">): Promise<void> {
    const { signal } = this.#closing;
    const options = { deadlineMs: Infinity, signal };
    while (!signal.aborted) {
      try {
        return void (await store.keepHistory(this.#limits, options));
      } catch (failure) {
        if (isFinal(failure)) return;
      }
      await setTimeout(retryMs, undefined, { ref: false });
    }
  }

  /** Compacts again and again until it is closed, if the number of revisions is limited. */
  beginCompacting(store: Pick<Store, "status" | "compact">): void {
    const kept = this.#revisions;
    if (kept === undefined) return;
    const compact = async (): Promise<void> => {
      const { revision } = await store.status();
      if (revision > kept + 1) await store.compact(revision - kept);
    };
    // It fails if another member was first, or without a majority. The next attempt makes up for it.
    const timer = setInterval(() => void compact().catch(() => undefined), compactionMs);
    this.#closing.signal.addEventListener("abort", () => clearInterval(timer));
  }

  close(): void {
    this.#closing.abort();
  }
}

/** A client that is closed or may only read cannot set the history, and a protocol without revisions has none. */
function isFinal(failure: unknown): boolean {
  return [Closed, NotPermitted, WrongService].some((Kind) => failure instanceof Kind);
}
