/** A machine that starts promises. Worker threads import this module. */
import { defineMachine } from "@synod/machines";

async function check(amount: number): Promise<void> {
  if (amount < 0) throw new RangeError("negative");
}

export const unawaited = defineMachine(import.meta, {
  name: "unawaited",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: {
    add(state, amount: number) {
      void check(amount);
      return (state.count += amount);
    },
    addLater: (state) => void Promise.resolve().then(() => (state.count += 100)),
  },
  queries: {},
});
