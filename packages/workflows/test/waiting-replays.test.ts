import { expect, test } from "vitest";
import { WaitingReplays } from "../src/worker/waiting-replays.ts";

test("the function of a waiting run is kept, but not across a restore, which may have changed its history", () => {
  let generation = 0;
  const waiting = new WaitingReplays({ generation: () => generation } as never, 10);
  const replay = { position: 100, pending: new Map(), isSettled: true } as never;
  for (const token of ["before", "after"]) waiting.keep(token, replay);
  expect(waiting.take("before")).toBe(replay);
  generation = 1;
  expect(waiting.take("after")).toBeUndefined();
});
