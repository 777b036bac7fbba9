import type { Machine } from "../machine.ts";
import type { Undo } from "../network/network.ts";
import type { World } from "../world.ts";

/** The interface of a fault: an action on the cluster that can be undone. */
export interface Fault {
  /** Describes the fault. */
  readonly about: string;
  /** The number of machines that it affects. Their order matters. */
  readonly machines: 1 | 2;
  /** Whether it happens only once, after the last round. */
  readonly isDisaster?: boolean;
  /** Whether the writes of the last seconds may be lost, so that clients must rest meanwhile. */
  readonly losesLastWrites?: boolean;
  /** The reason why this run cannot inject the fault; undefined when it can. */
  readonly impossible?: (world: World) => string | undefined;
  /** @param signal aborts when the run ends; then nothing more must be waited for */
  readonly begin: (world: World, machines: readonly [Machine, Machine], signal: AbortSignal) => Promise<Undo>;
}
