import { simulate } from "@synod/simulator";
import { expect, test } from "vitest";
import { RareSeeds } from "../src/check/rare-seeds.ts";

test("variants are made from the seeds that reached the rarest situations, in turns", () => {
  const rare = new RareSeeds();
  expect(rare.next()).toBeUndefined();
  rare.add({ usual: 1 });
  rare.add({ usual: 2, rare: 3 });
  const variants = [rare.next(), rare.next(), rare.next()];
  expect(new Set(variants).size).toBe(3);
  expect(variants.map((seed = 0) => seed % 2 ** 41)).toEqual([3, 2, 3]);
});

test("a variant has the cluster and the faults of its seed, and a different course", () => {
  const options = { seed: 3, protocol: "basic" };
  const run = simulate(options);
  const variant = simulate({ ...options, seed: 3 + 2 ** 41 });
  const planned = ({ schedule }: typeof run) => schedule.map(({ name, at }) => ({ name, at }));
  expect(planned(variant)).toEqual(planned(run));
  expect(variant.clients).toBe(run.clients);
  expect(variant.hash).not.toBe(run.hash);
});
