/**
 * The process of a client that holds locks or watches keys. It has a session, timers, and a clock that runs a little
 * fast or slow. It may pause for a while, and end without a message.
 */
import type { Time } from "@synod/calls/internal";
import { Session, type SessionOptions } from "@synod/client";
import type { HostedActor } from "@synod/driver";
import { nodeOf, type Access, type Address, type ServiceMessage } from "@synod/protocol";
import type { CallerSurroundings } from "../../protocol.ts";

/**
 * The largest error of a clock, in thousandths. So one clock is less than a tenth faster than another, which locks
 * allow for.
 */
const clockThousandths = 45;

interface Timer {
  readonly milliseconds: number;
  readonly run: () => void;
  due: number;
}

export interface ClientProcessOptions {
  readonly surroundings: CallerSurroundings<ServiceMessage>;
  readonly address: Address;
  readonly access: Access;
  readonly askReplica: SessionOptions["askReplica"];
  /** The number of the process, which is unique. */
  readonly number: number;
}

export class ClientProcess implements HostedActor<ServiceMessage> {
  readonly session: Session;
  readonly time: Time;
  readonly #timers = new Set<Timer>();
  readonly #now: () => number;
  #pausedUntil = 0;
  #isOver = false;

  constructor({ surroundings, address, access, askReplica, number }: ClientProcessOptions) {
    const { randomness, now, send, wake } = surroundings;
    const rate = 1 + randomness.integer(-clockThousandths, clockThousandths) / 1000;
    this.#now = now;
    this.time = {
      now: () => now() * rate,
      every: (milliseconds, run) => {
        if (!(milliseconds >= 0)) throw new RangeError(`a timer of ${milliseconds} ms`);
        const timer = { milliseconds, run, due: this.time.now() + milliseconds };
        this.#timers.add(timer);
        return () => void this.#timers.delete(timer);
      },
    };
    this.session = new Session({
      client: nodeOf(address),
      access,
      askReplica,
      send: (to, message) => {
        if (!this.#isOver) send(to, message);
      },
      wake,
      now: this.time.now,
      ticking: () => undefined,
      random: randomness.stream("process", number).next,
    });
    this.session.start();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  post(from: Address, message: ServiceMessage): void {
    this.session.post(from, message);
  }

  get busy(): boolean {
    return !this.#stands && this.session.busy;
  }

  turn(): void {
    if (!this.#stands) this.session.turn();
  }

  /** After a pause, messages that arrived meanwhile are handled before the timers, as in a real program. */
  tick(): void {
    if (this.#stands) return;
    this.session.tick();
    const now = this.time.now();
    for (const timer of [...this.#timers]) {
      if (timer.due > now || !this.#timers.has(timer)) continue;
      timer.due = now + timer.milliseconds;
      timer.run();
    }
  }

  /** Pauses the process, as a long computation would. */
  pause(milliseconds: number): void {
    this.#pausedUntil = this.#now() + milliseconds;
  }

  /** Ends the process without a message to anybody. */
  end(): void {
    this.#isOver = true;
  }

  get #stands(): boolean {
    return this.#isOver || this.#now() < this.#pausedUntil;
  }
}
