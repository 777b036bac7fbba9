import { expect, test } from "vitest";
import { handOver } from "../../src/network/handover.ts";

test.each([
  { connected: [5, 4, 2, 1], successor: 1 },
  { connected: [5, 4, 2, 1], lastVoters: "3,4,5", successor: 5 },
  { connected: [6, 4, 2], lastVoters: "1,3,4", successor: 2 },
])("of $connected, node $successor is asked to lead", async ({ connected, lastVoters = "", successor }) => {
  const status = { state: "leading", leader: 3, members: "1,2,3,4,5", witnesses: "4", highestNode: 5, lastVoters };
  const send = (_from: number, _to: number, transfer: object): void => {
    status.leader = Number(Reflect.get(transfer, "node"));
  };
  await handOver({ send, flush: () => undefined }, 3, connected, () => status);
  expect(status.leader).toBe(successor);
});
