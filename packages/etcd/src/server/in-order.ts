/** Handles the requests of a stream concurrently, and sends the answers in the order of the requests. */
import type { Send } from "./method.ts";

/**
 * Resolves when all requests are answered, and rejects at the first answer that fails.
 *
 * @param max how many requests may be unanswered. Then no more are read, which is backpressure for the client.
 */
export function answerInOrder<Request, Answer>(
  requests: AsyncIterable<Request>,
  handle: (request: Request) => Promise<Answer>,
  send: Send<Answer>,
  max: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let hasFailed = false;
    const fail = (failure: unknown): void => {
      hasFailed = true;
      reject(failure);
    };
    /** Resolves when the answer is sent, or the stream has failed. */
    const sendAfter = async (earlier: Promise<void> | undefined, answer: Promise<Answer>): Promise<void> => {
      if (earlier !== undefined) {
        // A failure waits for its turn, so that the answers before it are sent.
        answer.catch(() => undefined);
        await earlier;
      }
      try {
        const own = await answer;
        const room = hasFailed ? undefined : send(own);
        if (room !== undefined) await room;
      } catch (failure) {
        fail(failure);
      }
    };
    const read = async (): Promise<void> => {
      /** For each of the last `max` requests, resolves when its answer is sent. */
      const window: Promise<void>[] = [];
      let last: Promise<void> | undefined;
      let next = 0;
      for await (const request of requests) {
        if (next < window.length) await window[next];
        if (hasFailed) return;
        window[next] = last = sendAfter(last, handle(request));
        next = (next + 1) % max;
      }
      await last;
    };
    read().then(resolve, fail);
  });
}
