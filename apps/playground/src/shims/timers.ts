/**
 * The part of `node:timers` that clients need. A browser has no function that waits for the next turn of the event
 * loop.
 */
const { port1, port2 } = new MessageChannel();
let due: (() => void)[] = [];

port2.onmessage = () => {
  const jobs = due;
  due = [];
  for (const job of jobs) job();
};

/**
 * Calls `job` after all messages that have arrived by now. A timer would wait four milliseconds, and a second in a
 * hidden page.
 */
export function setImmediate(job: () => void): void {
  if (due.push(job) === 1) port1.postMessage(undefined);
}

export const { setTimeout, clearTimeout, setInterval, clearInterval } = globalThis;
