import type { RoleState } from "@synod/client";
import { expect, test } from "vitest";
import { nodesView } from "../src/console/nodes.ts";
import type { Source } from "../src/console/source.ts";

const role = (node: number, name: RoleState["role"], status?: object) => ({
  ...{ node, role: name, running: status !== undefined },
  report: status && { status },
});
const viewOf = (leader: number, ...roles: readonly object[]) =>
  nodesView({ cluster: { status: async () => ({ leader, roles }) } } as unknown as Source);

test("shows the leader, the lag, stopped roles and nodes that are down", async () => {
  const view = await viewOf(
    1,
    ...[role(1, "proposer", { commitPoint: 90 }), role(1, "learner", { delivered: 90 })],
    ...[role(2, "acceptor"), role(2, "learner", { delivered: 70 }), role(3, "proposer")],
  );
  expect(view).toMatchObject({
    lacksLeader: false,
    nodes: [
      { state: "leader", lagSlots: 0 },
      { state: "member", lagSlots: 20, failure: "stopped: acceptor" },
      { state: "down", lagSlots: undefined },
    ],
  });
});

test("misses a leader only in a protocol that has one", async () => {
  expect(await viewOf(0, role(1, "proposer", {}))).toMatchObject({ lacksLeader: true });
  expect(await viewOf(0, role(1, "learner", {}))).toMatchObject({ lacksLeader: false });
});
