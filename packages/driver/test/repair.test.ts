import { addressOf } from "@synod/protocol";
import { expect, test } from "vitest";
import { LearnerStage, opened, putValue } from "./learner-stage.ts";

const stepMs = 100;

/** Three replicas, of which the third has another state. Each step of an install takes `installStepMs`. */
function newReplicas(snapshotPartBytes: number, installStepMs = 0) {
  let nowMs = 0;
  const proposed: Uint8Array[] = [];
  const propose = (to: number, entry: Uint8Array): void => void (to === 1 && proposed.push(entry));
  const newStage = (node: number, letter: string): LearnerStage => {
    const comparing = { node, propose, nowMs: () => nowMs, intervalMs: 1000 };
    const stage = new LearnerStage({
      node,
      comparing,
      snapshotPartBytes,
      ...(installStepMs > 0 && { installTurnMs: 0 }),
    });
    stage.choose(opened(), putValue(2, "key", letter.repeat(2000)));
    return stage;
  };
  const wrong = newStage(3, "b");
  const stages = [newStage(1, "a"), newStage(2, "a"), wrong];
  /** In each step, the proposed entries are chosen, and the network carries one part of a snapshot. */
  const step = (): void => {
    nowMs += stepMs;
    const values = proposed.splice(0);
    for (const stage of stages) {
      stage.choose(...values);
      if (installStepMs === 0 || stage.replication.status()["incomingBytes"] === 0) stage.work();
      else if (nowMs % installStepMs === 0) stage.work(1);
      stage.replication.tick?.();
    }
    const next = wrong.sent.findIndex(({ message }) => message.kind === "FetchSnapshot");
    const asked = wrong.sent.splice(0, next + 1).at(-1);
    if (asked === undefined) return;
    const source = stages.find((_, at) => addressOf("learner", at + 1) === asked.to);
    for (const { message } of source?.take(addressOf("learner", 3), asked.message) ?? []) wrong.take(asked.to, message);
  };
  return { wrong, stages, step };
}

test.each([2, 20])("a replica that differs is repaired by a snapshot that takes %i seconds to arrive", (seconds) => {
  const { wrong, step } = newReplicas(200 / seconds);
  for (let ms = 0; ms < 120_000 && wrong.replication.status()["snapshotsInstalled"] === 0; ms += stepMs) step();
  expect(wrong.get("key")?.[0]).toBe("a");
});

test("a replica that differs asks for no further snapshot while it installs one in slow steps", () => {
  const { wrong, stages, step } = newReplicas(10_000, 8000);
  let ms = 0;
  for (; ms < 120_000 && wrong.replication.status()["snapshotsInstalled"] === 0; ms += stepMs) step();
  expect(ms).toBeGreaterThan(20_000);
  expect(wrong.get("key")?.[0]).toBe("a");
  expect(stages.slice(0, 2).map(({ replication }) => replication.status()["snapshotsTaken"])).toEqual([1, 1]);
});
