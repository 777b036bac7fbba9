/**
 * Decides when a thread runs its roles, when time passes for them, and how the thread sleeps.
 *
 * Waking a thread from its event loop takes about 30 µs; waking it from a wait on shared memory takes about 3 µs. So a
 * thread that only runs roles waits on shared memory, and returns to its event loop from time to time or when another
 * thread asks for it. While it expects something from the event loop, it sleeps there instead. A thread with sockets
 * always stays in its event loop.
 */
import { tickMilliseconds, timing } from "@synod/protocol";
import { attentive, Sleep, sparing, type SleepingRoles } from "@synod/driver/internal";
import { performance } from "node:perf_hooks";
import { clearTimeout, setImmediate, setTimeout } from "node:timers";

/** How long a thread may work without serving its event loop: normally, and while something waits there or is expected. */
const apartMs = 15 * tickMilliseconds;
const expectingMs = tickMilliseconds;

/**
 * A timer stays if it would wake the thread at most this much too early, or is set for the next tick. A busy thread would otherwise
 * replace it in most turns.
 */
const maxEarlyMs = 5 * tickMilliseconds;

/**
 * A learner that replays the log of its node gets page after page. Meanwhile the node must still vote, and notice a silent leader. A
 * busy thread counts one tick in each turn, so longer turns would stretch the election timeout.
 */
const maxTurnMs = tickMilliseconds;

/** How a thread waits for frames. */
export interface Waiting {
  /**
   * Takes the frames that have arrived. If there are none, waits up to this many milliseconds without serving the event
   * loop. Returns false when none arrived.
   *
   * @param isAwaiting whether even frames that may wait end this
   */
  rest(milliseconds: number, isAwaiting?: boolean): boolean;
  /** Takes the frames that have arrived. From now until the next `rest`, new ones wake the event loop. */
  doze(): void;
  /** Returns true when another thread waits for the event loop. The thread must then return there. */
  followsCall(): boolean;
}

export interface PulseOptions extends SleepingRoles {
  /** Whether a role needs an answer soon. */
  readonly isAwaiting: () => boolean;
  /** Present if the thread may wait outside its event loop. */
  readonly waiting?: Waiting | undefined;
}

export class Pulse {
  readonly #options: PulseOptions;
  /** Functions to run in the next turn. */
  #due: (() => void)[] = [];
  /** How many results of the event loop the thread waits for. */
  #expected = 0;
  #running = false;
  /** Whether a turn in the event loop is scheduled or running. */
  #isScheduled = false;
  readonly #sleep: Sleep;
  #restedMs = 0;
  #turnBeganAt = 0;
  /** When the thread last served its event loop. */
  #servedAt = 0;
  /** Wakes the thread from its event loop, at `#wakesAt`. */
  #timer: NodeJS.Timeout | undefined;
  #wakesAt = 0;

  constructor(options: PulseOptions) {
    this.#options = options;
    const patience = options.waiting === undefined ? attentive(timing) : sparing(timing);
    this.#sleep = new Sleep(options, patience);
  }

  /**
   * How long the thread has waited outside its event loop, in milliseconds. The statistics of the event loop count this
   * time as busy.
   */
  get restedMs(): number {
    return this.#restedMs;
  }

