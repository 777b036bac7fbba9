/**
 * Passes questions of clients to this program. The thread with the sockets receives each question, and sends the
 * answer.
 */
import * as Effect from "effect/Effect";
import type { Question } from "../control.ts";
import type { ActorThread } from "../thread.ts";

/** Answers a question; undefined for no answer. */
export type Answering = (question: Question) => Promise<string | undefined>;

/**
 * The thread is also told if there is no answer, because it limits the waiting questions. If it has ended meanwhile, its clients are
 * disconnected, too, and the answer is dropped.
 */
export function answerBy(
  answering: Answering | undefined,
  question: Question,
  thread: () => ActorThread | undefined,
): Effect.Effect<void> {
  const send = (answer?: string) => Effect.ignore(thread()?.answer(question.client, answer) ?? Effect.void);
  return Effect.promise(async () => answering?.(question)).pipe(
    Effect.onError(() => send()),
    Effect.flatMap(send),
  );
}
