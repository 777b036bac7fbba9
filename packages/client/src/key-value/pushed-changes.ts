/**
 * Gets the changes of a busy watch from the replica in the client's own thread, as soon as it has applied them. This saves the
 * messages of a long poll. The long poll remains for everything else: a quiet watch, and a replica that is behind or has failed.
 */
import type { ChangePlace, HistoryPage, HistoryRequest, RevisionChanges } from "@synod/machines/internal";
import { readHistoryTogether } from "@synod/store/internal";
import { setTimeout } from "node:timers";
import type { LocalReplica } from "../session/connection.ts";
import { readHistoryNow } from "./replica-history.ts";

/** After this many milliseconds without a change, a wait ends, because the replica may be cut off. */
const quietMs = 1000;

/** Returns a promise if the next changes must wait. */
export type TakeChanges = (changes: RevisionChanges) => Promise<void> | undefined;

interface Waiting {
  readonly request: HistoryRequest & { from: ChangePlace };
  readonly done: (page: HistoryPage | undefined) => void;
}

export class PushedChanges {
  readonly #replica: LocalReplica;
  readonly #take: TakeChanges;
  readonly #timer = setTimeout(() => this.end(), quietMs).unref();
  readonly #unfollow: () => void;
  #waiting: Waiting | undefined;
  #isFollowing = false;
  /** The last complete page, and whether the replica has applied no slot since. */
  #latest: HistoryPage | undefined;
  #isCurrent = false;

  constructor(replica: LocalReplica, take: TakeChanges) {
    this.#replica = replica;
    this.#take = take;
    this.#unfollow = replica.follow(this.#applied);
  }

  /**
   * Passes on changes until `end` is called, none come, or more come than fit into a page. Resolves with the page at which the watch
   * continues; with undefined if the replica has not answered.
   */
  async follow({ ...request }: HistoryRequest): Promise<HistoryPage | undefined> {
    this.#isFollowing = true;
    this.#isCurrent = false;
    while (this.#isFollowing) {
      // The changes are passed on after the replica's turn, so that they do not delay its messages.
      const page = await new Promise<HistoryPage | undefined>((done) => this.#wait({ request, done }));
      if (page === undefined) break;
      if (!isComplete(page)) return page;
      await this.#pass(page);
    }
    return this.#latest?.next === request.from ? { ...this.#latest, changes: [] } : undefined;
  }

  end(): void {
    this.#isFollowing = false;
    this.#endWait(undefined);
  }

  close(): void {
    this.#unfollow();
    this.#timer.close();
  }

  #wait(waiting: Waiting): void {
    this.#waiting = waiting;
    this.#timer.refresh();
    if (!this.#isCurrent) this.#ask(waiting);
  }

  #endWait(page: HistoryPage | undefined): void {
    this.#waiting?.done(page);
    this.#waiting = undefined;
  }

  readonly #applied = (): boolean => {
    this.#isCurrent = false;
    return this.#waiting !== undefined && this.#ask(this.#waiting);
  };

  /** @returns whether there were changes */
  #ask({ request }: Waiting): boolean {
    const page = readHistoryNow(this.#replica, request, readHistoryTogether);
    const hasChanges = page !== undefined && page.changes.length > 0;
    if (page !== undefined && isComplete(page)) {
      this.#latest = page;
      this.#isCurrent = true;
      request.from = page.next;
    }
    if (hasChanges || !this.#isCurrent) this.#endWait(page);
    return hasChanges;
  }

  async #pass({ changes }: HistoryPage): Promise<void> {
    for (let start = 0, end = 1; start < changes.length; end++) {
      const revision = changes[start]?.revision ?? 0;
      if (end < changes.length && changes[end]?.revision === revision) continue;
      const pause = this.#take({ revision, changes: changes.slice(start, end) });
      if (pause !== undefined) await pause;
      start = end;
    }
  }
}

/** Whether a page reaches the store's revision. */
export function isComplete({ next, revision }: HistoryPage): boolean {
  return next.index === 0 && next.slot > revision;
}
