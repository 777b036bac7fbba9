/** Explores one small cluster, in its own thread. */
import { withSmallCluster, type Exploration, type SmallCluster } from "@synod/museum";
import { findBreach } from "./search.ts";
import { StateSpace } from "./state-space.ts";
import { Tables } from "./tables.ts";
import { violationOf, type Violation } from "./steps.ts";

export interface ExploreTask extends Exploration {
  /** An `Int32Array` with one number: the count of visited states, for the thread that shows the progress. */
  readonly visited: SharedArrayBuffer;
}

/** The result of an exploration. */
export interface Explored {
  readonly states: number;
  /** The number of different messages that the roles have sent. */
  readonly messages: number;
  readonly bounds: Readonly<Record<string, number>>;
  /** The fewest steps that break a rule. */
  readonly violation: Violation | undefined;
}

export function explore({ visited, ...exploration }: ExploreTask): Explored {
  const count = new Int32Array(visited);
  return withSmallCluster(exploration, (cluster) => exploreCluster(cluster, () => void Atomics.add(count, 0, 1)));
}

/** @param onVisit called for each state that is visited */
export function exploreCluster<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
  onVisit: () => void,
): Explored {
  const tables = new Tables(cluster);
  try {
    let states = 0;
    const whole = new StateSpace(tables, false);
    const first = findBreach(whole, () => {
      states += 1;
      onVisit();
    });
    const explored = { states, messages: tables.messages.count, bounds: cluster.bounds };
    if (first === undefined) return { ...explored, violation: undefined };
    // The way that was found first need not be the shortest.
    const counted = new StateSpace(tables, true);
    const shorter = findBreach(counted, onVisit, first.steps);
    const violation = shorter ? violationOf(cluster, counted, shorter) : violationOf(cluster, whole, first);
    return { ...explored, violation };
  } finally {
    tables.close();
  }
}
