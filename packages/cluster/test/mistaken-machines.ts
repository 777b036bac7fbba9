import { defineMachine } from "@synod/machines";

const shop = (fee: number) =>
  defineMachine(import.meta, {
    name: "shop",
    version: 1,
    initial: () => ({}),
    commands: { price: (_, cents: number) => cents + fee },
  });

/** Two machines with the same name and version. */
export const free = shop(0);
export const paid = shop(5);

/** It ends the executor's thread. */
export const exiting = defineMachine(import.meta, {
  name: "exiting",
  version: 1,
  initial: (): object => process.exit(3),
  commands: {},
});
