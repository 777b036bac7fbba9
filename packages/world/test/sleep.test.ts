import { timing } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { PatchedRole } from "@synod/stage";
import { expect, test } from "vitest";
import { newSmallWorld } from "./small-world.ts";

const second = 1_000_000;

test("an idle process sleeps like a real thread, and its role learns how many ticks have passed", () => {
  const seen = { ticks: 0, sleptThrough: 0 };
  const small = newSmallWorld("role", 1, {
    configuration: (configuration) => ({ ...configuration, lease: undefined, timing }),
    acceptor: (configuration, node, clock) =>
      new PatchedRole(new multi.Acceptor(configuration, node, clock), () => ({
        tick() {
          if (node === 1) seen.ticks += 1;
        },
        pass(ticks, pass) {
          if (node === 1) seen.sleptThrough += ticks;
          pass(ticks);
        },
      })),
  });
  for (const caller of small.world.callers) caller.finish();
  small.pass(2 * second);
  const before = { ...seen };
  small.pass(second);
  expect(seen.ticks - before.ticks).toBeGreaterThan(95);
  expect(seen.ticks - before.ticks).toBeLessThanOrEqual(100);
  expect(seen.sleptThrough - before.sleptThrough).toBe(seen.ticks - before.ticks);
});
