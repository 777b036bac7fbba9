import { testCluster } from "@synod/client/testing";
import { expect, test } from "vitest";

test("events slow a step down that awaits emit, refuse one that never does, and the oldest go", async () => {
  await using cluster = testCluster();
  const large = "x".repeat(250_000);
  const chat = cluster.workflow(
    "chat",
    (run, isAwaited: boolean) =>
      run.step(
        "answer",
        async ({ emit }) => {
          for (let count = 0; count < (isAwaited ? 280 : 70); count++)
            if (isAwaited) await emit(large);
            else void emit(large);
        },
        { attempts: 1 },
      ),
    { onError: () => undefined },
  );
  await expect((await chat.start(false)).result()).rejects.toThrow("await emit");
  await (await chat.start(true, { id: "ada" })).result();
  // 64 MiB have room for 268 of them.
  expect((await chat.events("ada").next()).value).toMatchObject({ offset: 12 });
  await expect(chat.events("ada", { from: 11 }).next()).rejects.toThrow("from the offset 12 on");
});
