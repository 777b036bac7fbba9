/** The same version as `endless-tree.ts`, which now refuses the input that has halted it. */
import { defineMachine } from "@synod/machines";
import { link, type Parents } from "./endless-tree.ts";

export const tree = defineMachine(import.meta, {
  name: "tree",
  version: 1,
  initial: (): Parents => new Map(),
  commands: {
    link(parents, pair: readonly [string, string]) {
      if (pair[0] === pair[1]) throw new Error("it would be its own parent");
      return link(parents, pair);
    },
  },
  queries: {},
});
