/** Handles the requests of a stream concurrently, and sends the answers in the order of the requests. */
import type { Send } from "./method.ts";
import type { Requests } from "./requests.ts";

/** `finish` sends the answer or throws the failure; it is undefined until the request is handled. */
interface Unsent {
  finish: (() => Promise<void> | undefined) | undefined;
}

/**
 * Resolves when all requests are answered, and rejects at the first answer that fails.
 *
 * @param max how many requests may be unanswered. Then no more are read, which is backpressure for the client.
 */
export function answerInOrder<Request, Answer>(
  requests: Requests<Request>,
  handle: (request: Request) => Promise<Answer>,
  send: Send<Answer>,
  max: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const unsent: Unsent[] = [];
    let hasRoom = true;
    let hasFailed = false;
    let isLastRead = false;
    let readNext: (() => void) | undefined;

    const fail = (failure: unknown): void => {
      hasFailed = true;
      reject(failure);
    };
    const sendFinished = (): void => {
      try {
        while (hasRoom && !hasFailed && unsent[0]?.finish !== undefined) {
          const room = unsent[0].finish();
          hasRoom = room === undefined;
          if (room === undefined) unsent.shift();
          else room.then(gotRoom, fail);
        }
      } catch (failure) {
        fail(failure);
      }
      if (unsent.length < max && !hasFailed) readNext?.();
      if (isLastRead && unsent.length === 0) resolve();
    };
    const gotRoom = (): void => {
      hasRoom = true;
      unsent.shift();
      sendFinished();
    };
    const take = (request: Request): Promise<void> | undefined => {
      if (hasFailed) throw new Error("the stream has failed");
      const own: Unsent = { finish: undefined };
      const finished = (finish: Unsent["finish"]): void => {
        own.finish = finish;
        sendFinished();
      };
      unsent.push(own);
      // A failure waits for its turn, so that the answers before it are sent.
      handle(request).then(
        (answer) => finished(() => send(answer)),
        (failure: unknown) => finished(() => Promise.reject(failure)),
      );
      return unsent.length < max ? undefined : new Promise((resolveNext) => (readNext = resolveNext));
    };
    requests(take).then(
      () => {
        isLastRead = true;
        sendFinished();
      },
      (failure: unknown) => {
        unsent.push({ finish: () => Promise.reject(failure) });
        sendFinished();
      },
    );
  });
}
