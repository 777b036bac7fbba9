/** Explores one small cluster, in its own thread. */
import { withSmallCluster, type Exploration, type SmallCluster } from "@synod/museum/internal";
import { findBreach } from "./search.ts";
import { StateSpace } from "./state-space.ts";
import { Tables } from "./tables.ts";
import { violationOf, type Violation } from "./steps.ts";

export interface ExploreTask extends Exploration {
  /** An `Int32Array` with one number: the count of visited states, for the thread that shows the progress. */
  readonly visited: SharedArrayBuffer;
  /** One byte, which is set to 1 as soon as a violation is found. */
  readonly broken?: SharedArrayBuffer;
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

export function explore({ visited, broken, ...exploration }: ExploreTask): Explored {
  const count = new Int32Array(visited);
  const onVisit = (): void => void Atomics.add(count, 0, 1);
  const onBroken = (): void => void (broken && Atomics.store(new Uint8Array(broken), 0, 1));
  return withSmallCluster(exploration, (cluster) => exploreCluster(cluster, onVisit, onBroken));
}

/**
 * @param onVisit called for each state that is visited
 * @param onBroken called at the first violation, before the search for the fewest steps
 */
export function exploreCluster<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
  onVisit: () => void,
  onBroken?: () => void,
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
    onBroken?.();
    // The way that was found first need not be the shortest.
    const counted = new StateSpace(tables, true);
    const shorter = findBreach(counted, onVisit, first.steps);
    const violation = shorter ? violationOf(cluster, counted, shorter) : violationOf(cluster, whole, first);
    return { ...explored, violation };
  } finally {
    tables.close();
  }
}
