/**
 * Gets the changes of a busy watch from the replica in the client's own thread, as soon as it has applied them. This saves the
 * messages of a long poll. The long poll remains for everything else: a quiet watch, and a replica that is behind or has failed.
 */
import { readHistory, type HistoryPage, type HistoryRequest } from "@synod/machines";
import { setTimeout } from "node:timers";
import type { LocalReplica } from "../session/connection.ts";
import { readHistoryNow } from "./replica-history.ts";

/** After this many milliseconds without a change, a wait ends, because the replica may be cut off. */
const quietMs = 1000;

interface Waiting {
  request: HistoryRequest;
  /** The last answer, which had no changes. */
  page: HistoryPage | undefined;
  readonly done: (page: HistoryPage | undefined) => void;
}

export class PushedChanges {
  readonly #replica: LocalReplica;
  readonly #timer = setTimeout(() => this.end(), quietMs).unref();
  readonly #unfollow: () => void;
  #waiting: Waiting | undefined;
  /** The last page, unless the replica has applied a slot since. */
  #latest: HistoryPage | undefined;

  constructor(replica: LocalReplica) {
    this.#replica = replica;
    this.#unfollow = replica.follow(this.#applied);
  }

  /** Calls back with the next changes. If none come, the page is empty, or undefined if the replica has not answered. */
  wait(request: HistoryRequest, done: Waiting["done"]): void {
    this.#waiting = { request, page: undefined, done };
    this.#timer.refresh();
    const latest = this.#latest;
    const isThere = latest?.next === request.from && isComplete(latest);
    if (!isThere) this.#ask(this.#waiting);
  }

  /** Ends the present wait. */
  end(): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.done(waiting.page);
  }

  close(): void {
    this.#unfollow();
    this.#timer.close();
  }

  readonly #applied = (): boolean => {
    this.#latest = undefined;
    return this.#waiting !== undefined && this.#ask(this.#waiting);
  };

  /** @returns whether there were changes */
  #ask(waiting: Waiting): boolean {
    const page = readHistoryNow(this.#replica, waiting.request, readHistory);
    const hasChanges = page !== undefined && page.changes.length > 0;
    this.#latest = page;
    waiting.page = page ?? waiting.page;
    if (page === undefined || hasChanges || !isComplete(page)) this.end();
    else waiting.request = { ...waiting.request, from: page.next };
    return hasChanges;
  }
}

/** Whether a page reaches the store's revision. */
export function isComplete({ next, revision }: HistoryPage): boolean {
  return next.index === 0 && next.slot > revision;
}
