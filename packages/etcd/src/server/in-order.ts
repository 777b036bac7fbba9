/** Handles the requests of a stream concurrently, and sends the answers in the order of the requests. */
import type { Send } from "./method.ts";

/**
 * Resolves when all requests are answered, and rejects at the first answer that fails.
 *
 * @param max how many requests may be unanswered. Then no more are read, which is backpressure for the client.
 */
export async function answerInOrder<Request, Answer>(
  requests: AsyncIterable<Request>,
  handle: (request: Request) => Promise<Answer>,
  send: Send<Answer>,
  max: number,
): Promise<void> {
  const failed = Promise.withResolvers<never>();
  let hasFailed = false;
  const fail = (failure: unknown): void => {
    hasFailed = true;
    failed.reject(failure);
  };
  const read = async (): Promise<void> => {
    /** For each of the last `max` requests, resolves when its answer is sent. */
    const window: Promise<void>[] = [];
    let last: Promise<void> = Promise.resolve();
    let next = 0;
    for await (const request of requests) {
      await window[next];
      if (hasFailed) return;
      // A failure waits for its turn, so that the answers before it are sent.
      last = Promise.allSettled([last, handle(request)]).then(([earlier, own]) => {
        if (earlier.status === "rejected") throw earlier.reason;
        if (own.status === "rejected") throw own.reason;
        return send(own.value);
      });
      last.catch(fail);
      window[next] = last;
      next = (next + 1) % max;
    }
    await last;
  };
  await Promise.race([read(), failed.promise]);
}
