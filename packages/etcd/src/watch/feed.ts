/**
 * The cursor that all watches share once they have caught up. So the load of the store does not depend on the number of watches. It
 * reads only the smallest range of keys that contains them all. A watch that falls too far behind leaves, and uses its own cursor again.
 */
import type { Signal } from "@synod/calls/internal";
import type { KeyRange, RevisionChanges } from "@synod/store/internal";
import { Semaphore } from "async-mutex";
import { CloseSignal } from "../close-signal.ts";
import { etcdError } from "../errors.ts";
import { contains, rangeOfAll, type WholeRange } from "../ranges.ts";
import { scheduler } from "../scheduler.ts";
import { isRefusal, type Store } from "../store.ts";
import { Backlogs } from "./backlogs.ts";
import { readChanges, type Cursor } from "./cursor.ts";
import { Followers, type Follower } from "./followers.ts";

/** All watches of a full socket may have to catch up, and each keeps a page in memory. */
const maxPastReads = 32;
/** After a watch has left, the feed narrows its range once it has read as many changes as it has watches, and at least this many. */
const minWideChanges = 1000;

interface Needs {
  /** The smallest range that contains all watches. */
  readonly range: WholeRange;
  /** Without previous values, the deletion of a large range costs only its keys. */
  readonly hasPrevious: boolean;
}

export class Feed {
  readonly backlogs = new Backlogs();
  readonly pastReads = new Semaphore(maxPastReads);
  readonly #store: Store;
  readonly #followers = new Followers();
  readonly #waiting = new Set<{ readonly revision: number; readonly resolve: () => void }>();
  #position = 0;
  #isRunning = false;
  #isClosed = false;
  /** Ends the present read if it waits for a change. */
  #wait: CloseSignal | undefined;
  /** What the watches need together. It may be too much if watches have left since it was determined. */
  #needs: Needs | undefined;
  /** The changes that were read since a watch left; undefined if none has left since the range was narrowed. */
  #wideChanges: number | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** The revision up to which every watch has received all changes. */
  get position(): number {
    return this.#position;
  }

