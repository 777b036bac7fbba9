/**
 * Backpressure for the large requests of all connections. Only a few are received and handled at a time. The others stay with
 * their clients, so they take little memory, and small calls do not wait behind them.
 */
import { clearInterval, setInterval } from "node:timers";
import { ByteQueue } from "./byte-queue.ts";

/** A request of up to this size never waits. */
export const smallRequestBytes = 32 * 1024;
/** A request counts at most this much, because a larger one is refused. */
const maxCountedBytes = 4 * 1024 * 1024;
/** A request that has arrived counts at most this long, because a watch in JSON never ends. */
const maxAnswerSeconds = 11;
/** The share of one connection, so that another client does not wait for all of its requests. */
const maxConnectionBytes = 16 * 1024 * 1024;

const ofThread = new ByteQueue(2 * maxConnectionBytes);

interface LargeRequest {
  readonly sizeBytes: number;
  /** Lets the client send the rest. */
  readonly receive: () => void;
  readonly hasArrived: () => boolean;
}

/** The large requests of one connection. */
export class LargeRequests {
  readonly #ofConnection = new ByteQueue(maxConnectionBytes);

  /** Receives the request in its turn. Call the returned function when it was answered or cancelled, or waits for another client. */
  admit({ sizeBytes, receive, hasArrived }: LargeRequest): () => void {
    const weight = Math.min(sizeBytes, maxCountedBytes);
    let timer: NodeJS.Timeout | undefined;
    let leaveThread: (() => void) | undefined;
    let unansweredSeconds = 0;
    const leaveConnection = this.#ofConnection.acquire(weight, () => (leaveThread = ofThread.acquire(weight, start)));
    return release;

    function start(): void {
      timer = setInterval(eachSecond, 1000).unref();
      receive();
    }

    function eachSecond(): void {
      // A slow or frozen client must not keep other connections waiting.
      if (!hasArrived()) leaveThread?.();
      else if (++unansweredSeconds >= maxAnswerSeconds) release();
    }

    function release(): void {
      clearInterval(timer);
      leaveThread?.();
      leaveConnection();
    }
  }
}
