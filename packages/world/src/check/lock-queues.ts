/**
 * Checks the queues of locks and semaphores: clients get their turn in the order of their arrival, as soon as there is room, and a
 * place stays for its time after each renewal. It follows the chosen log, and shares no code with the store.
 */
import { byteString } from "@synod/wire/internal";
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import { readCommand, type LockCommand } from "./model/commands.ts";
import { StoreModel } from "./model/store-model.ts";
import type { RequestRun } from "./sessions.ts";

/** A place stays this much longer than its time to live, by the clock of whoever ends it. */
const clockMargin = 1.1;
/** Clocks of the simulated world run at most 10 % too fast. */
const fastest = 0.9;

interface Place {
  readonly id: number;
  readonly ttlMs: number;
  /** 0 while its client waits. */
  token: number;
  /** The logical clock at its last renewal, and the simulated time. */
  renewal: number;
  renewedAt: number;
}

export class LockQueueChecker {
  readonly #now: () => number;
  readonly #report: Report;
  readonly #reached: Tally;
  /** Tokens stay above its revision. */
  readonly #store = new StoreModel(true);
  /** The places of each lock, in the order of their arrival. */
  readonly #queues = new Map<string, readonly Place[]>();
  /** For each request for a lock and each renewal, by its bytes, the tokens with which it was answered. */
  readonly #tokens = new Map<string, number[]>();
  #clock = 0;

  /** @param now the simulated time in microseconds */
  constructor(now: () => number, report: Report, reached: Tally) {
    this.#now = now;
    this.#report = report;
    this.#reached = reached;
  }

  /** Requests run in the next slot. */
  runs(slot: number, requests: readonly RequestRun[]): void {
    for (const bytes of requests.flatMap(({ commands }) => commands)) {
      const command = readCommand(bytes);
      this.#store.apply(command, slot);
      const token = command.kind === "lock" ? this.#run(command) : undefined;
      if (token !== undefined) this.#tokensOf(bytes).push(token);
    }
  }

  /** A client asks for a lock, or renews its place. @returns a function to call with the token of the answer */
  asks(command: Uint8Array, name: string): (token: number) => void {
    const tokens = this.#tokensOf(command);
    const earlier = tokens.length;
    return (token) => {
      // Another checker reports the answer to a command that has not run.
      if (tokens.length === earlier || tokens.includes(token, earlier)) return;
      const expected = showToken(tokens.at(-1) ?? 0);
      this.#report("lock-queues", `a client of ${name} gets ${showToken(token)}, but its place gives it ${expected}`);
    };
  }

  #tokensOf(command: Uint8Array): number[] {
    const tokens = this.#tokens.get(byteString(command)) ?? [];
    this.#tokens.set(byteString(command), tokens);
    return tokens;
  }

  /** Returns the token for a client that asks or renews. */
  #run(command: LockCommand): number | undefined {
    const { name, id } = command;
    const places = this.#queues.get(name) ?? [];
    const own = places.find((place) => place.id === id);
    switch (command.call) {
      case "take":
        return this.#take(name, own ?? { id, ttlMs: command.ttlMs, token: 0, renewal: 0, renewedAt: 0 }, command.size);
      case "confirm":
        if (own?.token !== command.token) return 0;
        this.#renew(own);
        return own.token;
      case "leave":
        return this.#remove(name, (place) => place === own);
      case "break":
        return this.#remove(name, ({ token }) => token > 0);
      case "expire": {
        if (own?.renewal !== command.renewal) return undefined;
        const isOver = (place: Place): boolean =>
          place === own || (place.renewal <= command.clock && clockMargin * place.ttlMs <= command.ageMs);
        for (const place of places.filter(isOver)) this.#mustBeSilent(name, place);
        return this.#remove(name, isOver);
      }
    }
  }

  #take(name: string, own: Place, size: number): number {
    const places = [...new Set([...(this.#queues.get(name) ?? []), own])];
    this.#queues.set(name, places);
    this.#renew(own);
    const waiting = places.filter(({ token }) => token === 0);
    const holders = places.length - waiting.length;
    if (own.token > 0) own.token = own.renewal;
    else if (holders < size && waiting[0] !== own) this.#reached.count("lock-waiters-in-order");
    else if (holders < size) {
      own.token = own.renewal;
      if (holders > 0) this.#reached.count("semaphores-shared");
    }
    return own.token;
  }

  #renew(place: Place): void {
    place.renewal = this.#tick();
    place.renewedAt = this.#now();
  }

  #remove(name: string, isGone: (place: Place) => boolean): undefined {
    const places = this.#queues.get(name) ?? [];
    if (places.some(isGone)) this.#tick();
    this.#queues.set(
      name,
      places.filter((place) => !isGone(place)),
    );
  }

  #mustBeSilent(name: string, { ttlMs, renewedAt }: Place): void {
    const silentMs = Math.floor((this.#now() - renewedAt) / ms);
    if (silentMs < fastest * ttlMs)
      this.#report("locks", `a place of ${ttlMs} ms in the queue of ${name} ends ${silentMs} ms after its renewal`);
  }

  #tick(): number {
    return (this.#clock = Math.max(this.#clock, this.#store.revision) + 1);
  }
}

function showToken(token: number): string {
  return token === 0 ? "no token" : `token ${token}`;
}
