/** The values that an acceptor has accepted for each slot, and the slot up to which they are known to be chosen. */
import { noBallot, type Ballot } from "../ballot.ts";
import { keptBytes } from "../kept-bytes.ts";
import type { Promised, SlotProposal } from "../leader/messages.ts";
import type { Bounds } from "../limits.ts";
import type { Value } from "../value.ts";
import type { Chosen, Slot } from "../log-messages.ts";

interface AcceptedProposal {
  readonly ballot: Ballot;
  /** Undefined for a chosen value that is only on the disk. */
  value: Value | undefined;
  readonly sizeBytes: number;
  /** The ballot of the logged Accept that has this value; `noBallot` if a Chosen has it. */
  readonly loggedIn: Ballot;
  /** The number of segments that had ended when it was logged. After catching up, the slots in a log are far from their order. */
  readonly segment: number;
}

/** Reads a chosen value from the disk. It passes the entries that it finds to `reload`. */
type ReadAgain = (slot: Slot, segment: number) => void;

/** The last slot in an answer to CatchUp. */
export function lastSlot({ from, values }: Chosen): Slot {
  return from + values.length - 1;
}

const largePageBytes = 256 * 1024;

/** Whether an answer to CatchUp is so large that the next one may take seconds on a slow network. */
export function isLargePage({ values }: Chosen): boolean {
  return values.reduce((sum, { value }) => sum + value.length, 0) >= largePageBytes;
}

/** The values of this many reads of the disk stay in memory: one each for the learners and acceptors of two nodes that are behind. */
const maxKeptReads = 4;

export class AcceptorLog {
  readonly #limits: Bounds;
  readonly #accepted = new Proposals();
  /**
   * The log has dropped all slots up to here, because a snapshot of this node's learner or of other nodes contains
   * them.
   */
  trimmedThrough: Slot = 0;
  /** All slots up to here are chosen, and their values are stored here or in a snapshot. */
  chosenThrough: Slot = 0;
  /** The commit point that the leader with the highest ballot has reported. */
  #commit: { readonly ballot: Ballot; readonly through: Slot } = { ballot: noBallot, through: 0 };
  #readAgain: ReadAgain | undefined;
  #segment = 0;
  /** The values up to here are only on the disk, except for those that must stay and those of the last reads. */
  #unloadedThrough: Slot = 0;
  readonly #reads: Slot[][] = [];
  #unreadable: Slot = 0;

  constructor(limits: Bounds) {
    this.#limits = limits;
  }

