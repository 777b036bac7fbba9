/** Finds the backup of a node's cluster in the node's target, and compares it with what the cluster has recorded. */
import type { TailReport } from "@synod/actors";
import type { BackupPlace, BackupRecord } from "@synod/machines/internal";
import { setTimeout } from "node:timers/promises";
import type { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { findHead, type Head } from "./head.ts";
import { readEnd, standingOf, type End, type Standing } from "./standing.ts";

export interface OwnBackupOptions {
  /** The node's setting, by which the cluster tells one target from another. */
  readonly target: string;
  /** The name of the cluster, with its generation. A node that joins learns that from the members, before it applies a slot. */
  readonly name: () => string;
  readonly open: (name: string) => Archive;
  readonly tail: (after: number) => Promise<TailReport | undefined>;
}

export const anotherTarget = "give all nodes another target, such as a folder below this one";

/** A node that starts waits this long for its target, which must never stop the cluster. */
const startMs = 3000;

export class OwnBackup {
  readonly #options: OwnBackupOptions;

  constructor(options: OwnBackupOptions) {
    this.#options = options;
  }

  archiveOf(record: BackupRecord | undefined): Archive {
    return this.#options.open(this.ownOf(record?.place)?.archive ?? this.#options.name());
  }

  /** A restored cluster has the record of the old one, which is not about its own backup. */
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

  async standingOf(end: End): Promise<Standing> {
    const own = await this.#options.tail(end.head.newest.first - 1);
    return own === undefined ? "ahead" : standingOf(end, own);
  }

  /** Throws a BackupError if the node must not write to the archive that has this head. */
  requireUsable(archive: Archive, head: Head | undefined, place: BackupPlace | undefined): void {
    if (place?.isEncrypted === true && place.target === this.#options.target && !archive.encrypts)
      throw new BackupError("the backup of this cluster is encrypted; name its secret with --backup-key-file");
    const recorded = this.ownOf(place);
    if (head !== undefined || recorded === undefined || recorded.head === 0) return;
    const remedy =
      recorded.target === this.#options.target
        ? `mount the same folder on all machines; if that backup is lost, ${anotherTarget}`
        : `the cluster writes it to ${recorded.target} until all nodes name the same other target`;
    throw new BackupError(`${archive.show()} lacks the backup of this cluster: ${remedy}`);
  }

  /** For a node that does not write. Rejects if it could not continue the backup as the leader. */
  async check(record: BackupRecord | undefined): Promise<void> {
    const archive = this.archiveOf(record);
    const head = await findHead(archive);
    this.requireUsable(archive, head, record?.place);
    const [slot, recorded] = [head?.newest.last.slot ?? 0, this.ownOf(record?.place)?.head ?? 0];
    if (slot >= recorded) return;
    throw new BackupError(
      `${archive.show()} ends at slot ${slot}, but the leader has written ${recorded} slots: mount the same folder on all machines`,
    );
  }

  /** Why a node that starts must not serve yet; undefined if it may. Rejects if the target does not answer. */
  async disagreement(): Promise<string | undefined> {
    const archive = this.archiveOf((await this.#options.tail(Infinity))?.record);
    const late = setTimeout(startMs, undefined, { ref: false }).then(() => {
      throw new BackupError(`${archive.show()} does not answer`);
    });
    const end = await Promise.race([readEnd(archive), late]);
    const standing = end && (await this.standingOf(end));
    if (standing === undefined || standing === "own") return undefined;
    const what = `its backup ${archive.show()} has writes that this node lacks`;
    const remedy = `stop all nodes and run \`synod backup restore\`, or to go on without these writes, ${anotherTarget}`;
    return standing === "ahead"
      ? `${what}; it serves when it has got them from the other nodes. If no data folder has them, ${remedy}`
      : `${what}, so the data folders were emptied or are copies; ${remedy}`;
  }
}
