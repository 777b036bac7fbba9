/** A leader's clock was a day ahead, and has been corrected. */
import { newStore } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { encodeMachineCommand, encodeTime } from "../src/defined/calls.ts";
import { StoreWithMachines } from "../src/defined/store-with-machines.ts";
import { Versions } from "../src/defined/versions.ts";
import { defineMachine } from "../src/index.ts";

const alarm = defineMachine(import.meta, {
  name: "alarm",
  version: 1,
  initial: () => ({}),
  commands: {
    set: (_state, delayMs: number, { after }) => void after(delayMs).ring(),
    ring: () => undefined,
  },
});

test("a timer still runs after its delay, and the node says why it is slow", () => {
  const [notices, rung]: [string[], number[]] = [[], []];
  let [slot, waitedMs] = [0, 0];
  const machine = new StoreWithMachines(newStore(), [alarm], {
    wallClock: () => 1000 + waitedMs,
    random: () => 0,
    failed: (message) => notices.push(message),
    timerRan: () => rung.push(waitedMs),
  });
  const apply = (write: (command: ByteWriter) => void): void => {
    const command = new ByteWriter();
    write(command);
    machine.apply(new ByteReader(command.copy()), new ByteWriter(), ++slot);
  };
  const runDue = (): void => {
    for (let rounds = 0; rounds < 100; rounds++) {
      const [due] = machine.due({ nowMs: 0, members: [new Versions([alarm]).facts] });
      if (due === undefined) return;
      waitedMs += due.afterMs;
      apply(due.write);
    }
    expect.fail("commands are due without a timer");
  };
  runDue();
  apply((command) => encodeTime(command, 86_400_000, 0));
  apply((command) => encodeMachineCommand(command, { machine: "alarm", name: "set", input: 3000 }));
  runDue();
  expect(rung).toEqual([3000]);
  expect(notices).toEqual([expect.stringContaining("86399 seconds ahead of this node's clock")]);

  // The steps go on when the clock has almost caught up.
  waitedMs = 86_370_000;
  apply((command) => encodeMachineCommand(command, { machine: "alarm", name: "set", input: 2000 }));
  runDue();
  expect(rung).toEqual([3000, 86_372_000]);
});
