/**
 * Checks that enough disks hold every chosen value at each step that gives up a copy: when a log is trimmed, when a
 * former member stops, and when an administrator hears that it may switch one off. The copies are enough if the members
 * without one lack a quorum. Then a copy survives every loss of nodes that the cluster survives.
 */
import type { Value } from "@synod/protocol";
import type { Report } from "../base/violation.ts";
import type { ConsensusChecker } from "./consensus.ts";
import type { Electorate } from "./electorates.ts";
import { sameValue } from "./values.ts";

interface Log {
  /** The values on the disk, by slot. A slot may have had several. */
  readonly values: Map<number, Value[]>;
  trimmedThrough: number;
  /** The log says that it has the chosen values up to this slot. */
  completeThrough: number;
}

export class CopiesChecker {
  readonly #consensus: ConsensusChecker;
  readonly #snapshotOf: (node: number) => number;
  readonly #report: Report;
  readonly #logs = new Map<number, Log>();
  /** Members that only chose slots before this one may be gone. */
  #neededFrom = 1;

  /** @param snapshotOf returns the slot of the newest snapshot on the disk of a node */
  constructor(consensus: ConsensusChecker, snapshotOf: (node: number) => number, report: Report) {
    this.#consensus = consensus;
    this.#snapshotOf = snapshotOf;
    this.#report = report;
  }

  /** The log on the disk of a node contains a value. */
  logs(node: number, slot: number, value: Value): void {
    const { values } = this.#logOf(node);
    values.set(slot, [...(values.get(slot) ?? []), value]);
  }

  /** A record in the log of a node says that the log is complete up to a slot. After a restart, the acceptor relies on it. */
  claimsComplete(node: number, through: number): void {
    const log = this.#logOf(node);
    for (let slot = Math.max(log.trimmedThrough, log.completeThrough) + 1; slot <= through; slot++) {
      if (this.#isLogged(node, slot)) continue;
      const lacks = `but it lacks the chosen value of slot ${slot}`;
      return this.#report(
        "copies",
        `the log of acceptor ${node} says that it is complete up to slot ${through}, ${lacks}`,
      );
    }
    log.completeThrough = Math.max(log.completeThrough, through);
  }

  trims(node: number, through: number): void {
    const log = this.#logOf(node);
    const before = log.trimmedThrough;
    if (through <= before) return;
    log.trimmedThrough = through;
    for (let slot = before + 1; slot <= through; slot++) log.values.delete(slot);
    const electorates = this.#consensus.electorates.since(Math.max(this.#neededFrom, before + 1));
    const from = Math.max(before, this.#snapshotOf(node)) + 1;
    this.#mustBeHeld(`acceptor ${node} trims its log up to slot ${through}`, from, through, electorates);
  }

  /** A node says that the members of a slot, or later ones, no longer need the earlier members. */
  releases(what: string, slot: number): void {
    this.#mustBeHeld(what, 1, slot - 1, this.#consensus.electorates.since(slot));
    this.#neededFrom = Math.max(this.#neededFrom, slot);
  }

  /** Enough members of one of the electorates must hold each slot. */
  #mustBeHeld(what: string, from: number, through: number, electorates: readonly Electorate[]): void {
    for (let slot = from; slot <= through; slot++) {
      const holds = (node: number): boolean => this.#holds(node, slot);
      if (electorates.some((each) => !each.worksWithout(holds))) continue;
      const holders = electorates.map((each) => {
        return `${each.membership.members.filter(holds).join(", ") || "none"} of the members ${each.show()}`;
      });
      return this.#report("copies", `${what}, but slot ${slot} is only on the disks of ${holders.join(" and ")}`);
    }
  }

  #holds(node: number, slot: number): boolean {
    return slot <= this.#snapshotOf(node) || this.#isLogged(node, slot);
  }

  #isLogged(node: number, slot: number): boolean {
    const chosen = this.#consensus.chosen(slot);
    const { values, trimmedThrough } = this.#logOf(node);
    if (chosen === undefined || slot <= trimmedThrough) return false;
    return values.get(slot)?.some((value) => sameValue(value, chosen)) === true;
  }

  #logOf(node: number): Log {
    const log = this.#logs.get(node) ?? { values: new Map(), trimmedThrough: 0, completeThrough: 0 };
    this.#logs.set(node, log);
    return log;
  }
}
