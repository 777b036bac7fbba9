/**
 * What the cluster knows about its continuous backup. By this, a node tells the backup of its own log from that of a
 * copy of the cluster, and a target without the backup from one that is new. The leader's replica proposes what its writer reports.
 */

export interface BackupPlace {
  /** The setting of the nodes, and the folder in that target. */
  readonly target: string;
  readonly archive: string;
  readonly isEncrypted: boolean;
  /** The backup has at least reached this slot; 0 if it is about to begin. */
  readonly head: number;
}

/**
 * Each leader that writes the backup puts a random id into the log. Two logs with the same epoch at a slot have a common history, as with
 * the terms of Raft (Ongaro and Ousterhout, §5.3). Ballots would not do, because a copy of a cluster chooses the same ones.
 */
export interface Epoch {
  readonly id: string;
  readonly firstSlot: number;
}

export interface BackupState {
  place: BackupPlace | undefined;
  /** The last ones, from the oldest to the newest. */
  epochs: Epoch[];
}

/** What the writer of a node wants the state to say. Without a place, that stays as it is. */
export interface BackupReport {
  readonly epoch: string;
  readonly place: BackupPlace | undefined;
}

export const maxEpochs = 100;

export const backupSection = {
  name: "synod/backup",
  initial: (): BackupState => ({ place: undefined, epochs: [] }),
  commands: {
    report(state: BackupState, { epoch, place }: BackupReport, { slot }: { readonly slot: number }): void {
      if (place !== undefined) state.place = place;
      if (state.epochs.at(-1)?.id !== epoch) state.epochs.push({ id: epoch, firstSlot: slot });
      if (state.epochs.length > maxEpochs) state.epochs.shift();
    },
  },
  queries: {},
};
