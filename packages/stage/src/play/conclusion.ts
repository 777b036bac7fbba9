/**
 * Explains in two or three sentences what follows from the quorums at a moment: why an old value must be kept, and when
 * a proposer may choose freely.
 */
import { capital, inSlot, listOf, namesOf, numbersOf } from "./names.ts";
import type { Choice, Vote } from "./votes.ts";

/** The promises that a proposer uses: the first ones that form a quorum. Later promises have no effect. */
export interface Promises {
  readonly proposer: string;
  readonly ballot: number;
  readonly by: readonly string[];
  /** Those of them whose promise is a lie. */
  readonly liars: readonly string[];
  /** The number of promises that the proposer needs. */
  readonly needed: number;
  /** The promises apply to all slots from this one on; 0 for protocols that choose a single value. */
  readonly fromSlot: number;
  /** For each slot, the newest values that these acceptors have reported. In a fast ballot there may be several. */
  readonly told: readonly Reported[];
  /** The values that they reported from lower ballots. */
  readonly older: readonly Reported[];
  /** The value that the proposer has proposed since, for protocols that choose a single value. */
  readonly proposed: string | undefined;
}

export interface Reported extends Pick<Vote, "slot" | "ballot" | "value"> {
  readonly by: readonly string[];
}

/** The acceptors that accepted one value in one ballot. It is chosen once they are `needed`. */
export interface Acceptance extends Reported {
  readonly needed: number;
}

export interface Situation {
  readonly protocol: string;
  readonly promises: Promises | undefined;
  readonly accepted: readonly Acceptance[];
  /** The values that are chosen by now. */
  readonly chosen: readonly Choice[];
  /** The names of all acceptors. */
  readonly acceptors: readonly string[];
  /** The roles that have lied by now. */
  readonly liars: readonly string[];
  /** Whether a role has a bug. */
  readonly hasBug: boolean;
  /** Whether the disk of an acceptor has no vote. */
  readonly isBlank: (acceptor: string) => boolean;
  /** The number of acceptors that choose a value in a ballot. */
  readonly neededIn: (ballot: number) => number;
}

export function concludeFrom(situation: Situation): string {
  const { promises, accepted, protocol } = situation;
  const full = accepted.filter(({ by, needed }) => by.length >= needed);
  if (full.length > 1) {
    const each = full.map(({ value, by, ballot }) => `${value} by ${namesOf(by)} in ballot ${ballot}`);
    return `Two values are chosen: ${each.join(", and ")}. That must never happen.`;
  }
  if (promises !== undefined && promises.by.length >= promises.needed) return fromPromises(promises, situation);
  const [first] = accepted;
  if (first === undefined) return "";
  const where = inSlot(first);
  const [chosen] = full;
  if (chosen !== undefined) {
    const { value, by, ballot } = chosen;
    const fact = `${capital(value)} is chosen${where}: ${namesOf(by)} accepted it in ballot ${ballot}.`;
    if (!keepsAssumptions(situation) || by.some(situation.isBlank)) return fact;
    return `${fact} Any quorum that promises a higher ballot includes ${sharedIn[protocol] ?? "one of them"}, so that every later proposer hears of it.`;
  }
  const each = accepted.map(({ by, value }) => `${namesOf(by)} accepted ${value}`);
  const honest = situation.liars.some((who) => who.startsWith("acceptor")) ? " honest" : "";
  return `${capital(listOf(each))}${where}. It takes ${first.needed}${honest} acceptors to choose a value.`;
}

/** Whether the arguments for the protocol hold. In the scenarios, the Byzantine protocols tolerate one lying node. */
function keepsAssumptions({ protocol, liars, hasBug }: Situation): boolean {
  const nodes = new Set(liars.map((who) => who.split(" ")[1]));
  return !hasBug && nodes.size <= (protocol.endsWith("byzantine") ? 1 : 0);
}

/** The acceptors that two quorums share, for protocols in which one shared acceptor is not enough. */
const sharedIn: Readonly<Partial<Record<string, string>>> = {
  fast: "enough of them to tell it from any other value",
  byzantine: "an honest one of them",
  "fast-byzantine": "enough honest ones of them to tell it from any other value",
};

function fromPromises(promises: Promises, situation: Situation): string {
  const { proposer, by, told, proposed } = promises;
  const { protocol } = situation;
  const beginning = `${capital(proposer)} goes by the promises of ${namesOf(by)}.`;
  if (promises.liars.length > 0) return `${beginning} ${misled(promises, situation)}`;
  // With a bug, quorums may not meet and acceptors may forget, so silence proves nothing.
  if (situation.hasBug && told.length === 0) return `${beginning} None of them reports a value.`;
  if (protocol === "fast") return `${beginning} ${ofFast(promises, situation)}`;
  if (protocol !== "basic" && protocol !== "multi") return beginning;
  const [one, another] = told;
  if (one === undefined)
    return `${beginning} ${protocol === "multi" ? freeInLog(promises) : free(promises, situation)}`;
  // Only a lie or a bug gives a classic ballot two values, and no rule says which one counts.
  if (new Set(told.map(({ slot }) => slot)).size < told.length) return beginning;
  if (protocol === "basic" && proposed !== undefined && proposed !== one.value) {
    return `${capital(proposer)} was told of ${one.value}, and proposes ${proposed} all the same. Nothing in the acceptors prevents that: they rely on its keeping the rule.`;
  }
  return `${beginning} ${another === undefined ? mustPropose(one, promises, situation) : mustFinish(promises)}`;
}

