/** A machine with a table. Executors import this module. */
import { defineMachine, table } from "@synod/machines";

export const notes = defineMachine(import.meta, {
  name: "notes",
  version: 1,
  tables: { all: table<{ id: number }>({ key: "id" }) },
  commands: { add: ({ all }, id: number) => all.insert({ id }) },
});
