import { CommandRefused, NoQuorum } from "@synod/client";
import { expect, test } from "vitest";
import { explained } from "../src/connection/reach.ts";

test("if another state machine refuses a command of the key-value store, the message names that machine", async () => {
  const refused = new CommandRefused({
    message: "refused by the state machine: it is not valid JSON",
    outcome: "refused",
  });
  const outcomeOf = (machine: string, failure: Error): Promise<unknown> =>
    explained({ machine }, Promise.reject(failure)).catch((cause: unknown) => cause);
  expect(await outcomeOf("ledger/1", refused)).toMatchObject({
    message: expect.stringContaining("the cluster runs the state machine ledger/1"),
  });
  expect(await outcomeOf("kv/1", refused)).toBe(refused);
  const noQuorum = new NoQuorum({ reachable: 1, needed: 2, afterMs: 5000 });
  expect(await outcomeOf("ledger/1", noQuorum)).toBe(noQuorum);
});
