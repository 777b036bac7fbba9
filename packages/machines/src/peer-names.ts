/** The machine from which a peer takes the number of its next node. No two peers may ever get the same one. */
import { defineMachine } from "./defined/definition.ts";

interface Names {
  /** A restored backup contains the names of another cluster. */
  cluster: string;
  last: number;
  byNode: Map<number, string>;
}

interface Claim {
  readonly cluster: string;
  readonly name: string;
  /** The members that the peer knows, and the highest number that a member has had. */
  readonly members: readonly number[];
  readonly highest: number;
}

/** Only clients that may administer can send its commands. */
export const peerNames = defineMachine(import.meta, {
  name: "synod/peers",
  version: 1,
  initial: (): Names => ({ cluster: "", last: 0, byNode: new Map() }),
  commands: {
    claim(state, { cluster, name, members, highest }: Claim) {
      if (state.cluster !== cluster) Object.assign(state, { cluster, last: 0, byNode: new Map() });
      for (const node of state.byNode.keys()) if (node <= highest && !members.includes(node)) state.byNode.delete(node);
      state.last = Math.max(state.last, highest) + 1;
      state.byNode.set(state.last, name);
      return state.last;
    },
  },
  queries: {
    names: (state, cluster: string) => (state.cluster === cluster ? state.byNode : new Map<number, string>()),
  },
});
