import { expect, test } from "vitest";
import { ReadQueue } from "../src/read-queue.ts";
import { sliceMs } from "../src/read-slice.ts";

test("reads after a slow one wait in order, each once, and do not share the memory of their message", () => {
  const answered = new Array<number | undefined>();
  const jobs = new Array<() => void>();
  const queue = new ReadQueue({
    answer: (_, query) => void answered.push(query[0]),
    nowMs: () => sliceMs * answered.length,
    later: (job) => void jobs.push(job),
  });
  const message = new Uint8Array(12);
  for (const number of [1, 2, 3, 2]) queue.add(8, message.fill(number));
  message.fill(0);
  expect(answered).toEqual([1]);
  for (const job of jobs) job();
  expect(answered).toEqual([1, 2, 3]);
});
