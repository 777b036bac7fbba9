import { defineMachine } from "@synod/machines";
export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  initial: () => ({ n: 0 }),
  commands: { add: (s, n) => (s.n += n) },
  queries: { count: (s) => s.n },
});
