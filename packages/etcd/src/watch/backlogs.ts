/**
 * Limits the changes that watches keep while their clients are busy. The watches refer to the same changes, so they share one limit. The
 * watch that has waited longest gives up its changes first, and later reads them from the store.
 */
import type { RevisionChanges } from "../store.ts";
import { bytesOf, eventOf } from "./events.ts";
import type { Follower } from "./followers.ts";

const maxBytes = 16 * 1024 * 1024;
/** A larger revision counts as this much. Otherwise all its watches would give it up at once, and each would read a copy of its own. */
const maxRevisionBytes = maxBytes / 2;
/** What a watch needs to refer to a change, at most. */
const referenceBytes = 128;

export class Backlogs {
  /** Grows while any watch has a backlog. */
  #addedBytes = 0;
  /** The references to the changes of the revision that is being distributed. */
  #references = 0;
  /** The watches with a backlog, the oldest first, each with `addedBytes` at its beginning. */
  readonly #since = new Map<Follower, number>();

  /** A watch keeps its changes of a revision. */
  add(follower: Follower, { changes }: RevisionChanges): void {
    if (!this.#since.has(follower)) this.#since.set(follower, this.#addedBytes);
    this.#references += changes.length;
  }

  delete(follower: Follower): void {
    this.#since.delete(follower);
  }

  /** All watches have got their changes of this revision. */
  fit({ revision, changes }: RevisionChanges): void {
    let sizeBytes = referenceBytes * this.#references;
    this.#references = 0;
    if (this.#since.size === 0) return;
    for (const change of changes) sizeBytes += bytesOf(eventOf(change, true));
    this.#addedBytes += Math.min(sizeBytes, maxRevisionBytes);
    for (const [follower, sinceBytes] of this.#since) {
      if (this.#addedBytes - sinceBytes <= maxBytes) return;
      follower.missed(revision + 1);
    }
  }
}
