/**
 * Checks how the processes of a node react to damage on their disk: they must notice it, and take part only without the
 * damaged data, or not at all.
 */
import { nodeOf, roleOf, showAddress, type Address } from "@synod/protocol";
import type { RoleRecovered } from "@synod/driver/internal";
import type { StorageError } from "@synod/storage";
import { standingDamage } from "@synod/storage/internal/faults";
import type { NodeDisk } from "./disk.ts";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";

export class Harm {
  /** The nodes with damaged disks, without which the others must continue. */
  readonly lost = new Set<number>();
  /** The lost nodes that have reported that they do not come back. */
  readonly #beyondRepair = new Set<number>();
  /** The disks of nodes whose learner has started without its snapshot. */
  readonly #withoutSnapshot = new Map<number, NodeDisk>();
  readonly #report: Report;
  readonly #reached: Tally;

  constructor(report: Report, reached: Tally) {
    this.#report = report;
    this.#reached = reached;
  }

  /**
   * A role has started. It must not start with damaged files, or without files that it had. For learners, the log is
   * empty in most protocols.
   */
  began(address: Address, { snapshotSlot, damage: ofLog, lacks }: RoleRecovered, disk: NodeDisk): void {
    const role = roleOf(address);
    const damage = ofLog ?? lacks;
    if (role === "learner" && lacks !== undefined) this.#withoutSnapshot.set(nodeOf(address), disk);
    if (damage !== undefined) this.#found(address, damage, disk);
    if (lacks !== undefined && role === "acceptor") this.#reached.count("lost-votes");
    const [damaged] = standingDamage(disk.files, `/${role}`, damage && snapshotSlot);
    if (damaged !== undefined) {
      this.#report("damage", `${showAddress(address)} takes part, and ${damaged} is damaged or lost`);
    }
    if (!disk.isLost || role === "learner") return;
    this.#report("damage", `${showAddress(address)} takes part, and its disk was lost`);
  }

  /** A process has reported damage, and does not start any more. */
  stopped(address: Address, damage: StorageError, disk: NodeDisk): void {
    this.#found(address, damage, disk);
    this.lost.add(nodeOf(address));
    this.#beyondRepair.add(nodeOf(address));
  }

  /**
   * Called after the faults. Every role that can return must take part again. A learner first needs the state from
   * other nodes. Its node may have been the only one that knew that the last slots are chosen, and while it is up, the
   * others do not finish these slots.
   */
  heal(): void {
    for (const node of this.lost) {
      const disk = this.#withoutSnapshot.get(node);
      const hasState = disk === undefined || standingDamage(disk.files, "/learner").length === 0;
      if (hasState && !this.#beyondRepair.has(node)) this.lost.delete(node);
    }
  }

  #found(address: Address, { message }: StorageError, disk: NodeDisk): void {
    if (disk.isHarmed) this.#reached.count("corruption-detected");
    else this.#report("damage", `${showAddress(address)} finds damage that nobody did: ${message}`);
  }
}
