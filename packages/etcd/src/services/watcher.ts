/**
 * One watch of a stream. It reads the log of changes with its own cursor until it has reached the feed, and then follows that. While
 * its client is busy, it keeps a few changes. After a longer pause it reads them again, so little must be stored for slow clients.
 */
import type { RevisionChanges } from "@synod/store/internal";
import type { Semaphore } from "async-mutex";
import { CloseSignal } from "../close-signal.ts";
import type { WatchCreateRequest } from "../messages/watch.ts";
import type { Message } from "../protobuf/message.ts";
import { scheduler } from "../scheduler.ts";
import type { Context } from "./context.ts";
import { readChanges, type Cursor } from "../watch/cursor.ts";
import { bytesOf, encodeChanges, type EventFilter } from "../watch/encode-events.ts";
import type { Events } from "../watch/events.ts";
import type { Feed } from "../watch/feed.ts";
import type { Follower } from "../watch/followers.ts";

/** How many bytes of earlier changes are sent in one message, unless a single revision is larger. */
const maxPastBytes = 1024 * 1024;

type WatchContext = Pick<Context, "store" | "feed" | "header">;

export type WatchId = Message<typeof WatchCreateRequest>["watch_id"];

export interface WatcherEnds {
  /** Sends an answer that other watches share, or earlier events. Each returns a promise when the next ones must wait. */
  readonly send: (answer: Buffer, revision: number) => Promise<void> | undefined;
  readonly sendPast: (events: Buffer, revision: number) => Promise<void> | undefined;
  /** Resolves when more events can be sent. */
  readonly room: () => Promise<void>;
  readonly hasRoom: () => boolean;
  /** The turns of its stream's watches, to catch up and to send from their backlogs. */
  readonly pastReads: Semaphore;
  readonly backlogSends: Semaphore;
  /** The watch has ended, because its revisions were compacted or the store has failed. */
  readonly failed: (failure: unknown) => void;
}

export class Watcher implements Follower {
  readonly id: WatchId;
  readonly key: Uint8Array;
  readonly end: Uint8Array | undefined;
  readonly wantsPrevious: boolean;
  readonly request: Message<typeof WatchCreateRequest>;
  /** Whether events were sent since this was last read. */
  isBusy = false;
  readonly #context: WatchContext;
  readonly #feed: Feed;
  readonly #ends: WatcherEnds;
  /** Ends the reading of earlier changes. */
  readonly #closing = new CloseSignal();
  /** The first revision that it has not received. */
  #next: number;
  /** The revision in the header of its last events. */
  #sentAt = 0;
  #isFollowing = false;
  /** The changes from the feed that wait for room; never empty. */
  #backlog: Events[] | undefined;
  #filter: EventFilter;

  constructor(
    id: WatchId,
    request: Message<typeof WatchCreateRequest>,
    from: number,
    context: WatchContext,
    ends: WatcherEnds,
  ) {
    this.id = id;
    this.request = request;
    this.key = request.key.length === 0 ? Uint8Array.of(0) : request.key;
    this.end = request.range_end.length === 0 ? undefined : request.range_end;
    this.wantsPrevious = request.prev_kv;
    this.#next = from;
    this.#filter = filterOf(request, from);
    this.#context = context;
    this.#feed = context.feed;
    this.#ends = ends;
  }

  /**
   * Whether the position of the feed can be reported as its progress: it has sent all changes up to there, and has
   * started. A client resumes after its last progress, so one below the start would give it changes that it did not request.
   */
  get isCurrent(): boolean {
    const hasStarted = this.request.start_revision <= this.#feed.position;
    return this.#isFollowing && this.#backlog === undefined && hasStarted && !this.isAhead;
  }

  /** Whether it has overtaken the feed while it caught up. A client that resumed at the feed's position would get changes twice. */
  get isAhead(): boolean {
    return this.#sentAt > this.#feed.position;
  }

