/**
 * Backpressure for the large requests of all connections. Only a few are received and handled at a time. The others stay with
 * their clients, so they take little memory, and small calls do not wait behind them.
 */
import { clearTimeout, setTimeout } from "node:timers";
import { Semaphore } from "./semaphore.ts";

/** A request of up to this size never waits. */
export const smallRequestBytes = 32 * 1024;
/** A request counts at most this much, because a larger one is refused. */
const maxCountedBytes = 4 * 1024 * 1024;
/** A request that has not arrived by then stops counting, so that a slow or frozen client does not keep the others waiting. */
const maxArrivalMs = 1000;
/** Otherwise it counts at most this much longer, because a campaign may wait forever. */
const maxAnswerMs = 10_000;

const running = new Semaphore(32 * 1024 * 1024);

/** Calls `receive` when the request may arrive. Call the returned function when it was answered or cancelled. */
export function admitLargeRequest(sizeBytes: number, receive: () => void, hasArrived: () => boolean): () => void {
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    if (hasArrived()) timer = setTimeout(end, maxAnswerMs).unref();
    else end();
  };
  const end = running.acquire(Math.min(sizeBytes, maxCountedBytes), () => {
    timer = setTimeout(check, maxArrivalMs).unref();
    receive();
  });
  return () => {
    clearTimeout(timer);
    end();
  };
}
