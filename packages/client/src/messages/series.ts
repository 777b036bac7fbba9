/** The batches of one call of `sendAll` or `sendEach` that are under way, beginning with the oldest. */
import { afterEarlierSteps } from "@synod/calls/internal";
import type { Draft } from "./message-writer.ts";

export class Series {
  /** The error of the first batch that has failed. Later ones must not be sent, because they would follow a gap. */
  failure: unknown;
  /** The batch that was added last; undefined before the first. */
  last: Draft | undefined;
  readonly #underWay: { readonly draft: Draft; readonly sent: Promise<void> }[] = [];

  get size(): number {
    return this.#underWay.length;
  }

  get sizeBytes(): number {
    return this.#underWay.reduce((sum, { draft }) => sum + draft.end - draft.start, 0);
  }

  add(draft: Draft, sent: Promise<void>): void {
    this.last = draft;
    this.#underWay.push({ draft, sent });
    sent.catch((failure: unknown) => (this.failure ??= failure));
  }

  /** Resolves when all members have the oldest batch. */
  async takeOldest(): Promise<void> {
    await this.#underWay.shift()?.sent.catch((failure: unknown) => Promise.reject(this.errorOf(failure)));
  }

  /** The error for the caller. Once the call has begun, other batches may be delivered although this one is refused. */
  errorOf(failure: unknown): unknown {
    return this.last === undefined ? failure : afterEarlierSteps(failure);
  }
}
