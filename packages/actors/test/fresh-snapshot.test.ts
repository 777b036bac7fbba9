import { expect, test } from "vitest";
import { freshSnapshot } from "../src/fresh-snapshot.ts";

test.each(["storageFailure", "machineFailure"])(
  "a request for a snapshot fails with the learner's %s",
  async (field) => {
    const status = { delivered: 5, snapshotSlot: 0 };
    const snapshot = (): boolean => {
      Object.assign(status, { [field]: "made to fail" });
      return true;
    };
    await expect(freshSnapshot({ status: () => ({ ...status }), snapshot } as never, () => true)).rejects.toThrow(
      "made to fail",
    );
  },
);

test("a request for a snapshot fails when the learner is stopped", async () => {
  const learner = { status: () => ({ delivered: 5, snapshotSlot: 0 }), snapshot: () => true };
  await expect(freshSnapshot(learner as never, () => false)).rejects.toThrow("its learner has stopped");
});
