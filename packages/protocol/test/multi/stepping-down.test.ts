import { expect, test } from "vitest";
import { configurationOf } from "../../src/multi/index.ts";
import type { Leadership } from "../../src/multi/leadership.ts";
import type { HeartbeatAck } from "../../src/multi/messages.ts";
import { Transfers } from "../../src/multi/transfers.ts";
import { acceptor, proposer, turn } from "./stage.ts";

test.each([
  { mains: [2, 3], lastVoters: [1, 3], asked: [3] },
  { mains: [3, 4], lastVoters: [1, 2], asked: [] },
  // It steps down because another leader is further ahead, which must not be disturbed.
  { mains: [1, 2, 3], lastVoters: [2, 3], asked: [] },
])("with the mains $mains and the voters $lastVoters, leader 1 asks $asked to lead", ({ mains, lastVoters, asked }) => {
  const leadership = { window: { lastVoters }, members: { memberships: { latest: { membership: { mains } } } } };
  const transfers = new Transfers(configurationOf(3), 1, 1, leadership as unknown as Leadership);
  expect(turn((out) => transfers.stepsDown(out)).send).toEqual(
    asked.map((node) => ({ to: proposer(node), message: { kind: "TakeOver", ballot: 1 } })),
  );
});

test.each([
  { chosenThrough: 5, missingThrough: 0 },
  { chosenThrough: 95, missingThrough: 60 },
])("a voter that knows $chosenThrough slots and lacks $missingThrough is not asked before a complete one", (behind) => {
  const leadership = {
    window: { lastVoters: [2, 3] },
    members: { memberships: { latest: { membership: { mains: [2, 3, 4] } } } },
  };
  const transfers = new Transfers(configurationOf(4), 1, 1, leadership as unknown as Leadership);
  transfers.acknowledged(acceptor(2), behind as HeartbeatAck);
  transfers.acknowledged(acceptor(3), { chosenThrough: 90, missingThrough: 0 } as HeartbeatAck);
  expect(turn((out) => transfers.stepsDown(out)).send).toMatchObject([{ to: proposer(3) }]);
});