function misled({ proposer, liars, told }: Promises, { chosen, protocol }: Situation): string {
  const lie = `${capital(namesOf(liars))} ${liars.length === 1 ? "lies about what it has" : "lie about what they have"} accepted.`;
  const [hidden] = protocol === "basic" && told.length === 0 ? chosen : [];
  return hidden === undefined ? lie : `${lie} So ${proposer} cannot find out that ${hidden.value} is chosen.`;
}

function mustPropose(one: Reported, promises: Promises, { acceptors, neededIn }: Situation): string {
  const { proposer, by, older } = promises;
  const [old] = older.filter(({ slot, value }) => slot === one.slot && value !== one.value);
  const newer =
    old === undefined
      ? ""
      : ` in ballot ${one.ballot}, and ${namesOf(old.by)} accepted ${old.value} in ballot ${old.ballot}. The newer value counts: if ${old.value} were chosen, the proposer of ballot ${one.ballot} would have found it, and proposed it again`;
  const heard = `${capital(namesOf(one.by))} accepted ${one.value}${inSlot(one)}${newer}.`;
  const must = `So ${proposer} must propose ${one.value}. ${gapsOf(promises)}`.trim();
  const needed = neededIn(one.ballot);
  if (one.by.length >= needed) return `${heard} They are enough: ${one.value} is chosen. ${must}`;
  const unheard = acceptors.filter((who) => !by.includes(who));
  return one.by.length + unheard.length < needed
    ? `${heard} ${must}`
    : `${heard} As far as ${proposer} knows, ${namesOf(unheard)} may have accepted ${old === undefined ? "it" : one.value}, too, and then ${one.value} is chosen. ${must}`;
}

function mustFinish(promises: Promises): string {
  const { proposer, told } = promises;
  const slots = numbersOf(told.map(({ slot }) => slot));
  return `They accepted values in slots ${slots}, and each of these may be chosen. So ${proposer} must propose them again. ${gapsOf(promises)}`.trim();
}

/** Slots before the last reported one in which nothing was accepted. */
function gapsOf({ proposer, fromSlot, told }: Promises): string {
  const slots = told.map(({ slot }) => slot);
  const gaps = Array.from({ length: Math.max(0, Math.max(0, ...slots) - fromSlot) }, (_, index) => fromSlot + index);
  const empty = gaps.filter((slot) => slot > 0 && !slots.includes(slot));
  if (empty.length === 0) return "";
  const those = `slot${empty.length === 1 ? "" : "s"} ${numbersOf(empty)}`;
  return `In ${those} they accepted nothing: there ${proposer} proposes a no-op, so that the log has no gap.`;
}

const inWords = ["no", "one", "two", "three", "four", "five", "six"];

function free({ proposer, ballot, by }: Promises, { chosen, neededIn, isBlank }: Situation): string {
  const forgotten = chosen.findLast((choice) => choice.by.some((who) => by.includes(who)));
  if (forgotten !== undefined) {
    const lost = forgotten.by.filter((who) => by.includes(who));
    const how = lost.every(isBlank) ? "lost it with the disk" : "did not report it";
    return `${capital(namesOf(lost))} had accepted ${forgotten.value}, and ${how}. So ${proposer} cannot find out that ${forgotten.value} is chosen.`;
  }
  const isFree = `${proposer} is free to propose what its client asked for.`;
  if (ballot === 1) return `None of them has accepted a value. So ${isFree}`;
  const needed = neededIn(ballot);
  return `None of them has accepted a value, and any ${inWords[needed] ?? needed} acceptors include one of them. So no lower ballot has chosen a value, or ever will: ${isFree}`;
}

function freeInLog({ proposer }: Promises): string {
  return `None of them has accepted a value in a slot that is still open, and none can be chosen there without one of them. So ${proposer} is free to propose what clients ask for.`;
}

/**
 * In a fast ballot, acceptors may have accepted different values in a slot. The proposer must keep the one that may
 * have been chosen. There is never more than one.
 */
function ofFast(promises: Promises, situation: Situation): string {
  const { proposer, by, told } = promises;
  const { acceptors, neededIn } = situation;
  const [first] = told;
  if (first === undefined) return freeInLog(promises);
  const rivals = told.filter(({ slot }) => slot === first.slot);
  const unheard = acceptors.filter((who) => !by.includes(who));
  const needed = neededIn(first.ballot);
  const possible = rivals.find((each) => each.by.length + unheard.length >= needed);
  if (possible !== undefined && rivals.length === 1) return mustPropose(possible, promises, situation);
  const heard = capital(listOf(rivals.map((each) => `${namesOf(each.by)} accepted ${each.value}`)));
  const silent = unheard.length === 0 ? "" : `, whatever ${namesOf(unheard)} accepted`;
  return possible === undefined
    ? `${heard}${inSlot(first)}. None of these can have the ${needed} acceptors that choose a value${silent}. So ${proposer} is free to pick one.`
    : `${heard}${inSlot(first)}. Only ${possible.value} can have the ${needed} acceptors that choose a value. So ${proposer} must propose ${possible.value} there.`;
}
