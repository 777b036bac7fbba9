/**
 * Time for tests of clients. It passes only while a test waits for an answer, and messages arrive meanwhile. So a busy
 * machine changes nothing.
 */
import type { Time } from "@synod/calls/internal";
import { tickMilliseconds } from "@synod/protocol";
import { setImmediate } from "node:timers/promises";

let now = 0;
/** A repeated function, and the time of its next run. */
const beats = new Map<() => void, { readonly milliseconds: number; due: number }>();

/** The clock for clients of a test that waits with `answerTo`. */
export const heldTime: Time = {
  now: () => now,
  every(milliseconds, run) {
    const beat = (): void => run();
    beats.set(beat, { milliseconds, due: now + milliseconds });
    return () => void beats.delete(beat);
  },
};

/** The same clock, which also counts its running timers, because clients of other test files may have some, too. */
export function countedTime(): { readonly time: Time; readonly timers: () => number } {
  let running = 0;
  const every: Time["every"] = (milliseconds, run) => {
    const end = heldTime.every(milliseconds, run);
    running += 1;
    return () => {
      running -= 1;
      end();
    };
  };
  return { time: { now: heldTime.now, every }, timers: () => running };
}

/** More turns of the event loop than a message and its answer need. */
const turnsOfTick = 10;

/** Lets time pass. */
export function pass(milliseconds: number): void {
  for (const end = now + milliseconds; now < end;) {
    now += tickMilliseconds;
    for (const [beat, times] of [...beats]) {
      if (times.due > now || !beats.has(beat)) continue;
      times.due += times.milliseconds;
      beat();
    }
  }
}

/** Lets time pass until a call has succeeded or failed. */
export async function answerTo<Answer>(call: Promise<Answer>): Promise<Answer> {
  let isSettled = false;
  const settle = (): void => void (isSettled = true);
  call.then(settle, settle);
  while (!isSettled) {
    for (let turn = 0; turn < turnsOfTick; turn += 1) await setImmediate();
    pass(tickMilliseconds);
  }
  return call;
}

/** Lets time pass, while messages arrive. */
export function after(milliseconds: number): Promise<void> {
  return answerTo(
    new Promise<void>((resolve) => {
      const stop = heldTime.every(milliseconds, () => {
        stop();
        resolve();
      });
    }),
  );
}

/** Lets time pass until a call has failed, and returns its error. */
export function failureOf(call: Promise<unknown>): Promise<unknown> {
  return answerTo(
    call.then(
      (answer) => new TypeError(`expected a failure, got ${String(answer)}`),
      (failure: unknown) => failure,
    ),
  );
}