  /**
   * @param isPastCompacted the revision before its first one is compacted. etcd then has no previous values for the first
   * revision, and Kubernetes concludes from their absence that the watch is too old.
   */
  start(isPastCompacted = false): void {
    if (isPastCompacted) this.#filter = filterOf(this.request, this.#next + 1);
    if (this.#isClosed) return;
    if (this.#next > this.#feed.position) this.#follow();
    else void this.#catchUp(false);
  }

  close(): void {
    this.#closing.abort();
    this.#endBacklog();
    if (this.#isFollowing) this.#feed.leave(this);
  }

  take(events: Events): void {
    // It may have got this revision from the store. Sending to another watch of its stream may have closed it.
    if (events.revision < this.#next || this.#isClosed) return;
    if (this.#backlog === undefined && this.#ends.hasRoom()) return this.#send(events);
    this.#feed.backlogs.add(this, events);
    if (this.#backlog === undefined) void this.#sendBacklog((this.#backlog = [events]));
    else this.#backlog.push(events);
  }

  missed(from: number): void {
    // The feed has reported all earlier changes for this watch, so a compaction may have removed them.
    this.#next = Math.max(this.#next, this.#backlog?.[0]?.revision ?? from);
    this.#endBacklog();
    this.#feed.leave(this);
    this.#isFollowing = false;
    void this.#catchUp(true);
  }

  failed(failure: unknown): void {
    if (!this.#isClosed) this.#ends.failed(failure);
  }

  get #isClosed(): boolean {
    return this.#closing.aborted;
  }

  #follow(): void {
    this.#isFollowing = true;
    this.#feed.join(this);
  }

  /** The watches of a stream send in turns. Otherwise all would send as soon as there is room for one. */
  async #sendBacklog(backlog: Events[]): Promise<void> {
    while (backlog.length > 0) {
      const [, endTurn] = await this.#ends.backlogSends.acquire();
      try {
        // With a fast client there is room again at once, and no other work would run in between.
        if (!this.#ends.hasRoom()) await this.#ends.room().then(() => scheduler.wait("events"));
        const events = backlog.shift();
        if (events === undefined) return;
        if (backlog.length === 0) this.#endBacklog();
        this.#send(events);
      } catch (failure) {
        this.failed(failure);
      } finally {
        endTurn();
      }
    }
  }

  #endBacklog(): void {
    // `#sendBacklog` may still wait for room, and must then find nothing.
    this.#backlog?.splice(0);
    this.#backlog = undefined;
    this.#feed.backlogs.delete(this);
  }

  /** Reads changes from the store until it has reached the feed. After `hasFollowed`, the store still holds them. */
  async #catchUp(hasFollowed: boolean): Promise<void> {
    const [, endTurn] = await this.#ends.pastReads.acquire();
    let endRead: (() => void) | undefined;
    try {
      await this.#ends.room();
      [, endRead] = await this.#feed.pastReads.acquire();
      // Like etcd, it sends earlier changes in as few answers as possible.
      const unsent: RevisionChanges[] = [];
      let unsentBytes = 0;
      const flush = async (through: number): Promise<void> => {
        // From here on, it may wait for a slow client.
        endRead?.();
        await this.#sendPast(encodeChanges(unsent.splice(0), this.#filter), through);
        endTurn();
        unsentBytes = 0;
      };
      const options = { signal: this.#closing, isLong: true };
      for (let isContinued = hasFollowed; this.#next <= this.#feed.position; isContinued = true) {
        const { revisions, through } = await readChanges(this.#context.store, this.#cursor(isContinued), options);
        for (const each of revisions) {
          const sizeBytes = each.changes.reduce((sum, change) => sum + bytesOf(change), 0);
          if (unsentBytes > 0 && unsentBytes + sizeBytes > maxPastBytes) await flush(each.revision - 1);
          unsent.push(each);
          unsentBytes += sizeBytes;
        }
        this.#next = through + 1;
        if (this.#next > this.#feed.position) await flush(through);
      }
      if (!this.#isClosed) this.#follow();
    } catch (failure) {
      this.failed(failure);
    } finally {
      endRead?.();
      endTurn();
    }
  }

  #cursor(isContinued: boolean): Cursor {
    const { hasPuts, hasDeletes } = this.#filter;
    const only = hasPuts ? (hasDeletes ? undefined : "put") : "delete";
    return { key: this.key, end: this.end, from: this.#next, previous: this.wantsPrevious, only, isContinued };
  }

  #send(events: Events): void {
    const { revision } = events;
    this.#next = Math.max(this.#next, revision + 1);
    const answer = events.answer(this.#filter, this.#context);
    if (answer.length === 0 || this.#isClosed) return;
    this.isBusy = true;
    this.#sentAt = revision;
    void this.#ends.send(answer, revision);
  }

  #sendPast(events: Buffer, through: number): Promise<void> | undefined {
    if (events.length === 0 || this.#isClosed) return undefined;
    this.isBusy = true;
    // etcd's gRPC proxy takes the header for the progress of the watch, and would skip the events up to the store's revision.
    this.#sentAt = through;
    return this.#ends.sendPast(events, through);
  }
}

function filterOf({ filters, prev_kv }: Message<typeof WatchCreateRequest>, previousFrom: number): EventFilter {
  return {
    hasPuts: !filters.includes("NOPUT"),
    hasDeletes: !filters.includes("NODELETE"),
    previousFrom: prev_kv ? previousFrom : Infinity,
  };
}
