import { tickMilliseconds, timing } from "@synod/protocol";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Pulse, type PulseOptions } from "../src/pulse.ts";

/** Stops the clock: time passes as the test says, and not while a busy machine runs others. */
function stopClock(): { pass(ticks: number): void } {
  let now = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  return { pass: (ticks) => (now += ticks * tickMilliseconds) };
}

/** A pulse whose roles have something to do in each `every`th tick. */
function newPulse(rest: (milliseconds: number) => boolean, every = 1) {
  const seen = { every, quiet: 0, ticks: 0, calls: 0, dozes: 0, isCalled: false };
  const rests: number[] = [];
  const options: PulseOptions = {
    quietTicks: () => seen.every - 1 - ((seen.quiet + seen.ticks) % seen.every),
    pass: (ticks) => (seen.quiet += ticks),
    tick(ticks) {
      seen.ticks += ticks;
      seen.calls += 1;
    },
    isAwaiting: () => false,
  };
  const waiting = {
    rest(milliseconds: number) {
      rests.push(milliseconds);
      return rest(milliseconds);
    },
    doze: () => (seen.dozes += 1),
    followsCall: () => seen.isCalled,
  };
  const pulse = new Pulse({ ...options, waiting });
  onTestFinished(() => pulse.stop());
  return { pulse, seen, rests, options };
}

test("a thread sleeps until a role has something to do, and counts the ticks of its sleep", async () => {
  const clock = stopClock();
  const { pulse, seen, rests } = newPulse((milliseconds) => {
    clock.pass(milliseconds / tickMilliseconds);
    return false;
  }, 7);
  pulse.start();
  // The thread that starts this one gets an answer first.
  expect(rests).toEqual([]);
  while (rests.length < 3) await setImmediate();
  expect(rests).toEqual([70, 70, 70]);
  expect(seen).toMatchObject({ quiet: 12, ticks: 2 });
  // A role that has something to do may have to wait, but not for longer than the time between two heartbeats.
  seen.every = 1;
  while (rests.length < 5) await setImmediate();
  expect(rests.at(-1)).toBe(timing.heartbeatTicks * tickMilliseconds);
  seen.every = Infinity;
  while (rests.length < 7) await setImmediate();
  expect(rests.at(-1)).toBeLessThan(timing.electionTicks * tickMilliseconds);
});

test("roles hear of the time that has passed before they take the frames that end it", async () => {
  const clock = stopClock();
  const order: string[] = [];
  const { pulse, seen } = newPulse(() => {
    if (order.length > 0) return false;
    clock.pass(3);
    pulse.soon(() => order.push(`a turn after ${seen.quiet} ticks`));
    return true;
  }, 6);
  pulse.start();
  await setImmediate();
  expect(order).toEqual(["a turn after 3 ticks"]);
  expect(seen.ticks).toBe(0);
});

test("after its machine stood still, a thread counts only the ticks that it meant to sleep through", async () => {
  const clock = stopClock();
  const { pulse, seen } = newPulse(() => {
    clock.pass(1000);
    return false;
  }, 7);
  pulse.start();
  while (seen.ticks === 0) await setImmediate();
  expect(seen).toMatchObject({ quiet: 6, ticks: 1 });
});

test("a thread that was blocked while it worked counts one tick", async () => {
  const clock = stopClock();
  const { pulse, seen } = newPulse(() => false);
  pulse.start();
  pulse.soon(() => clock.pass(1000));
  while (seen.ticks === 0) await setImmediate();
  expect(seen.ticks).toBe(1);
});

test("frames wake a thread, but the ticks in which a role has something to do run together", async () => {
  const clock = stopClock();
  const { pulse, seen } = newPulse(() => {
    clock.pass(1);
    return true;
  });
  pulse.start();
  await setImmediate();
  // It returns to its event loop from time to time.
  expect(performance.now()).toBeLessThan(50 * tickMilliseconds);
  expect(seen.calls).toBeLessThanOrEqual(seen.ticks / (timing.heartbeatTicks - 2));
});

