// Tests a state machine in the simulator, which finds a command that is not deterministic. Run it with `npx node examples/06-simulate.ts`.
import assert from "node:assert/strict";
import { defineMachine, MachineTestError, testMachine } from "synod/simulator";

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Map<number, { heldAt: number }>(),
  commands: {
    hold(state, seat: number, { after }) {
      if (state.has(seat)) return false;
      state.set(seat, { heldAt: Date.now() }); // the bug: each node has its own clock
      after(600_000).release(seat);
      return true;
    },
    release: (state, seat: number) => state.delete(seat),
  },
  queries: { held: (state) => state.size },
});

const result = await testMachine(seats, {
  calls: (machine, random) => (random.chance(0.7) ? machine.hold(random.integer(1, 20)) : machine.held()),
  invariant: (state) => state.size <= 20,
}).catch((error: unknown) => error);

assert(result instanceof MachineTestError);
console.log(result.message);
