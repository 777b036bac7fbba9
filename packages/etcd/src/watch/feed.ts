/**
 * Receives the changes of the store once, and distributes them to all watches. So the load of the store does not depend
 * on the number of watches. It requests only the smallest range of keys that contains all watches, so that writes of
 * other keys cost nothing. A watch that falls too far behind leaves, and later reads the missed changes from the
 * store.
 */
import { Semaphore } from "async-mutex";
import { continued, pushed } from "@synod/client/internal";
import { setTimeout } from "node:timers/promises";
import type { Backing } from "../services/backing.ts";
import { grpcErrorOf, revisionOnly } from "../services/asking.ts";
import { contains, isSameRange, rangeOfAll, type WholeRange } from "../ranges.ts";
import { StepQueue } from "../step-queue.ts";
import type { EtcdStore, RevisionChanges } from "../store.ts";
import { Backlogs } from "./backlogs.ts";
import { Followers, type Follower } from "./followers.ts";

/** How long to wait after an error before the store is asked again, in milliseconds. */
const retryMs = 200;
/** How old the position of the feed may become while only other keys change, in milliseconds. */
const progressMs = 1000;
/** All watches of a full socket may have to catch up. More reads would overload the client of the store, which serves all other calls, too. */
const maxPastReads = 32;
/**
 * After a watch has left, the feed narrows its range once it has received as many changes as it has watches, and at least this many.
 * A progress report counts as this many changes.
 */
const minWideChanges = 1000;
/** Fewer events take too little time to be worth reading the clock. */
const maxUntimedEvents = 1000;

interface Needs {
  /** The smallest range that contains all watches. */
  readonly range: WholeRange;
  /** Without previous values, the deletion of a large range costs only its keys. */
  readonly hasPrevious: boolean;
}

/** The present request for changes. */
interface Subscription extends Needs {
  readonly changes: ReturnType<EtcdStore["changes"]>;
  readonly ending: AbortController;
}

export class Feed {
  readonly backlogs = new Backlogs();
  readonly pastReads = new Semaphore(maxPastReads);
  readonly #backing: Backing;
  readonly #closing = new AbortController();
  readonly #followers = new Followers();
  readonly #waiting = new Set<{ readonly revision: number; readonly resolve: () => void }>();
  readonly #steps = new StepQueue(20);
  /** An upper bound for the events since the feed last read the clock. */
  #untimedEvents = 0;
  #position = 0;
  #isRunning = false;
  #subscription: Subscription | undefined;
  /** What the watches need together. It may be too much if watches have left since it was determined. */
  #needs: Needs | undefined;
  /** The changes that were received since a watch left; undefined if none has left since the range was narrowed. */
  #wideChanges: number | undefined;

  constructor(backing: Backing) {
    this.#backing = backing;
  }

  /** The revision up to which every watch has received all changes. */
  get isReadingPast(): boolean {
    return this.pastReads.getValue() < maxPastReads;
  }

  get position(): number {
    return this.#position;
  }

