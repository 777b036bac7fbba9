/**
 * Limits the changes that watches keep while their clients are busy. The watches refer to the same changes, so they share one limit. The
 * watch that has waited longest gives up its changes first, and later reads them from the store.
 */
import type { RevisionChanges } from "@synod/store/internal";
import { bytesOf } from "./encode-events.ts";
import type { Events } from "./events.ts";
import type { Follower } from "./followers.ts";

const maxBytes = 16 * 1024 * 1024;
/** A larger revision counts as this much. Otherwise all its watches would give it up at once, and each would read a copy of its own. */
const maxRevisionBytes = maxBytes / 2;
/** What a watch needs to refer to a list of changes, and what a list needs for each change, at most. */
const referenceBytes = 128;
const elementBytes = 16;

export class Backlogs {
  /** Grows while any watch has a backlog. */
  #addedBytes = 0;
  /** The lists of changes that watches keep of the revision that is being distributed. */
  readonly #lists = new Set<Events>();
  /** The watches with a backlog, the oldest first, each with `addedBytes` at its beginning. */
  readonly #since = new Map<Follower, number>();

  /** A watch keeps its changes of a revision. */
  add(follower: Follower, events: Events): void {
    if (!this.#since.has(follower)) this.#since.set(follower, this.#addedBytes);
    this.#addedBytes += referenceBytes;
    this.#lists.add(events);
  }

  delete(follower: Follower): void {
    this.#since.delete(follower);
  }

  /** All watches have got their changes of this revision. */
  fit({ revision, changes }: RevisionChanges): void {
    if (this.#since.size + this.#lists.size === 0) return;
    let references = 0;
    let sizeBytes = 0;
    for (const events of this.#lists) {
      references += events.changes.length;
      events.release();
    }
    this.#lists.clear();
    for (const change of changes) sizeBytes += bytesOf(change);
    this.#addedBytes += Math.min(sizeBytes, maxRevisionBytes);
    // Lists of ranges that overlap refer to a change more than once.
    this.#addedBytes += elementBytes * Math.max(0, references - changes.length);
    for (const [follower, sinceBytes] of this.#since) {
      if (this.#addedBytes - sinceBytes <= maxBytes) return;
      follower.missed(revision + 1);
    }
  }
}
