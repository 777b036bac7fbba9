/** Describes elections, snapshots and catching up for the log of a node. It compares the status of the roles once a second. */
import type { RoleStatus } from "@synod/protocol";
import type { NoticeEvent } from "@synod/actors";

/** A learner that lacks more slots than this is catching up. */
const behindSlots = 1000;
/** While it catches up, every fifth look is logged. */
const looksPerLine = 5;

export class Progress {
  readonly #node: number;
  readonly #tell: (message: string, event: NoticeEvent) => void;
  #leader = 0;
  #ballot = 0;
  #snapshotsTaken = 0;
  #snapshotsInstalled = 0;
  #looksBehind = 0;
  /** The last slot that was known at the previous look. */
  #known = 0;

  constructor(node: number, tell: (message: string, event: NoticeEvent) => void) {
    this.#node = node;
    this.#tell = (message, event) => tell(`node ${node} ${message}`, event);
  }

  /** @param learner undefined if its thread has not answered since the previous look */
  look(proposer: RoleStatus, learner: RoleStatus | undefined): void {
    this.#lookAtLeader(Number(proposer["leader"] ?? 0), Number(proposer["ballot"] ?? 0));
    if (learner === undefined) return;
    const number = (name: string): number => Number(learner[name] ?? 0);
    if (number("snapshotsInstalled") > this.#snapshotsInstalled)
      this.#tell("has installed the snapshot of another node", "catchingUp");
    if (number("snapshotsTaken") > this.#snapshotsTaken) {
      this.#tell(
        `has written a snapshot of slot ${number("snapshotSlot")}, with ${showSize(number("snapshotBytes"))}`,
        "snapshot",
      );
    }
    this.#snapshotsInstalled = number("snapshotsInstalled");
    this.#snapshotsTaken = number("snapshotsTaken");
    this.#lookAtLag(number("delivered"), number("known"), number("fetchedBytes"), number("incomingBytes"));
  }

  #lookAtLeader(leader: number, ballot: number): void {
    if (leader === this.#leader && (leader === 0 || ballot === this.#ballot)) return;
    if (leader === 0 && this.#leader === this.#node) this.#tell("no longer leads", "election");
    else if (leader === 0) this.#tell(`has lost its leader, node ${this.#leader}`, "election");
    else this.#tell(`${leader === this.#node ? "leads" : `follows node ${leader}`} in ballot ${ballot}`, "election");
    this.#leader = leader;
    this.#ballot = ballot;
  }

  #lookAtLag(delivered: number, known: number, fetchedBytes: number, sizeBytes: number): void {
    const isFetching = fetchedBytes > 0 && sizeBytes > 0;
    // A few slots can hold hundreds of megabytes, so their number does not show that catching up is over.
    const continues = this.#looksBehind > 0 && delivered < this.#known;
    this.#known = known;
    if (!isFetching && !continues && known - delivered <= behindSlots) {
      if (this.#looksBehind > 0) this.#tell(`has caught up to slot ${delivered}`, "catchingUp");
      this.#looksBehind = 0;
    } else if (this.#looksBehind++ % looksPerLine === 0) {
      const copy = `${showSize(fetchedBytes)} of a snapshot of ${showSize(sizeBytes)}`;
      this.#tell(`is catching up: it has ${isFetching ? copy : `${delivered} of ${known} slots`}`, "catchingUp");
    }
  }
}

function showSize(bytes: number): string {
  return bytes < 2 ** 20 ? `${Math.ceil(bytes / 1024)} KiB` : `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
