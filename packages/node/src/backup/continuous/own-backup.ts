/** Finds the cluster's backup in the target, and compares that backup with what the cluster knows about it. */
import type { BackupPlace, BackupState } from "@synod/node-state/internal";
import type { TailReport } from "../../thread-calls/calls.ts";
import type { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { findHead, type Head } from "./head.ts";
import { follows, periodOf } from "./periods.ts";
import { standingOf, type Mark, type Standing } from "./standing.ts";

export interface OwnBackupOptions {
  /** The node's setting, by which the cluster tells one target from another. */
  readonly target: string;
  /** The name of the cluster, with its generation. A node that joins learns that from the members, before it applies a slot. */
  readonly name: () => string;
  readonly open: (name: string) => Archive;
  /** All backups in the target. */
  readonly list: () => Promise<readonly Archive[]>;
  /** If the cluster was recovered from survivors: the last slot that they had. */
  readonly recoveredThrough?: number | undefined;
  readonly tail: (after: number) => Promise<TailReport | undefined>;
}

export const anotherTarget = "give all nodes another target, such as a folder below this one";

export interface Disagreement {
  readonly why: string;
  /** Whether it ends when the node has got the rest of the log from the others. */
  readonly isBehind: boolean;
}

export class OwnBackup {
  readonly #options: OwnBackupOptions;

  constructor(options: OwnBackupOptions) {
    this.#options = options;
  }

  archiveOf(backupState: BackupState | undefined): Archive {
    return this.#options.open(this.ownOf(backupState?.place)?.archive ?? this.#options.name());
  }

  /** A restored cluster has the backup state of the old one, which is not about its own backup. */
  ownOf(place: BackupPlace | undefined): BackupPlace | undefined {
    const name = this.#options.name();
    return place?.archive === name || place?.archive.startsWith(`${name}-`) === true ? place : undefined;
  }

  placeOf(archive: Archive, head: number): BackupPlace {
    return { target: this.#options.target, archive: archive.name, isEncrypted: archive.encrypts, head };
  }

  /** The place of a new backup beside one that another cluster has continued. */
  branchOf(archive: Archive, epoch: string): BackupPlace {
    return { ...this.placeOf(archive, 0), archive: `${this.#options.name()}-${epoch.slice(0, 8)}` };
  }

  async standingOf(mark: Mark): Promise<Standing> {
    const own = await this.#options.tail(mark.slot - 1);
    return own === undefined ? "ahead" : standingOf(mark, own);
  }

  /** Throws a BackupError if the node must not write to the archive that has this head. */
  requireUsable(archive: Archive, head: Head | undefined, place: BackupPlace | undefined): void {
    if (place?.isEncrypted === true && place.target === this.#options.target && !archive.encrypts)
      throw new BackupError("the backup of this cluster is encrypted; name its secret with --backup-key-file");
    const recorded = this.ownOf(place);
    if (head !== undefined || recorded === undefined || recorded.head === 0) return;
    throw new BackupError(`${archive.show()} lacks the backup of this cluster: ${this.#remedyFor(recorded)}`);
  }

  #remedyFor({ target }: BackupPlace): string {
    return target === this.#options.target
      ? `mount the same folder on all machines; if that backup is lost, ${anotherTarget}`
      : `the cluster writes it to ${target} until all nodes name the same other target`;
  }

  /** For a node that does not write. Rejects if it could not continue the backup as the leader. */
  async check(backupState: BackupState | undefined): Promise<void> {
    const archive = this.archiveOf(backupState);
    const head = await findHead(archive);
    this.requireUsable(archive, head, backupState?.place);
    const slot = head?.last.slot ?? 0;
    const recorded = this.ownOf(backupState?.place);
    if (recorded === undefined || slot >= recorded.head) return;
    const what = `${archive.show()} ends at slot ${slot}, but the backup has reached ${recorded.head}`;
    throw new BackupError(`${what}: ${this.#remedyFor(recorded)}`);
  }

  /** Undefined if the target has no write that the node lacks. Rejects if the target fails. */
  async disagreement(): Promise<Disagreement | undefined> {
    const archive = this.archiveOf((await this.#options.tail(Infinity))?.backupState);
    const [head, all] = await Promise.all([findHead(archive), this.#options.list()]);
    const remedy = `stop all nodes and run \`synod backup restore\`, or to go on without these writes, ${anotherTarget}`;
    const newer = await this.#newerGeneration(archive, head === undefined, all);
    if (newer !== undefined) {
      const why = `the backup ${newer.show()} of another generation has later writes than this node's folder`;
      return { why: `${why}; start the nodes that have them, or ${remedy}`, isBehind: false };
    }
    const standing = head && (await this.standingOf(head.request));
    if (standing === undefined || standing === "own") return undefined;
    const what = `its backup ${archive.show()} has writes that this node lacks`;
    return standing === "ahead"
      ? {
          why: `${what}; it serves when it has got them from the other nodes. If no data folder has them, ${remedy}`,
          isBehind: true,
        }
      : {
          why: `${what}, so the data folder was emptied or is a copy, or a clone has written there; ${remedy}`,
          isBehind: false,
        };
  }

  /** Whether a later generation has begun since this backup was last written, and so would be taken for its successor. */
  async seemsEnded(own: Archive): Promise<boolean> {
    const all = await this.#options.list();
    const later = all.filter(({ cluster, generation }) => cluster === own.cluster && generation > own.generation);
    if (later.length === 0) return false;
    const period = await periodOf(own);
    const renewed = { ...period, toMs: Date.now() };
    // If the other cluster's clock is ahead, a new head does not help yet.
    return (await Promise.all(later.map(periodOf))).some((other) => follows(other, period) && !follows(other, renewed));
  }

  /** One that has followed this generation, or an earlier one that has more than the survivors from which this one is about to begin. */
  async #newerGeneration(own: Archive, isNew: boolean, all: readonly Archive[]): Promise<Archive | undefined> {
    const { recoveredThrough } = this.#options;
    const checksEarlier = isNew && recoveredThrough !== undefined;
    const others = all.filter(
      ({ cluster, generation }) =>
        cluster === own.cluster && (generation > own.generation || (checksEarlier && generation < own.generation)),
    );
    if (others.length === 0) return undefined;
    const period = await periodOf(own);
    const periods = await Promise.all(others.map(periodOf));
    return periods.find((other) =>
      other.archive.generation > own.generation
        ? follows(other, period)
        : other.first !== undefined && (other.head?.request.slot ?? 0) > (recoveredThrough ?? Infinity),
    )?.archive;
  }
}
