/** A machine with the name and version of one in the file that it imports. The two files have the same name. */
import { defineMachine } from "@synod/machines";
import { free } from "../mistaken-machines.ts";

export const dear = defineMachine(import.meta, {
  name: free.name,
  version: 1,
  initial: () => ({}),
  commands: { price: (_, cents: number) => cents + 9 },
});
