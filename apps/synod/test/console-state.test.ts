import { testCluster } from "@synod/client/testing";
import { defineMachine } from "@synod/machines";
import { expect, test } from "vitest";
import { Asked } from "../src/console/request.ts";
import { stateView } from "../src/console/state.ts";

const numbers = Array.from({ length: 2000 }, (_, index) => 1000 + index);
const box = defineMachine(import.meta, {
  name: "box",
  version: 1,
  initial: () => ({
    map: new Map<unknown, string>([
      [12_000, "number"],
      ...numbers.map((each) => [`#${each + 1000}`, "order"] as const),
    ]),
    set: new Set<unknown>(["ada", "7", 7, 5n, ...numbers]),
  }),
  commands: { drop: ({ set }, member: unknown) => set.delete(member) },
});

test("Find goes by value, and so do the links of a set", async () => {
  await using cluster = testCluster({ machines: [box] });
  const view = (...path: unknown[]) =>
    stateView(cluster.inspect(), new Asked(Object.entries({ machine: "box", path: JSON.stringify(path) }), {}));
  const find = (name: string, ...typed: string[]) =>
    Promise.all(typed.map(async (each) => (await view(name, { find: each })).value));
  expect(await find("map", "#2001", "12000", "#1001", "12e3")).toEqual(['"order"', '"number"', undefined, undefined]);
  expect(await find("set", "1500", "ada", '"ada"', "7", '"7"', "3")).toEqual([
    "1500",
    '"ada"',
    '"ada"',
    "7",
    '"7"',
    undefined,
  ]);
  const { rows } = await view("set");
  await cluster.clientOf(box).drop("ada");
  const opened = await Promise.all(rows.slice(0, 3).map(async ({ step }) => (await view("set", step)).value));
  expect(opened).toEqual([undefined, '"7"', "7"]);
});
