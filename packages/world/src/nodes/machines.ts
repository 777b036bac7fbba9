/** The properties of the machines in a run, drawn from its seed. */
export interface Machines {
  /** One process for each role, one for each node, or one for the learner and one for the other roles of its node. */
  readonly placement: "role" | "node" | "learner";
  /** Whether a sync blocks its role. */
  readonly blocking: boolean;
  readonly latencyMicroseconds: { readonly least: number; readonly most: number };
  readonly syncMicroseconds: { readonly least: number; readonly most: number };
  /** How long a batch of signatures takes, for protocols that use them; 0 for no delay. */
  readonly signingMicroseconds: number;
  /**
   * Whether processes give their roles several ticks together, like the threads of a cluster in one process. Roles that
   * sign always get each tick at once.
   */
  readonly sparing: boolean;
  /** Whether all nodes and clients share memory, like threads. Frames then refer to long values, and are never damaged. */
  readonly sharesMemory: boolean;
}
