/** A machine that cannot begin. Executors import this module. */
import { defineMachine } from "@synod/machines";

export const broken = defineMachine(import.meta, {
  name: "broken",
  version: 1,
  initial: (): object => JSON.parse("{"),
  commands: { touch: () => undefined },
});
