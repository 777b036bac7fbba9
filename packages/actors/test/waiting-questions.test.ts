import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import type { Question } from "../src/control.ts";
import { answerBy, type Answering } from "../src/network/answering.ts";
import { WaitingQuestions } from "../src/network/waiting-questions.ts";
import type { ActorThread } from "../src/thread.ts";

test("a connection may have 4,096 questions waiting, and a node 16,384", () => {
  const questions = new WaitingQuestions();
  const takenOf = (client: number): number =>
    Array.from({ length: 5000 }, () => questions.add(client, "{}")).filter((why) => why === undefined).length;
  expect([1, 2, 3, 4, 5].map(takenOf)).toEqual([4096, 4096, 4096, 4096, 0]);
  // The second answer is for a question of an earlier thread.
  for (const client of [1, 6]) questions.remove(client);
  expect([2, 5].map(takenOf)).toEqual([0, 1]);
});

test.each<[string, Answering | undefined]>([
  ["nobody answers questions", undefined],
  ["there is no answer", async () => undefined],
  ["answering fails", () => Promise.reject(new Error("no"))],
])("a question stops counting if %s", async (_, answering) => {
  const answer = vi.fn(() => Effect.void);
  const thread = { answer } as unknown as ActorThread;
  await Effect.runPromiseExit(answerBy(answering, { client: 7 } as Question, () => thread));
  expect(answer.mock.calls).toEqual([[7, undefined]]);
});
