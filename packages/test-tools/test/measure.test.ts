import { expect, onTestFinished, test, vi } from "vitest";
import { Meter } from "../src/bench/measure.ts";

test("a round that is shorter than a command still counts as many answers as there are clients", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const meter = new Meter({ clients: 3, payloadBytes: 16, seconds: 1 });
  const waiting: (() => void)[] = [];
  const round = meter.round(1, () => (answered) => (client) => waiting.push(() => answered(client)));
  const answerAllAfterTenSeconds = async (): Promise<void> => {
    await vi.advanceTimersByTimeAsync(10_000);
    for (const answer of waiting.splice(0)) answer();
  };
  await answerAllAfterTenSeconds();
  await answerAllAfterTenSeconds();
  await round;
  expect(meter.report().operations).toBe(3);
});