  /** Runs a function soon, after everything that has arrived by now is in the inboxes. */
  readonly soon = (turn: () => void): void => {
    if (!this.#running) {
      setImmediate(turn);
      return;
    }
    this.#due.push(turn);
    if (this.#options.waiting !== undefined) this.#rouse();
    else this.#schedule();
  };

  /** Whether the present turn should end, so that the thread sends its messages and takes those that have arrived. */
  readonly isOverdue = (): boolean => performance.now() - this.#turnBeganAt > maxTurnMs;

  /** Runs a function in a later turn of the event loop. */
  readonly later = (job: () => void): void => {
    const over = this.expect();
    setImmediate(() => {
      over();
      job();
    });
  };

  /** Runs a function after a short time, during which the thread sleeps only in its event loop. */
  readonly after = (delayMs: number, job: () => void): void => {
    if (delayMs <= 0) return this.later(job);
    const over = this.expect();
    setTimeout(() => {
      job();
      over();
    }, Math.ceil(delayMs));
  };

  /**
   * Makes the thread sleep only in its event loop until the returned function is called, because it expects a result
   * there.
   */
  readonly expect = (): (() => void) => {
    this.#expected += 1;
    return () => {
      this.#expected -= 1;
      this.#rouse();
    };
  };

  /** Lets time pass for the roles from now on. A second call does nothing. */
  start(): void {
    if (this.#running) return;
    const { waiting } = this.#options;
    this.#running = true;
    this.#sleep.startsAt(performance.now() + tickMilliseconds);
    if (waiting === undefined) this.#turn();
    // The first sleep would delay the answer to the thread that starts this one.
    else setImmediate(() => this.#beat(waiting));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#running = false;
    for (const turn of this.#due.splice(0)) setImmediate(turn);
  }

  /** A second turn in the same pass of the event loop would delay the sockets, and would schedule a second one for the next pass. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#turn);
  }

  /** A turn of a thread that stays in its event loop. */
  readonly #turn = (): void => {
    const now = performance.now();
    if (this.#running) this.#run(now);
    this.#isScheduled = false;
    if (!this.#running) return;
    if (this.#due.length > 0) this.#schedule();
    const wakesAt = this.#sleep.begins();
    const earlyMs = wakesAt - this.#wakesAt;
    const mayStay = earlyMs < maxEarlyMs || this.#wakesAt - now <= tickMilliseconds;
    if (this.#timer !== undefined && earlyMs >= 0 && mayStay) return;
    clearTimeout(this.#timer);
    this.#wakesAt = wakesAt;
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        // Frames that have arrived meanwhile are taken first.
        this.#schedule();
      },
      // Node cuts off fractions, and would wake the thread just before the tick.
      Math.ceil(Math.max(0, wakesAt - performance.now())),
    );
  };

  /** Turns of a thread that waits outside its event loop, until it must serve the event loop. */
  #beat(waiting: Waiting): void {
    if (!this.#running) return;
    this.#servedAt = performance.now();
    do this.#run(performance.now());
    while (this.#running && this.#rests(waiting));
    if (this.#running && this.#expected > 0 && this.#due.length === 0) this.#doze(waiting);
    else setImmediate(() => this.#beat(waiting));
  }

  /** Sleeps in the event loop until something arrives or a tick is due. */
  #doze(waiting: Waiting): void {
    const sinceMs = performance.now();
    this.#timer = setTimeout(() => this.#rouse(), Math.ceil(Math.max(0, this.#sleep.begins() - sinceMs)));
    waiting.doze();
  }

  #rouse(): void {
    const { waiting } = this.#options;
    if (this.#timer === undefined || waiting === undefined) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    setImmediate(() => this.#beat(waiting));
  }

  #run(now: number): void {
    this.#turnBeganAt = now;
    this.#sleep.ends(now);
    const due = this.#due;
    this.#due = [];
    for (const turn of due) turn();
  }

  /** Waits outside the event loop. @returns whether there is work to do before returning to the event loop */
  #rests(waiting: Waiting): boolean {
    const now = performance.now();
    const workedMs = now - this.#servedAt;
    const isNeeded = workedMs >= expectingMs && (this.#expected > 0 || waiting.followsCall());
    if (isNeeded || workedMs >= apartMs) return false;
    if (this.#expected > 0 || this.#due.length > 0) return waiting.rest(0) || this.#due.length > 0;
    const wakesAt = this.#sleep.begins();
    const hasCome = waiting.rest(Math.max(0, wakesAt - now), this.#options.isAwaiting());
    this.#restedMs += performance.now() - now;
    return hasCome;
  }
}
