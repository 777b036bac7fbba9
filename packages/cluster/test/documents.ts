import { defineMachine } from "@synod/machines";
import { crc32 } from "node:zlib";

export const textOf = (id: number): string => `document ${id} `.repeat(5000);

export const documents = defineMachine(import.meta, {
  name: "documents",
  version: 1,
  initial: () => new Map<number, string>(),
  commands: { add: (state, id: number) => void state.set(id, textOf(id)) },
  queries: { checksums: (state) => [...state].sort(([one], [other]) => one - other).map(([, text]) => crc32(text)) },
});
