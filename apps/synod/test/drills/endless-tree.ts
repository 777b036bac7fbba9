/** A machine with a mistake: `link` runs out of stack if the parents form a circle. */
import { defineMachine } from "@synod/machines";

export type Parents = Map<string, string>;

function depthOf(parents: Parents, name: string): number {
  const parent = parents.get(name);
  return parent === undefined ? 0 : 1 + depthOf(parents, parent);
}

export function link(parents: Parents, [name, parent]: readonly [string, string]): number {
  return depthOf(parents.set(name, parent), name);
}

export const tree = defineMachine(import.meta, {
  name: "tree",
  version: 1,
  initial: (): Parents => new Map(),
  commands: { link },
  queries: {},
});
