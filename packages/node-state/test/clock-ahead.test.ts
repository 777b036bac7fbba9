import { newStore } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { writeTime } from "../src/log-time.ts";
import { StoreWithMachines } from "../src/store-with-machines.ts";

test("a node says once that a leader's clock was a day ahead", () => {
  const notices: string[] = [];
  const machine = new StoreWithMachines(newStore(), {
    wallClock: () => 1000,
    clocksDiffer: notices.push.bind(notices),
  });
  const command = new ByteWriter();
  writeTime(command, { wallClock: () => 86_400_000 });
  machine.apply(new ByteReader(command.view()), new ByteWriter(), 1);
  for (const _look of [1, 2]) Array.from(machine.due());
  expect(notices).toEqual([expect.stringContaining("86399 seconds ahead of this node's clock")]);
});