  /** Resolves when the feed has reached a revision that the store has answered. */
  async reach(revision: number): Promise<void> {
    if (this.#position >= revision) return;
    if (!this.#isRunning) return this.#arrive(revision);
    const arrived = new Promise<void>((resolve) => this.#waiting.add({ revision, resolve }));
    // The revision may have changed only other keys.
    this.#endWait();
    await arrived;
  }

  /** The watch receives every change after the present position. */
  join(follower: Follower): void {
    if (this.#isClosed) return follower.failed(etcdError("stopped"));
    this.#followers.add(follower);
    const before = this.#needs;
    this.#needs = withFollower(before, follower);
    if (this.#needs !== before) this.#endWait();
    if (!this.#isRunning) void this.#run();
  }

  leave(follower: Follower): void {
    this.#followers.delete(follower);
    this.#wideChanges ??= 0;
    if (this.#followers.size === 0) this.#endWait();
  }

  /** The changes of a range until the signal fires, for calls that wait for a lock or follow an election. */
  async *changes({
    signal,
    ...cursor
  }: Cursor & { readonly signal?: Signal | undefined }): AsyncGenerator<RevisionChanges, void> {
    try {
      for (let { from } = cursor, isContinued = false; signal?.aborted !== true; isContinued = true) {
        const { revisions, through } = await readChanges(
          this.#store,
          { ...cursor, from, isContinued },
          { ...(signal && { signal }) },
        );
        yield* revisions;
        from = await this.#nextChange(cursor, through, signal);
      }
    } catch (failure) {
      if (signal?.aborted !== true) throw failure;
    }
  }

  /** Waits until a range may have changed after `through`, or the signal fires. Resolves with the revision at which to read on. */
  async #nextChange({ key, end }: KeyRange, through: number, signal: Signal | undefined): Promise<number> {
    await this.reach(through);
    if (this.#position > through || signal?.aborted === true) return through + 1;
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const follower: Follower = { key, end, take: ({ revision }) => resolve(revision), missed: resolve, failed: reject };
    const giveUp = (): void => resolve(through + 1);
    signal?.addEventListener("abort", giveUp);
    this.join(follower);
    try {
      return await promise;
    } finally {
      signal?.removeEventListener("abort", giveUp);
      this.leave(follower);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#fail(etcdError("stopped"));
  }

  /** Runs as long as there are watches. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#needs !== undefined && this.#followers.size > 0) {
      const signal = new CloseSignal();
      try {
        await this.#advance(this.#needs, signal);
      } catch (failure) {
        if (isRefusal(failure, "compacted")) this.#skipTo(failure.revision);
        else if (!signal.aborted) this.#fail(failure);
      }
      await scheduler.wait("events");
    }
    this.#isRunning = false;
    this.#needs = undefined;
    // Without watches, no change has to be distributed any more.
    this.#arrive([...this.#waiting].reduce((last, { revision }) => Math.max(last, revision), 0));
  }

  /** Reads the next changes, and distributes them. */
  async #advance(needs: Needs, signal: CloseSignal): Promise<void> {
    const mayWait = this.#waiting.size === 0;
    this.#wait = mayWait ? signal : undefined;
    const cursor = {
      ...needs.range,
      previous: needs.hasPrevious,
      from: this.#position + 1,
      isContinued: true,
      mayWait,
    };
    const { revisions, through } = await readChanges(this.#store, cursor, { signal });
    let count = 0;
    for (const changes of revisions) {
      if (!scheduler.admits("events")) await scheduler.wait("events");
      // Changes may be missing that a new watch needs, so they are read again.
      if (this.#needs !== needs) return;
      this.#tell(changes);
      count += changes.changes.length;
    }
    if (this.#needs !== needs) return;
    this.#arrive(through);
    // A read without changes shows that the feed has time.
    this.#narrowAfter(count || minWideChanges);
  }

  #endWait(): void {
    this.#wait?.abort();
    this.#wait = undefined;
  }

  #tell(changes: RevisionChanges): void {
    this.#arrive(changes.revision);
    this.#followers.tell(changes);
    this.backlogs.fit(changes);
  }

  /** The changes after the position were compacted. Each watch finds out by itself whether it needed them. */
  #skipTo(oldest: number): void {
    const from = this.#position + 1;
    this.#arrive(oldest - 1);
    for (const follower of this.#followers.all()) follower.missed(from);
  }

  #fail(failure: unknown): void {
    for (const follower of this.#followers.all()) {
      this.leave(follower);
      follower.failed(failure);
    }
  }

  /** Stops reading what only former watches needed. It examines every watch, so the more there are, the less often it does. */
  #narrowAfter(changes: number): void {
    if (this.#wideChanges === undefined) return;
    this.#wideChanges += changes;
    if (this.#wideChanges < Math.max(minWideChanges, this.#followers.size)) return;
    this.#wideChanges = undefined;
    this.#needs = this.#followers.all().reduce(withFollower, undefined);
  }

  #arrive(revision: number): void {
    this.#position = Math.max(this.#position, revision);
    for (const waiter of this.#waiting) {
      if (waiter.revision > this.#position) continue;
      this.#waiting.delete(waiter);
      waiter.resolve();
    }
  }
}

function withFollower(needs: Needs | undefined, follower: Follower): Needs | undefined {
  if (needs !== undefined && covers(needs, follower)) return needs;
  const range = rangeOfAll(needs === undefined ? [follower] : [needs.range, follower]);
  return range && { range, hasPrevious: needs?.hasPrevious === true || follower.wantsPrevious === true };
}

function covers({ range, hasPrevious }: Needs, follower: Follower): boolean {
  return contains(range, follower) && (hasPrevious || follower.wantsPrevious !== true);
}
