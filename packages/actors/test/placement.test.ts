import { addressOf, type NodeRole } from "@synod/protocol";
import { expect, test } from "vitest";
import { clientsEndpoint, endpointOf, placements, planThreads, usualPlacement } from "../src/internal.ts";

const roles: readonly NodeRole[] = ["proposer", "acceptor", "learner"];
const nodes = [1, 2, 3].map((node) => ({ node, roles }));

test.each(placements)("every role has one thread, with the endpoint of its address: %s", (placement) => {
  const plans = planThreads(nodes, placement);
  expect(plans).toHaveLength(placement === "role" ? 9 : 3);
  expect(new Set(plans.map(({ endpoint }) => endpoint)).size).toBe({ role: 9, node: 3, cluster: 1 }[placement]);
  for (const { node } of nodes) {
    for (const role of roles) {
      const homes = plans.filter((plan) => plan.node === node && plan.roles.includes(role));
      expect(homes.map(({ endpoint }) => endpoint)).toEqual([endpointOf(addressOf(role, node), placement)]);
    }
  }
});

test.each(placements)("all clients are at one endpoint, apart from the roles: %s", (placement) => {
  const homes = [1, 2, 5000].map((client) => endpointOf(addressOf("client", client), placement));
  expect(homes).toEqual([clientsEndpoint, clientsEndpoint, clientsEndpoint]);
  expect(planThreads(nodes, placement).map(({ endpoint }) => endpoint)).not.toContain(clientsEndpoint);
});

test("a node has threads only for its own roles", () => {
  const mixed = [
    { node: 1, roles },
    { node: 2, roles: ["acceptor"] as const },
  ];
  expect(planThreads(mixed, "role").filter(({ node }) => node === 2)).toEqual([
    { endpoint: addressOf("acceptor", 2), node: 2, roles: ["acceptor"] },
  ]);
  const [, collapsed] = planThreads(mixed, "node");
  expect(collapsed).toEqual({ endpoint: endpointOf(addressOf("acceptor", 2), "node"), node: 2, roles: ["acceptor"] });
});

test("a node has one thread if there is one processor, and one for each role if there are more", () => {
  expect([1, 2, 64].map(usualPlacement)).toEqual(["node", "role", "role"]);
});
