/**
 * An administrator that changes the members and the leader of a cluster while other faults happen. It makes one change
 * at a time, and repeats it until there is an answer. It first replaces members that are lost for good.
 */
import { addressOf, changed, changeRefusals, membershipOf, type Change } from "@synod/protocol/internal";
import type { Ballot, NoQuorum, ReconfigurationMessage, Reconfigured, Redirect } from "@synod/protocol/internal";
import type { HostedActor } from "@synod/driver";
import type { Administration, MemberChange } from "../../administration.ts";
import type { Report } from "../../base/violation.ts";
import type { AdministratorSurroundings, Caller } from "../../protocol.ts";
import type { Members } from "../../check/members.ts";

const heard = ["Reconfigured", "Transferred", "ChangeRefused", "Redirect", "NoQuorum"] as const;
type Spoken = Extract<ReconfigurationMessage | Redirect | NoQuorum, { readonly kind: (typeof heard)[number] }>;

export interface AdministratorOptions<Message> {
  readonly surroundings: AdministratorSurroundings<Message | ReconfigurationMessage>;
  /** The nodes that may join, in this order. */
  readonly laterNodes: readonly number[];
  /** The newest members, and whether they already decide. */
  readonly members: () => Members;
  readonly isSettled: () => boolean;
  /** Every slot up to this one is chosen. */
  readonly chosenThrough: () => number;
  readonly report: Report;
  /** The last ballot with which a node led. */
  readonly ballotOf: (node: number) => Ballot;
  /** Whether the others can continue if one of these members is lost. */
  readonly maySpare: (members: Members) => boolean;
  /** Whether a node may also be lost during a change, if the members before and after it can do without the node. */
  readonly losesWithinChanges: boolean;
  /** Called when a change is requested. */
  readonly asked: (change: Change) => void;
  readonly count: (name: string) => void;
}

/** How many ticks to wait between two attempts. */
const retryTicks = 30;
/** How many ticks to wait after a refusal because of another change, and how often to try again. */
const busyTicks = 10;
const mostBusy = 30;
const mostMembers = 6;
/** The largest number of nodes that join in a run with changing members. */
export const mostLater = 6;

interface Asked extends Change {
  readonly kind: MemberChange;
  sequence: number;
  busy: number;
  /** The highest ballot with which a main of the newest members had led when the change was requested. */
  readonly ballot: Ballot;
}

/** A requested change, with the member that must leave, if it is given. */
interface Wanted {
  readonly kind: MemberChange;
  readonly leaver: number | undefined;
}

export class Administrator<Message extends { readonly kind: string }> implements Caller<Message>, Administration {
  readonly resident: HostedActor<Message>;
  readonly #options: AdministratorOptions<Message>;
  readonly #wanted: Wanted[] = [];
  /** Nodes that run but are not members, because the change that would have added them was refused. */
  readonly #waiting: number[] = [];
  #later: readonly number[];
  #asked: Asked | undefined;
  #sequence = 0;
  #target: number;
  #restTicks = 0;
  /** The members before and after the changes since the last completed one. Even a refused change may still be chosen. */
  #possible: readonly Members[] = [];
  #finishing = false;
  #inbox: Spoken[] = [];

  constructor(options: AdministratorOptions<Message>) {
    this.#options = options;
    this.#later = options.laterNodes;
    this.#target = options.members().mains[0] ?? 1;
    const own = (): Administrator<Message> => this;
    this.resident = {
      post: (_from, message) => this.#take(message),
      get busy() {
        return own().#inbox.length > 0;
      },
      turn: () => this.#turn(),
      tick: () => this.#tick(),
    };
  }

  get satisfied(): boolean {
    return this.#finishing && this.#asked === undefined && this.#lostMember() === undefined;
  }

  begin(): void {
    this.#restTicks = busyTicks;
  }

  finish(): void {
    this.#finishing = true;
    this.#wanted.length = 0;
  }

