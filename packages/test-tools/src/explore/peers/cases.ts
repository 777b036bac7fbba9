/** The ways in which three peers begin, and how often each thing may go wrong then. */

export type Bounds = {
  readonly wipes: number;
  readonly restarts: number;
  readonly "lost answers": number;
  /** Copies of a folder, each of which may be put back once. */
  readonly backups: number;
  /** Rounds that last while other peers act. All other rounds happen at one moment. */
  readonly "slow rounds": number;
};

export interface PeerCase {
  readonly what: string;
  /** Whether the three have already formed their cluster. */
  readonly isFormed: boolean;
  /** A list that each of its peers gets at some time, with a restart. Machine 4 is new. */
  readonly nextList?: readonly number[];
  readonly bounds: Partial<Bounds>;
}

export const firstList = [1, 2, 3];

export const peerCases: Readonly<Record<string, PeerCase>> = {
  forming: {
    what: "three new peers form a cluster",
    isFormed: false,
    bounds: { wipes: 1, restarts: 1, "lost answers": 1 },
  },
  slow: { what: "they form it, and one is slow", isFormed: false, bounds: { wipes: 1, "slow rounds": 1 } },
  copied: {
    what: "they form it, and one gets an old folder",
    isFormed: false,
    bounds: { backups: 1, "lost answers": 1 },
  },
  wiped: {
    what: "members lose their folders",
    isFormed: true,
    bounds: { wipes: 2, "lost answers": 1, "slow rounds": 1 },
  },
  shrinking: {
    what: "the third member leaves the list",
    isFormed: true,
    nextList: [1, 2],
    bounds: { wipes: 1, "lost answers": 1, "slow rounds": 1 },
  },
  replacing: {
    what: "a new peer takes the third place in the list",
    isFormed: true,
    nextList: [1, 2, 4],
    bounds: { wipes: 1, "lost answers": 1 },
  },
};
