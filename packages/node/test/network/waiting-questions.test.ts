import { expect, test } from "vitest";
import { WaitingQuestions } from "../../src/network/waiting-questions.ts";

test("a connection may have 4,096 questions waiting, and a node 16,384", () => {
  const questions = new WaitingQuestions();
  const takenOf = (client: number): number =>
    Array.from({ length: 5000 }, () => questions.add(client, "{}")).filter((why) => why === undefined).length;
  expect([1, 2, 3, 4, 5].map(takenOf)).toEqual([4096, 4096, 4096, 4096, 0]);
  questions.remove(1);
  expect([2, 5].map(takenOf)).toEqual([0, 1]);
});