  /** Resolves when the feed has reached the revision. */
  async reach(revision: number): Promise<void> {
    if (this.#position >= revision || this.#closing.signal.aborted) return;
    if (this.#followers.size === 0 || this.#isUnchangedThrough(revision)) return this.#arrive(revision);
    const arrived = new Promise<void>((resolve) => this.#waiting.add({ revision, resolve }));
    // The revision may have changed only other keys, of which the store does not report.
    this.#subscription?.changes.requestProgress();
    await arrived;
  }

  /** The watch receives every change after the present position. */
  join(follower: Follower): void {
    this.#followers.add(follower);
    this.#needs = withFollower(this.#needs, follower);
    if (this.#subscription !== undefined && !covers(this.#subscription, follower)) this.#endSubscription();
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  leave(follower: Follower): void {
    this.#followers.delete(follower);
    this.#wideChanges ??= 0;
  }

  close(): void {
    this.#closing.abort();
    this.#endSubscription();
    for (const { resolve } of this.#waiting) resolve();
    this.#waiting.clear();
  }

  /** Runs as long as there are watches. */
  async #run(): Promise<void> {
    const { signal } = this.#closing;
    while (this.#needs !== undefined && this.#followers.size > 0 && !signal.aborted) {
      try {
        const subscription = this.#subscribe(this.#needs);
        for await (const changes of subscription.changes) {
          // After the end, changes may be missing that a new watch needs. The next subscription reports them again.
          if (subscription.ending.signal.aborted) break;
          await this.#tellAndPace(changes);
        }
        if (!subscription.ending.signal.aborted) await this.#recover({ isCompacted: false });
      } catch (failure) {
        if (!signal.aborted) await this.#recover({ isCompacted: grpcErrorOf(failure).reason === "compacted" });
      }
    }
    this.#isRunning = false;
    this.#subscription = this.#needs = undefined;
    // Without watches, no change has to be distributed any more.
    this.#arrive([...this.#waiting].reduce((last, { revision }) => Math.max(last, revision), 0));
  }

  /** Whether the node's own replica knows that no watched key has changed between the position and this revision. */
  #isUnchangedThrough(revision: number): boolean {
    // Otherwise each of many new watches would read the same changes.
    if (this.#needs === undefined || this.#waiting.size > 0) return false;
    const from = { slot: this.#position + 1, index: 0 };
    const page = this.#backing.internals?.localChanges({ ...this.#needs.range, from, isContinued: true });
    return page?.changes.length === 0 && page.through >= revision;
  }

  #subscribe({ range, hasPrevious }: Needs): Subscription {
    const ending = new AbortController();
    const wanted = { ...range, from: this.#position + 1, previous: hasPrevious, progressMs, signal: ending.signal };
    const take = (changes: RevisionChanges) => (ending.signal.aborted ? undefined : this.#tellAndPace(changes));
    const changes = this.#backing.store.changes(pushed(continued(wanted), take));
    if (this.#waiting.size > 0) changes.requestProgress();
    this.#subscription = { range, hasPrevious, changes, ending };
    return this.#subscription;
  }

  #endSubscription(): void {
    this.#subscription?.ending.abort();
    this.#subscription = undefined;
  }

  /** Continues at its position, or now if the changes after its position were compacted. */
  async #recover({ isCompacted }: { readonly isCompacted: boolean }): Promise<void> {
    const { signal } = this.#closing;
    await setTimeout(retryMs, undefined, { signal, ref: false }).catch(() => undefined);
    if (!isCompacted) return;
    const now = await this.#backing.store.range(revisionOnly).catch(() => undefined);
    if (now === undefined) return;
    const from = this.#position + 1;
    this.#arrive(now.revision);
    for (const follower of this.#followers.all()) follower.missed(from);
  }

  /** Returns a promise if other work must run before the next revision. Many revisions for many watches would cause an election. */
  #tellAndPace(changes: RevisionChanges): Promise<void> | undefined {
    this.#tell(changes);
    this.#untimedEvents += this.#followers.size;
    if (this.#untimedEvents < maxUntimedEvents) return undefined;
    this.#untimedEvents = 0;
    return this.#steps.admitsAtOnce() ? undefined : this.#steps.wait();
  }

  #tell(changes: RevisionChanges): void {
    this.#arrive(changes.revision);
    if (changes.changes.length > 0) {
      this.#followers.tell(changes);
      this.backlogs.fit(changes);
    } else if (this.#waiting.size > 0) this.#subscription?.changes.requestProgress();
    if (this.#wideChanges === undefined) return;
    this.#wideChanges += changes.changes.length || minWideChanges;
    if (this.#wideChanges >= Math.max(minWideChanges, this.#followers.size)) this.#narrow();
  }

  /** Stops requesting what only former watches needed. It examines every watch, so the more there are, the less often it is called. */
  #narrow(): void {
    this.#wideChanges = undefined;
    this.#needs = this.#followers.all().reduce(withFollower, undefined);
    if (!areSame(this.#needs, this.#subscription)) this.#endSubscription();
  }

  #arrive(revision: number): void {
    this.#position = Math.max(this.#position, revision);
    for (const waiter of this.#waiting) {
      if (waiter.revision > this.#position) continue;
      this.#waiting.delete(waiter);
      // This runs after the changes of this turn were distributed.
      queueMicrotask(waiter.resolve);
    }
  }
}

function withFollower(needs: Needs | undefined, follower: Follower): Needs | undefined {
  if (needs !== undefined && covers(needs, follower)) return needs;
  const range = rangeOfAll(needs === undefined ? [follower] : [needs.range, follower]);
  return range && { range, hasPrevious: needs?.hasPrevious === true || follower.wantsPrevious === true };
}

function areSame(one: Needs | undefined, other: Needs | undefined): boolean {
  return one?.hasPrevious === other?.hasPrevious && isSameRange(one?.range, other?.range);
}

function covers({ range, hasPrevious }: Needs, follower: Follower): boolean {
  return contains(range, follower) && (hasPrevious || follower.wantsPrevious !== true);
}
