/**
 * A client that acquires locks. While it believes that it holds one, it writes to a resource outside the store, with
 * the lock's token. It may pause or end while it holds the lock, and its writes may arrive long after that.
 */
import { Cancelled, run, type Routine } from "@synod/calls/internal";
import type { Lock, LockLink, takeLock } from "@synod/client/internal/routines";
import { encodeCas, encodePagedTransaction, readInteger, readPagedReply } from "@synod/store/internal";
import type { LockQueueChecker } from "../../check/lock-queues.ts";
import type { LockChecker } from "../../check/locks.ts";
import type { ClientProcess } from "./client-process.ts";
import { ProcessCaller, type ProcessCallerOptions } from "./process-caller.ts";
import { WatchedLink } from "./watched-link.ts";

const lockKeys = ["lock/a", "lock/b"];
/** All clients use one semaphore, so that several wait for it. */
const semaphoreKeys = ["lock/a"];
const ignore = (): void => undefined;
/** These times to live are shorter than in real programs, so that many clients lose a lock within seconds. */
const ttlMs = { least: 200, most: 1200 };
/** The possible delays of its writes to the resource, in milliseconds. */
const delays: readonly number[] = [1, 50, 3000];

/** The used part of a lock. */
export type UsedLock = Pick<Lock, "key" | "token" | "isHeld" | "free">;

/** A request for a lock. */
interface Attempt {
  readonly link: WatchedLink;
  readonly ttlMs: number;
  /** On the clock of the process. */
  readonly since: number;
}

export interface LockCallerOptions extends ProcessCallerOptions {
  readonly checker: LockChecker;
  readonly queues: LockQueueChecker;
  /** How many holders each lock may have. */
  readonly size: number;
  /** Gives access to the locks, through the session of a process. */
  readonly newLink: (process: ClientProcess) => LockLink;
  readonly takeLock: (...asked: Parameters<typeof takeLock>) => Routine<UsedLock>;
  readonly reached: (name: string) => void;
}

export class LockCaller extends ProcessCaller {
  satisfied = false;
  readonly #options: LockCallerOptions;
  #link: LockLink;
  #written = 0;
  /** The end of its last pause, on the clock of the process. */
  #pausedUntil = -Infinity;

  constructor(options: LockCallerOptions) {
    super(options);
    this.#options = options;
    this.#link = options.newLink(this.process);
  }

  get waitsFor(): string {
    return `${this.name} waits for a lock`;
  }

  begin(): void {
    const { randomness } = this.surroundings;
    this.after(randomness.integer(0, 300), () => this.#take());
  }

  #take(): void {
    const { randomness, manners, struck } = this.surroundings;
    const isLast = this.isFinishing;
    const giving = new AbortController();
    if (!isLast && randomness.chance(manners.fickleness)) {
      struck("fickleness");
      this.after(randomness.integer(0, 1000), () => giving.abort());
    }
    const { size, queues } = this.#options;
    const options = { size, ttlMs: randomness.integer(ttlMs.least, ttlMs.most), signal: giving.signal };
    const key = randomness.pick(size === 1 ? lockKeys : semaphoreKeys);
    const link = new WatchedLink(this.#link, key, queues);
    const attempt = { link, ttlMs: options.ttlMs, since: link.time.now() };
    run(
      this.#options.takeLock(link, key, options, randomness.next),
      (lock) => this.#holds(lock, attempt, isLast),
      (failure) => {
        if (!(failure instanceof Cancelled)) throw failure;
        this.begin();
      },
    );
  }

  #holds(lock: UsedLock, attempt: Attempt, isLast: boolean): void {
    const { checker, reached } = this.#options;
    const { randomness } = this.surroundings;
    reached("locks-taken");
    const ended = checker.takes(lock, this.name);
    this.#work(lock, attempt, isLast ? 1 : randomness.integer(0, 8), () => {
      ended();
      if (isLast) this.satisfied = true;
      else this.begin();
    });
  }

  #pause(milliseconds: number): void {
    this.process.pause(milliseconds);
    // Its clock may be fast.
    this.#pausedUntil = this.process.time.now() + 1.1 * milliseconds;
  }

  /** Writes a key that is never written again. If a watch misses this change, it never reports the key. */
  #writeOnce(): void {
    const { address } = this.surroundings;
    const key = `done/${address}/${(this.#written += 1)}`;
    this.#link.session.submitCommand(
      (command) => encodeCas(command, key, undefined, "1"),
      readInteger,
      ignore,
      ignore,
      undefined,
    );
  }

  /** Makes the comparison of a write with `{ lock }`. */
  #compare(lock: UsedLock): void {
    const key = new TextEncoder().encode(lock.key);
    const compare = [{ key, target: "lock", is: "equal", operand: lock.token }] as const;
    const answered = this.#options.checker.compares(lock, this.name);
    this.#link.session.submitQuery(
      (query) => encodePagedTransaction(query, { compare, success: [], failure: [] }),
      readPagedReply,
      ({ succeeded }) => answered(succeeded),
      ignore,
      undefined,
    );
  }

  /** Uses the lock several times, and then releases it, or continues after it is lost, as real programs do. */
  #work(lock: UsedLock, attempt: Attempt, times: number, over: () => void): void {
    const { checker, reached } = this.#options;
    const { randomness, after, manners, struck } = this.surroundings;
    checker.looks(lock.key);
    if (!lock.isHeld) reached("locks-lost");
    if (!lock.isHeld && this.#pausedUntil < attempt.since)
      checker.loses(lock, this.name, attempt.ttlMs, attempt.link.slowestMs);
    if (!lock.isHeld || times === 0) return run(lock.free(), over, over);
    this.#writeOnce();
    const { name } = this;
    after(randomness.integer(0, randomness.pick(delays)) * 1000, () => {
      reached(checker.writes(lock, name) ? "fenced-writes" : "fenced-writes-refused");
      this.#compare(lock);
    });
    if (!this.isFinishing && randomness.chance(manners.departure)) {
      struck("departure");
      this.startAnew();
      this.#link = this.#options.newLink(this.process);
      return over();
    }
    if (randomness.chance(0.1)) this.#pause(randomness.integer(0, 2 * ttlMs.most));
    this.after(randomness.integer(0, 300), () => this.#work(lock, attempt, times - 1, over));
  }
}