  wants(kind: MemberChange, leaver?: number): void {
    this.#wanted.push({ kind, leaver });
  }

  maySpare(node: number): boolean {
    const { members, maySpare, losesWithinChanges, isSettled, surroundings, count } = this.#options;
    const isChanging = this.#asked !== undefined || this.#possible.length > 0 || !isSettled();
    if (isChanging && !losesWithinChanges) return false;
    const all = [members(), ...this.#possible];
    if (all.some((each) => [...each.members, ...each.absent].some((other) => surroundings.lost.has(other))))
      return false;
    const concerned = all.filter((each) => each.members.includes(node));
    const isReplaceable = [...this.#later, ...this.#waiting].some(
      (other) => other !== node && !surroundings.lost.has(other),
    );
    if (!isReplaceable || concerned.length === 0 || !concerned.every((each) => maySpare(each))) return false;
    if (this.#possible.length > 0) count("disks-lost-within-a-change");
    return true;
  }

  #take(message: Message): void {
    const spoken: { readonly kind: string } = message;
    if (isSpoken(spoken)) this.#inbox.push(spoken);
  }

  #turn(): void {
    for (const message of this.#inbox.splice(0)) this.#hear(message);
  }

  #tick(): void {
    this.#restTicks -= 1;
    if (this.#restTicks > 0) return;
    this.#asked ??= this.#next();
    if (this.#asked === undefined) return;
    this.#target = this.#nextTarget();
    this.#ask(this.#asked);
  }

  /** The next node to ask, because the last one may not answer. */
  #nextTarget(): number {
    // A node that has replaced another one takes its place in the list of members, so the list is sorted by number
    // here.
    const nodes = [...this.#options.members().mains].sort((one, other) => one - other);
    return nodes.find((node) => node > this.#target) ?? nodes[0] ?? this.#target;
  }

  #ask(asked: Asked): void {
    const { surroundings } = this.#options;
    const { kind, add, remove, sequence } = asked;
    this.#restTicks = retryTicks;
    const isTransfer = kind === "transfer-leader";
    surroundings.send(
      addressOf("proposer", this.#target),
      isTransfer ? { kind: "Transfer", sequence, node: add } : { kind: "Reconfigure", sequence, add, remove },
    );
  }

  #hear(message: Spoken): void {
    const asked = this.#asked;
    if (asked === undefined || message.sequence !== asked.sequence) return;
    switch (message.kind) {
      case "Redirect":
        if (message.leader === 0 || message.leader === this.#target) return;
        this.#target = message.leader;
        return this.#ask(asked);
      case "NoQuorum":
        return;
      case "Transferred":
        this.#mustHaveLed(asked);
        this.#options.count(`${asked.kind}-done`);
        return this.#rest();
      case "Reconfigured":
        this.#mustBeInForce(asked, message);
        this.#options.count(`${asked.kind}-done`);
        if (asked.remove !== 0) this.#options.count("members-removed");
        this.#possible = [];
        if (asked.remove !== 0) this.#options.surroundings.votedOut(asked.remove);
        return this.#rest();
      case "ChangeRefused":
        return this.#refused(asked, changeRefusals[message.reason] ?? "");
    }
  }

  #mustHaveLed({ add, ballot }: Asked): void {
    if (this.#options.ballotOf(add) >= ballot) return;
    this.#options.report("administration", `node ${add} is said to lead, and has not led since that was asked for`);
  }

  /** After this answer, an administrator may switch off the node that left. So the change must really apply. */
  #mustBeInForce({ add, remove }: Asked, { number, from }: Reconfigured): void {
    const { members, chosenThrough, report } = this.#options;
    const { number: newest, members: present, absent } = members();
    const isMember = (node: number): boolean => present.includes(node) || absent.includes(node);
    const isMade = (add === 0 || isMember(add)) && (remove === 0 || !isMember(remove));
    if (newest >= number && chosenThrough() >= from - 1 && isMade) return;
    report("administration", `a change of members (${add} for ${remove}) is said to be in force, and it is not`);
  }

  #refused(asked: Asked, reason: string): void {
    if (reason === "another change is under way" && asked.busy < mostBusy) {
      asked.busy += 1;
      this.#restTicks = busyTicks;
      this.#target -= 1;
      return;
    }
    if (asked.kind === "transfer-leader") {
      this.#options.count("transfers-refused");
      return this.#rest();
    }
    this.#options.count("changes-refused");
    if (asked.add > this.#options.members().highest) this.#waiting.push(asked.add);
    this.#rest();
  }

  #rest(): void {
    this.#asked = undefined;
    this.#restTicks = busyTicks;
  }

  #next(): Asked | undefined {
    const lost = this.#lostMember();
    if (lost !== undefined) return this.#begin("replace-node", lost);
    const wanted = this.#wanted.shift();
    if (wanted === undefined) return undefined;
    const { kind, leaver } = wanted;
    const { members, mains, absent } = this.#options.members();
    if (kind === "add-node") return members.length < mostMembers ? this.#begin(kind, 0) : undefined;
    if (kind === "transfer-leader") return this.#transfers(this.#options.surroundings.randomness.pick(mains));
    if (kind === "remove-node" && mains.length < 2) return undefined;
    const all = [...mains, ...absent];
    if (leaver !== undefined) return all.includes(leaver) ? this.#begin(kind, leaver) : undefined;
    return this.#begin(kind, this.#options.surroundings.randomness.pick(all));
  }

