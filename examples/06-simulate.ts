// Tests a state machine in the simulator, which finds a timer that frees a sold seat. Run it with `npx node examples/06-simulate.ts`.
import assert from "node:assert/strict";
import { defineMachine, MachineTestError, testMachine } from "synod/simulator";

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => ({ taken: new Set<number>(), sold: new Set<number>() }),
  commands: {
    hold(state, seat: number, { after }) {
      if (state.taken.has(seat)) return false;
      state.taken.add(seat);
      after(600_000).release(seat);
      return true;
    },
    buy: (state, seat: number) => void (state.taken.has(seat) && state.sold.add(seat)),
    release: (state, seat: number) => state.taken.delete(seat), // the bug: the seat may be sold by now
  },
});

const result = await testMachine(seats, {
  calls: (machine, random) => (random.chance(0.5) ? machine.hold : machine.buy)(random.integer(1, 20)),
  invariant: ({ taken, sold }) => [...sold].every((seat) => taken.has(seat)),
}).catch((error: unknown) => error);

assert(result instanceof MachineTestError);
console.log(result.message);
