/**
 * The roster of a leader of Cheap Paxos. While a main is silent, the leader also sends proposals to the auxiliaries, so
 * that pending slots are finished. It removes a main that stays silent, and adds it again when it returns.
 *
 *     a main is silent for suspectTicks     the leader also sends proposals to the auxiliaries
 *     it is silent for removalTicks         the leader proposes a membership without it
 *     this is in force, and all mains know  the auxiliaries drop the chosen values, and get no more messages
 */
import { addressOf, type Address } from "../address.ts";
import { timeoutOf } from "../limits.ts";
import type { Change } from "../reconfiguration/change.ts";
import type { Membership, Memberships } from "../reconfiguration/memberships.ts";
import type { ChangeRefusal } from "../reconfiguration/messages.ts";
import type { Slot } from "../log-messages.ts";
import type { Configuration } from "../multi/configuration.ts";
import type { LastingKnowledge } from "../multi/lasting-knowledge.ts";
import type { Relief, Roster, WantedChange } from "../multi/roster.ts";
import { cheapChange, withMain, withoutMain } from "./membership.ts";

/** How many election times a main may be silent before it is removed. */
const removalElections = 2;

/** What the leader knows about a main. */
interface Main {
  silentTicks: number;
  /** All slots up to this one are chosen, as far as this main knows; undefined until it has reported that. */
  knows: Slot | undefined;
}

/** Slots that the auxiliaries may forget once all mains know them. */
interface Pending {
  readonly slot: Slot;
  readonly memberships: Memberships;
}

export class Reserve implements Roster {
  readonly isFixed = false;
  readonly #configuration: Configuration;
  readonly #suspectTicks: number;
  readonly #removalTicks: number;
  /** All mains, present or absent, by node. */
  readonly #mains = new Map<number, Main>();
  /** The mains that are suspected; usually none. */
  readonly #silent = new Set<number>();
  /** Whether auxiliaries received proposals and may still store values that are no longer needed. */
  #owesRelief = true;
  #pending: Pending | undefined;
  /** The commit points at the ends of the last two election times, beginning with the earlier one. */
  #commitPoints: readonly Slot[] = [];
  #ticks = 0;

  /**
   * @param membership the membership in force
   * @param answered the nodes that have promised; if a main is not among them, the auxiliaries get proposals at once
   */
  constructor(configuration: Configuration, membership: Membership, answered: ReadonlySet<number>) {
    this.#configuration = configuration;
    const { electionTicks } = configuration.timing;
    // Early enough for the auxiliaries to answer before the leader must conclude that it reaches no quorum.
    this.#suspectTicks = Math.ceil(electionTicks / 2);
    this.#removalTicks = removalElections * timeoutOf(configuration.timing);
    for (const node of [...membership.mains, ...membership.absent]) {
      const silentTicks = answered.has(node) ? 0 : this.#suspectTicks;
      this.#mains.set(node, { silentTicks, knows: undefined });
      if (silentTicks > 0) this.#silent.add(node);
    }
  }

  called({ mains, mainAcceptors, acceptors }: Membership): readonly Address[] {
    return this.#silent.size === 0 || !mains.some((node) => this.#silent.has(node)) ? mainAcceptors : acceptors;
  }

  followers({ absent }: Membership): readonly number[] {
    return absent;
  }

  hears(node: number): void {
    const main = this.#mains.get(node);
    if (main !== undefined) main.silentTicks = 0;
  }

  knows(node: number, chosenThrough: Slot): void {
    const main = this.#mains.get(node);
    if (main !== undefined) main.knows = Math.max(chosenThrough, main.knows ?? 0);
  }

  tick(memberships: Memberships, commitPoint: Slot): boolean {
    this.#ticks = (this.#ticks + 1) % timeoutOf(this.#configuration.timing);
    if (this.#ticks === 0) this.#commitPoints = [...this.#commitPoints.slice(-1), commitPoint];
    let isOther = false;
    const { absent } = memberships.latest.membership;
    const mains = memberships.mainsFrom(commitPoint + 1);
    for (const node of mains) {
      if (!this.#mains.has(node)) this.#mains.set(node, { silentTicks: 0, knows: undefined });
    }
    for (const [node, main] of this.#mains) {
      if (!mains.includes(node) && !absent.includes(node)) {
        // This main was removed by an administrator, and will not return.
        this.#mains.delete(node);
        this.#silent.delete(node);
        continue;
      }
      main.silentTicks += 1;
      const isSilent = main.silentTicks > this.#suspectTicks;
      if (isSilent === this.#silent.has(node)) continue;
      if (isSilent) this.#silent.add(node);
      else this.#silent.delete(node);
      isOther = true;
    }
    return isOther;
  }

  wanted(membership: Membership, commitPoint: Slot): WantedChange | undefined {
    for (const node of membership.mains) {
      if ((this.#mains.get(node)?.silentTicks ?? 0) <= this.#removalTicks) continue;
      const next = withoutMain(membership, node);
      if (next !== undefined) return { change: { add: 0, remove: node }, next };
    }
    // A main's report is a round trip old, and many slots may have been chosen since.
    const near = (this.#commitPoints[0] ?? commitPoint) - this.#configuration.limits.windowSlots;
    for (const node of this.followers(membership)) {
      const main = this.#mains.get(node);
      if (main?.knows === undefined || main.silentTicks > this.#suspectTicks || main.knows < near) continue;
      return { change: { add: node, remove: 0 }, next: withMain(membership, node) };
    }
    return undefined;
  }

  changed(membership: Membership, change: Change): Membership | ChangeRefusal {
    return cheapChange(membership, change, this.#configuration.identities);
  }

  get awaits(): Slot {
    return this.#pending?.slot ?? 0;
  }

  /**
   * After each failure, informs the auxiliaries once which slots all mains know to be chosen, so that they can drop
   * them.
   */
  relief(memberships: Memberships, commitPoint: Slot, lasting: LastingKnowledge): Relief | undefined {
    const [inForce, coming] = memberships.periodsFrom(commitPoint + 1);
    if (inForce === undefined) return undefined;
    const { mains, auxiliaries } = inForce.membership;
    if (coming !== undefined || mains.some((node) => this.#silent.has(node))) {
      this.#owesRelief = true;
      this.#pending = undefined;
      return undefined;
    }
    if (!this.#owesRelief) return undefined;
    this.#pending ??= { slot: commitPoint, memberships };
    const { slot } = this.#pending;
    if (!mains.every((node) => lasting.of(node) >= slot)) return undefined;
    const relief = { acceptors: auxiliaries.map((node) => addressOf("acceptor", node)), ...this.#pending };
    this.#owesRelief = false;
    this.#pending = undefined;
    return slot === 0 ? undefined : relief;
  }
}