  /** Requests that a member becomes the leader. It may be down, or lead already. */
  #transfers(node: number): Asked {
    this.#options.surroundings.changed("transfer-leader");
    return { kind: "transfer-leader", add: node, remove: 0, ...this.#newRequest() };
  }

  #begin(kind: MemberChange, remove: number): Asked | undefined {
    const { surroundings, asked } = this.#options;
    const add = kind === "remove-node" ? 0 : this.#joiner();
    if (add === undefined) return undefined;
    surroundings.changed(kind);
    asked({ add, remove });
    const now = this.#options.members();
    const before = [now, ...this.#possible.filter(({ number }) => number > now.number)];
    this.#possible = [...this.#possible, now, ...before.flatMap((each) => after(each, { add, remove }))];
    return { kind, add, remove, ...this.#newRequest() };
  }

  #newRequest(): Pick<Asked, "sequence" | "busy" | "ballot"> {
    this.#sequence += 1;
    // A removed node that is behind may lead the former members with a higher ballot. That does not depose the leader.
    const { members, ballotOf } = this.#options;
    return { sequence: this.#sequence, busy: 0, ballot: Math.max(0, ...members().mains.map((node) => ballotOf(node))) };
  }

  /** A node that can join: one that already runs, or a new one; undefined when none is left. */
  #joiner(): number | undefined {
    const { highest } = this.#options.members();
    while (this.#waiting.length > 0) {
      const waiting = this.#waiting.shift();
      if (waiting !== undefined && waiting > highest && !this.#options.surroundings.lost.has(waiting)) return waiting;
    }
    const [next, ...rest] = this.#later;
    if (next === undefined) return undefined;
    this.#later = rest;
    this.#options.surroundings.startNode(next);
    return next;
  }

  /** A lost member that can be replaced. Auxiliaries cannot. */
  #lostMember(): number | undefined {
    const { members, surroundings } = this.#options;
    const { mains, absent } = members();
    return [...mains, ...absent].find((node) => surroundings.lost.has(node));
  }
}

/** The members after a change; none if it is impossible. */
function after(before: Members, change: Change): readonly Members[] {
  const next = changed(membershipOf(before.members, before.quorums, before), change, Infinity);
  return typeof next === "string" ? [] : [next];
}

function isSpoken(message: { readonly kind: string }): message is Spoken {
  return heard.some((kind) => kind === message.kind);
}
