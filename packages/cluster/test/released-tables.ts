/** The code that wrote `released/format-6`. It must not change. */
import { defineMachine, table } from "@synod/machines";

interface Note {
  readonly id: number;
  readonly folder: string;
  readonly text: string;
}

export const notes = defineMachine(import.meta, {
  name: "notes",
  version: 1,
  initial: () => ({ count: 0 }),
  tables: { notes: table<Note>()({ key: "id", indexes: { byFolder: ["folder"] } }) },
  commands: {
    add(state, { folder, count, length }: { folder: string; count: number; length: number }) {
      for (let left = count; left > 0; left--) {
        state.count += 1;
        state.notes.insert({ id: state.count, folder, text: String(state.count).padEnd(length, ".") });
      }
    },
    remove: (state, id: number) => state.notes.delete(id),
  },
  queries: {
    note: (state, id: number) => state.notes.get(id),
    count: (state, folder: string) => state.notes.byFolder.count([folder]),
    added: ({ count }) => count,
  },
});
