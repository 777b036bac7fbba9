/** `seatsV1`, edited in the same step as the upgrade of Synod. */
import { defineMachine } from "@synod/machines";
import { seatsV1 } from "./released-machines.ts";

export const editedSeats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: seatsV1.initial,
  errors: seatsV1.errors,
  commands: { ...seatsV1.commands, expire: () => undefined },
});