test("a thread that always has frames serves its event loop soon when another thread waits for that", async () => {
  const clock = stopClock();
  const { pulse, seen } = newPulse(() => {
    clock.pass(0.5);
    return true;
  });
  seen.isCalled = true;
  pulse.start();
  await setImmediate();
  expect(performance.now()).toBeLessThanOrEqual(2 * tickMilliseconds);
});

test("a thread that expects a result sleeps in its event loop, and wakes for a turn, a tick and the result", async () => {
  const { pulse, seen, rests } = newPulse(() => false);
  pulse.start();
  const over = pulse.expect();
  await expect.poll(() => rests.at(-1)).toBe(0);
  const beats = rests.length;
  for (let turn = 0; turn < 100; turn++) await setImmediate();
  // No more than ticks ask for: it does not turn round and round.
  expect(rests.length - beats).toBeLessThanOrEqual(2 * seen.ticks + 2);
  expect(seen.dozes).toBeGreaterThan(0);
  await new Promise<void>((done) => pulse.soon(done));
  const { ticks } = seen;
  while (seen.ticks === ticks) await setImmediate();
  over();
  await expect.poll(() => rests.at(-1)).toBeGreaterThan(0);
});

test("a thread with sockets sleeps in its event loop until a role has something to do", async () => {
  const clock = stopClock();
  const { seen, options } = newPulse(() => false, 5);
  const pulse = new Pulse(options);
  onTestFinished(() => pulse.stop());
  pulse.start();
  clock.pass(5);
  while (seen.ticks < 1) await setImmediate();
  expect(seen).toMatchObject({ quiet: 4, ticks: 1 });
  // A turn gives the roles something to do in the next tick.
  await new Promise<void>((done) => {
    pulse.soon(() => {
      seen.every = 1;
      done();
    });
  });
  clock.pass(1);
  while (seen.ticks < 2) await setImmediate();
  expect(seen).toMatchObject({ quiet: 4, ticks: 2 });
});

test("turns run in order, including those that they schedule, and none is lost when the thread stops", async () => {
  const { pulse } = newPulse(() => false);
  const ran: number[] = [];
  pulse.soon(() => ran.push(0));
  await setImmediate();
  pulse.start();
  pulse.soon(() => {
    ran.push(1);
    pulse.soon(() => ran.push(3));
  });
  pulse.soon(() => ran.push(2));
  await setImmediate();
  expect(ran).toEqual([0, 1, 2, 3]);
  pulse.soon(() => ran.push(4));
  pulse.stop();
  await setImmediate();
  await setImmediate();
  expect(ran).toEqual([0, 1, 2, 3, 4]);
});

test.each([
  ["stays in", false],
  ["waits outside", true],
])("a turn of a thread that %s its event loop is overdue after a tick", async (_, waits) => {
  const clock = stopClock();
  const { pulse: waiting, options } = newPulse(() => false);
  const pulse = waits ? waiting : new Pulse(options);
  onTestFinished(() => pulse.stop());
  pulse.start();
  const isOverdueAfter = (ticks: number) =>
    new Promise((resolve) =>
      pulse.soon(() => {
        clock.pass(ticks);
        resolve(pulse.isOverdue());
      }),
    );
  for (const ticks of [1, 2, 0]) {
    await setImmediate();
    expect(await isOverdueAfter(ticks)).toBe(ticks > 1);
  }
});

test("a busy thread takes one turn in each pass of its event loop, however often its timer has run", async () => {
  const { options, seen } = newPulse(() => false);
  const pulse = new Pulse(options);
  onTestFinished(() => pulse.stop());
  pulse.start();
  let turns = 0;
  let isBusy = true;
  const work = (): void => {
    turns += 1;
    if (isBusy) pulse.soon(work);
  };
  work();
  while (seen.ticks < 5) await setImmediate();
  turns = 0;
  for (let pass = 0; pass < 10; pass++) await setImmediate();
  isBusy = false;
  expect(turns).toBe(10);
});