  get highest(): Slot {
    return Math.max(this.#accepted.highest, this.trimmedThrough);
  }

  /** All slots up to here are chosen, as reported by the leader with the highest ballot. */
  get commitPoint(): Slot {
    return this.#commit.through;
  }

  get size(): number {
    return this.#accepted.size;
  }

  get sizeBytes(): number {
    return this.#accepted.sizeBytes;
  }

  /** The ballot in which a slot was accepted last. */
  ballotOf(slot: Slot): Ballot {
    return this.#accepted.get(slot)?.ballot ?? noBallot;
  }

  /** The stored value of a slot, chosen or accepted last; undefined when there is none in memory. */
  valueOf(slot: Slot): Value | undefined {
    return this.#accepted.get(slot)?.value;
  }

  /**
   * Stores an accepted proposal. If a slot is known to be chosen, it keeps its value: an old leader may still propose
   * another one, if this acceptor has not promised a higher ballot. Voting for it is harmless, but the log must give
   * learners the chosen value.
   *
   * @returns false when the slot was dropped, or the proposal of this ballot is already stored
   */
  keep({ ballot, slot, value }: SlotProposal): boolean {
    const held = this.#accepted.get(slot);
    if (slot <= this.trimmedThrough || held?.ballot === ballot) return false;
    const isChosen = held !== undefined && slot <= this.chosenThrough;
    this.#accepted.put(
      slot,
      isChosen
        ? { ...held, ballot }
        : { ballot, value, sizeBytes: value.length, loggedIn: ballot, segment: this.#segment },
    );
    return true;
  }

  /**
   * Replaces accepted values by chosen ones. The ballots stay as they are. That is safe: a proposal with another value
   * had a lower ballot than the one that chose the value, and every phase 1 quorum includes an acceptor with the chosen
   * value.
   */
  keepChosen(message: Chosen): void {
    for (const [index, { value }] of message.values.entries()) {
      const slot = message.from + index;
      if (slot !== this.chosenThrough + 1) continue;
      const ballot = this.ballotOf(slot);
      this.#accepted.put(slot, { ballot, value, sizeBytes: value.length, loggedIn: noBallot, segment: this.#segment });
      this.chosenThrough = slot;
    }
    this.#advance();
  }

  /**
   * A segment has ended. Frees the memory of all chosen values, except those that must stay, such as changes of members. Only a role
   * that is behind needs them again, and they would be a second copy of the store.
   */
  unload(mustStay: (value: Value) => boolean, readAgain: ReadAgain): void {
    this.#readAgain = readAgain;
    this.#segment += 1;
    for (const [slot, proposal] of this.#accepted.from(this.#unloadedThrough + 1)) {
      if (slot > this.chosenThrough) break;
      const { value } = proposal;
      proposal.value = value !== undefined && mustStay(value) ? keptBytes(value) : undefined;
    }
    this.#unloadedThrough = this.chosenThrough;
    while (this.#reads.length > 0) this.#unloadOldestRead();
  }

  /** Takes a logged value back into memory for a while. An Accept of another ballot may have a value that was not chosen. */
  reload(slot: Slot, value: Value, acceptedIn?: Ballot): void {
    const proposal = this.#accepted.get(slot);
    if (proposal === undefined || proposal.value !== undefined) return;
    if (acceptedIn !== undefined && acceptedIn !== proposal.loggedIn) return;
    proposal.value = value;
    this.#reads.at(-1)?.push(slot);
  }

  /** After a restart: all slots up to `through` were known to be chosen, with the values that are stored now. */
  wasChosenThrough(through: Slot): void {
    this.chosenThrough = Math.max(this.chosenThrough, through);
  }

  /** Drops all slots up to `through`. */
  forget(through: Slot): void {
    this.#accepted.dropThrough(through);
    this.trimmedThrough = Math.max(this.trimmedThrough, through);
    this.chosenThrough = Math.max(this.chosenThrough, through);
    this.#advance();
  }

  /**
   * The leader of `ballot` reports that everything up to `through` is chosen. A value accepted here in the same ballot
   * is the one that this leader proposed, so it is chosen. A value of an older ballot may be another one, which only a
   * learner can correct.
   */
  learnCommit(ballot: Ballot, through: Slot): void {
    if (ballot < this.#commit.ballot) return;
    if (ballot > this.#commit.ballot || through > this.#commit.through) this.#commit = { ballot, through };
    this.#advance();
  }

  /** Whether the leader of `ballot` itself has reported that a slot is chosen. */
  isCommitted(ballot: Ballot, slot: Slot): boolean {
    return ballot === this.#commit.ballot && slot <= this.#commit.through;
  }

  /** Phase 1b: accepted proposals from `from` on that are not known to be chosen, as many as fit in an answer. */
  report(ballot: Ballot, from: Slot): Promised {
    const accepted: SlotProposal[] = [];
    let sizeBytes = 0;
    let next: Slot = 0;
    for (const [slot, proposal] of this.#accepted.from(Math.max(from, this.chosenThrough + 1))) {
      if (sizeBytes >= this.#limits.answerBytes || accepted.length >= this.#limits.answerValues) {
        next = slot;
        break;
      }
      if (proposal.value === undefined)
        throw new Error(`slot ${slot} is not known to be chosen, but its value was unloaded`);
      sizeBytes += proposal.sizeBytes;
      accepted.push({ slot, ballot: proposal.ballot, value: proposal.value });
    }
    return { kind: "Promised", ballot, from, chosenThrough: this.chosenThrough, accepted, next };
  }

  /** Chosen values from `from` on, as many as fit in an answer. Earlier slots may be missing here: see `learnCommit`. */
  chosenFrom(from: Slot, maxBytes = Infinity): Chosen {
    const values: { readonly value: Value }[] = [];
    const { answerValues } = this.#limits;
    const answerBytes = Math.min(maxBytes, this.#limits.answerBytes);
    if (this.isUnloaded(from) && !this.isUnreadable(from)) {
      if (this.#reads.push([]) > maxKeptReads) this.#unloadOldestRead();
      this.#readAgain?.(from, this.#accepted.get(from)?.segment ?? 0);
      if (this.isUnloaded(from)) this.#unreadable = from;
    }
    let sizeBytes = 0;
    for (let slot = from; sizeBytes < answerBytes && values.length < answerValues; slot++) {
      const isChosen = slot <= this.chosenThrough || this.isCommitted(this.ballotOf(slot), slot);
      const value = isChosen ? this.valueOf(slot) : undefined;
      if (value === undefined) break;
      sizeBytes += value.length;
      values.push({ value });
    }
    return { kind: "Chosen", from, values, trimmedThrough: this.trimmedThrough };
  }

  /** Whether the value of a slot is only on the disk. */
  isUnloaded(slot: Slot): boolean {
    const proposal = this.#accepted.get(slot);
    return proposal !== undefined && proposal.value === undefined;
  }

  /** Whether the value of a slot was needed, and the disk has failed to give it. */
  isUnreadable(slot: Slot): boolean {
    return slot === this.#unreadable && this.isUnloaded(slot);
  }

  #unloadOldestRead(): void {
    for (const slot of this.#reads.shift() ?? []) {
      const proposal = this.#accepted.get(slot);
      if (proposal !== undefined) proposal.value = undefined;
    }
  }

  #advance(): void {
    const { ballot, through } = this.#commit;
    while (this.chosenThrough < through && this.#accepted.get(this.chosenThrough + 1)?.ballot === ballot) {
      this.chosenThrough += 1;
    }
  }
}

const pageSlots = 1024;

/**
 * The accepted proposal of each slot. Neighbouring slots lie side by side in an array. A `Map` would spread them over its whole memory, and in
 * a long log each access would miss the processor's caches.
 */
class Proposals {
  /** The pages that have proposals, by their numbers. Slots may be far apart. */
  readonly #pages = new Map<number, (AcceptedProposal | undefined)[]>();
  /** The number of proposals, and the bytes of their values. */
  size = 0;
  sizeBytes = 0;
  /** The highest slot that has had a proposal. */
  highest: Slot = 0;

  get(slot: Slot): AcceptedProposal | undefined {
    return this.#pages.get(Math.floor(slot / pageSlots))?.[slot % pageSlots];
  }

  put(slot: Slot, proposal: AcceptedProposal): void {
    const number = Math.floor(slot / pageSlots);
    let page = this.#pages.get(number);
    if (page === undefined) this.#pages.set(number, (page = []));
    const replaced = page[slot % pageSlots];
    page[slot % pageSlots] = proposal;
    if (replaced === undefined) this.size += 1;
    this.sizeBytes += proposal.sizeBytes - (replaced?.sizeBytes ?? 0);
    if (slot > this.highest) this.highest = slot;
  }

  dropThrough(through: Slot): void {
    for (const [number, page] of this.#pages) {
      const count = Math.min(page.length, through + 1 - number * pageSlots);
      for (let index = 0; index < count; index++) {
        const dropped = page[index];
        if (dropped === undefined) continue;
        page[index] = undefined;
        this.size -= 1;
        this.sizeBytes -= dropped.sizeBytes;
      }
      if (count === page.length) this.#pages.delete(number);
    }
  }

  /** The slots from `first` on that have proposals, in order. */
  *from(first: Slot): Generator<readonly [Slot, AcceptedProposal]> {
    const pages = [...this.#pages].filter(([number]) => (number + 1) * pageSlots > first);
    for (const [number, page] of pages.sort(([one], [other]) => one - other)) {
      for (const [index, proposal] of page.entries()) {
        const slot = number * pageSlots + index;
        if (proposal !== undefined && slot >= first) yield [slot, proposal];
      }
    }
  }
}
