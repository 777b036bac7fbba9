/**
 * The unanswered calls of a client. Each is sent, repeated when no answer comes, and given up at its deadline, when its
 * caller cancels it, or when the client closes. The client decides which node to ask, and what counts as an answer.
 *
 *     call ──> queued ──> under way, repeated ──> answered, or failed
 */
import { promiseForCaller, onAbort, admit, type CallOptions, Cancelled, Closed, Timeout } from "@synod/calls/internal";
import { tickMilliseconds, type Address } from "@synod/protocol";
import type { ClientContext, ClientRole } from "./client-base.ts";

/**
 * A waiting call.
 *
 * @typeParam Asked the data that the client stores for a call, @typeParam Answer its result
 */
export interface Call<Asked, Answer> {
  /** Identifies the call. Its answer has the same name. */
  readonly name: string;
  readonly asked: Asked;
  /** The times of the call, of its deadline and of the next attempt, in milliseconds of the client's clock. */
  readonly since: number;
  readonly deadline: number;
  retryAt: number;
  /** Whether the last node that was asked has answered anything. */
  isAnswered: boolean;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
  /** Removes the listener for the caller's signal. */
  readonly forget: () => void;
}

export interface CallsOptions<Message, Asked, Answer> extends Pick<ClientContext<Message>, "now" | "ticking"> {
  /** Sends a call. `unanswered` is true when the last node has not answered, and another one may be asked. */
  readonly ask: (call: Call<Asked, Answer>, unanswered: boolean) => void;
  /** Called for each arriving message. */
  readonly take: (message: Message, from: Address) => void;
  /** A caller has given up before its node answered. The node may be down, and later calls may be too short to find that out. */
  readonly abandoned?: (asked: Asked) => void;
  /** The error of a call at its deadline; Timeout by default. */
  readonly givenUp?: (asked: Asked, afterMs: number) => Error;
  /** How many calls are sent at once, in the order of the calls; all by default. */
  readonly mostUnderWay?: number;
}

/** The time until an unanswered call is sent again, in milliseconds. */
const retryMs = 250;

export class Calls<Message, Asked, Answer> implements ClientRole<Message> {
  /** Messages are handled immediately, so a turn has nothing to do. */
  readonly busy = false;
  readonly #options: CallsOptions<Message, Asked, Answer>;
  /** Both sets are in the order of the calls. */
  readonly #queued = new Set<Call<Asked, Answer>>();
  readonly #underWay = new Set<Call<Asked, Answer>>();
  readonly #byName = new Map<string, Set<Call<Asked, Answer>>>();
  #started = false;
  #closed = false;

  constructor(options: CallsOptions<Message, Asked, Answer>) {
    this.#options = options;
  }

  /** The number of waiting calls. */
  get size(): number {
    return this.#queued.size + this.#underWay.size;
  }

  /** The calls that were sent. */
  get underWay(): readonly Call<Asked, Answer>[] {
    return [...this.#underWay];
  }

  /** The calls that wait for an answer with this name. */
  named(name: string): readonly Call<Asked, Answer>[] {
    return [...(this.#byName.get(name) ?? [])];
  }

  /** Resolves with the answer; rejects with a ClientError, with the error of `givenUp`, or with RangeError. */
  call(name: string, asked: Asked, options?: CallOptions): Promise<Answer> {
    return promiseForCaller((resolve, reject) => {
      if (this.#closed) throw new Closed();
      const deadlineMs = admit(options, this.size);
      const since = this.#options.now();
      const signal = options?.signal;
      const cancel = (): void => this.#abandon(call, new Cancelled({ reason: signal?.reason }));
      const forget = signal === undefined ? () => undefined : onAbort(signal, cancel);
      const times = { since, deadline: since + deadlineMs, retryAt: since };
      const call: Call<Asked, Answer> = { name, asked, ...times, isAnswered: false, resolve, reject, forget };
      this.#queue(call);
      this.#proceed();
    });
  }

  /** Repeats a call at once. */
  ask(call: Call<Asked, Answer>, unanswered = false): void {
    call.isAnswered = false;
    call.retryAt = this.#options.now() + retryMs;
    this.#options.ask(call, unanswered);
  }

  /** The node has answered, but not with the result: repeats the call after this many milliseconds. */
  askAfter(call: Call<Asked, Answer>, delayMs: number): void {
    call.isAnswered = true;
    call.retryAt = this.#options.now() + delayMs;
  }

  answer(call: Call<Asked, Answer>, answer: Answer): void {
    if (this.#settle(call)) call.resolve(answer);
  }

  fail(call: Call<Asked, Answer>, error: unknown): void {
    if (this.#settle(call)) call.reject(error);
  }

  start(): void {
    this.#started = true;
    this.#proceed();
  }

  close(left: () => void = () => undefined): void {
    this.#closed = true;
    for (const call of [...this.#underWay, ...this.#queued]) this.fail(call, new Closed());
    left();
  }

  post(from: Address, message: Message): void {
    this.#options.take(message, from);
  }

  turn(): void {}

  tick(now = this.#options.now()): void {
    // Queued calls are checked first, so that an expired one does not replace one under way.
    for (const call of [...this.#queued, ...this.#underWay]) {
      if (call.deadline <= now) this.#abandon(call, this.#givenUp(call, Math.round(now - call.since)));
    }
    for (const call of this.underWay) if (call.retryAt <= now) this.ask(call, !call.isAnswered);
  }

  #abandon(call: Call<Asked, Answer>, error: Error): void {
    // A call that is cancelled at once says nothing about its node.
    const hasWaited = this.#options.now() - call.since >= tickMilliseconds;
    if (hasWaited && this.#underWay.has(call) && !call.isAnswered) this.#options.abandoned?.(call.asked);
    this.fail(call, error);
  }

  #givenUp({ asked }: Call<Asked, Answer>, afterMs: number): Error {
    return this.#options.givenUp?.(asked, afterMs) ?? new Timeout({ afterMs });
  }

  #queue(call: Call<Asked, Answer>): void {
    this.#queued.add(call);
    const namesakes = this.#byName.get(call.name) ?? new Set();
    this.#byName.set(call.name, namesakes.add(call));
    this.#options.ticking(true);
  }

  /** Sends the calls that have not been sent yet, as many as the limit permits. */
  #proceed(): void {
    const { mostUnderWay = Infinity } = this.#options;
    if (!this.#started || this.#closed) return;
    for (const call of this.#queued) {
      if (this.#underWay.size >= mostUnderWay) return;
      this.#queued.delete(call);
      this.#underWay.add(call);
      this.ask(call);
    }
  }

  /** Removes a call. Returns false if it was not waiting. */
  #settle(call: Call<Asked, Answer>): boolean {
    if (!this.#underWay.delete(call) && !this.#queued.delete(call)) return false;
    const namesakes = this.#byName.get(call.name);
    namesakes?.delete(call);
    if (namesakes?.size === 0) this.#byName.delete(call.name);
    call.forget();
    if (this.size === 0) this.#options.ticking(false);
    this.#proceed();
    return true;
  }
}
