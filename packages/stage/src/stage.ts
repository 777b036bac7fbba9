/**
 * A stage: a deterministic world where the real roles act, each run by the driver that runs it in production. Time is
 * counted in units. Each role gets one tick per unit, and a message takes one unit by default. The scenario decides
 * about failures.
 */
import { nodeOf, roleOf, showAddress } from "@synod/protocol";
import type { Address, Layout, RoleMachine, Seals } from "@synod/protocol";
import { ByteReader, ByteWriter, newCodec, type Codec } from "@synod/wire";
import { Actor, type ActorState, type Cast } from "./actor.ts";
import { Links } from "./links.ts";
import {
  spectatorOfNow,
  type Blow,
  type Fate,
  type Seen,
  type Stored,
  type WatchedStage,
  type QuorumSizes,
} from "./watching/spectator.ts";
import { isLie } from "./watching/lie.ts";
import { watched, type RoleBehaviour } from "./watching/watched-role.ts";
import { Schedule } from "./simulated/schedule.ts";
import { KeyRing } from "./simulated/signatures.ts";
import { showFields, showMembers, showPlain, type ShowBytes } from "./trace/show.ts";
import type { Loss, Note, TracedMessage } from "./trace/trace.ts";

/** In which states of a role it can be struck how. */
const possible: Readonly<Record<Exclude<Blow, "lie" | "repent" | "insist">, readonly ActorState[]>> = {
  crash: ["up", "paused"],
  restart: ["down"],
  pause: ["up"],
  resume: ["paused"],
  wipe: ["up", "paused", "down"],
};

/** The description of a protocol for the stage. */
export interface StagedProtocol<Message, Entry> {
  readonly layout: readonly Layout[];
  readonly asEntry: (message: Message) => Entry;
  /** The slot that an entry is about, or 0. */
  readonly slotOf: (entry: Entry) => number;
  /** Where they stay the same: how many acceptors make a quorum. */
  readonly quorums?: QuorumSizes | undefined;
  /** How bytes are shown; plainly if absent. */
  readonly showBytes?: ShowBytes;
  /** The signed parts of its messages, if any. Signatures take no time. */
  readonly seals?: Seals<Message>;
}

export interface StageTimes {
  /** How many units a sync takes; 0 by default. */
  readonly syncUnits?: number;
}

/** Returns how many units a message takes, from 0. */
export type Delay<Message> = (from: Address, to: Address, message: Message) => number;

/** A message in flight or arrived, as a scenario looks at it. */
export interface Sent<Message> {
  readonly at: number;
  readonly from: Address;
  readonly to: Address;
  readonly message: Message;
}

interface Recorded {
  readonly at: number;
  arrives: number;
  readonly from: Address;
  readonly to: Address;
  readonly message: { readonly kind: string };
  readonly bytes: Uint8Array;
  lost: Loss | undefined;
  hasArrived: boolean;
}

export class Stage<Message extends { readonly kind: string }, Entry extends Message, Delivery> implements WatchedStage {
  readonly #protocol: StagedProtocol<Message, Entry>;
  readonly #times: StageTimes;
  readonly #codec: Codec<Message>;
  readonly #schedule = new Schedule();
  readonly #keys = new KeyRing();
  readonly #actors = new Map<Address, Actor<Message, Entry, Delivery>>();
  readonly #behaviour = new Map<Address, RoleBehaviour>();
  #recorded: Recorded[] = [];
  #received: Sent<Message>[] = [];
  #notes: Note[] = [];
  readonly #spectator = spectatorOfNow();
  /** The records on disks, as they are shown. */
  readonly #entries = new WeakMap<Uint8Array, Stored["entry"]>();
  readonly #links = new Links();
  #drops: (sent: Sent<Message>) => boolean = () => false;
  #delay: Delay<Message> = () => 1;
  #now = 0;
  /** The beginning of the scenario, from which all times count. */
  #curtain = 0;

  constructor(protocol: StagedProtocol<Message, Entry>, times: StageTimes = {}) {
    this.#protocol = protocol;
    this.#times = times;
    this.#codec = newCodec<Message>(protocol.layout);
  }

  get now(): number {
    return this.#now - this.#curtain;
  }

  /** Ends the preparation of a scenario: forgets its messages, and starts the time at 0. */
  raiseCurtain(): void {
    this.#curtain = this.#now;
    this.#recorded = [];
    this.#received = [];
    this.#notes = [];
  }

  /** The messages that clients have received, in the order of arrival. */
  get received(): readonly Sent<Message>[] {
    return this.#received;
  }

  get notes(): readonly Note[] {
    return this.#notes;
  }

  /** All messages so far, in the order they were sent. */
  get messages(): readonly TracedMessage[] {
    return this.#recorded.map(({ at, arrives, from, to, message, lost }) => ({
      at: at - this.#curtain,
      from: showAddress(from),
      to: showAddress(to),
      kind: message.kind,
      ...showFields(message, this.#protocol.showBytes ?? showPlain),
      ...(lost === undefined ? {} : { lost }),
      ...(lost !== undefined || arrives === at + 1 ? {} : { arrives: arrives - this.#curtain }),
    }));
  }

  get lies(): ReadonlySet<number> {
    return new Set(this.#recorded.flatMap(({ message }, index) => (isLie(message) ? [index] : [])));
  }

  /** Puts a role on the stage. */
  add(address: Address, cast: Cast<Message, Entry, Delivery>): void {
    const { asEntry, slotOf, seals } = this.#protocol;
    const { syncUnits = 0 } = this.#times;
    const writer = new ByteWriter();
    const behaviour: RoleBehaviour = { isLying: false, isStubborn: false, learned: [] };
    this.#behaviour.set(address, behaviour);
    const showValue = (value: Uint8Array): string => this.#show("value", value);
    const actor = new Actor(this.#spectator === undefined ? cast : watched(cast, behaviour, showValue), {
      node: nodeOf(address),
      codec: {
        encode: (entry) => this.#encode(writer, entry),
        decode: (record) => asEntry(this.#codec.decode(new ByteReader(record))),
        position: slotOf,
      },
      send: (to, message) => this.post(address, to, message),
      whenSynced: (done) => (syncUnits === 0 ? done() : this.#schedule.plan(this.#now + syncUnits, done)),
      soon: (action) => this.#schedule.plan(this.#now, action),
      broken: this.#spectator && ((failure) => this.#spectator?.ruleBroken(this, showAddress(address), failure)),
      sealing: seals && { seals, signatures: this.#keys.signer(nodeOf(address)) },
    });
    this.#actors.set(address, actor);
  }

  /** Whether there is a role at `address`, up or down. */
  has(address: Address): boolean {
    return this.#actors.has(address);
  }

  /** The role at `address`, to ask it for its status. */
  role(address: Address): RoleMachine<Message, Entry, Delivery> {
    return this.#actor(address).role;
  }

  /** Sends a message, as a client does. */
  post(from: Address, to: Address, message: Message): void {
    const bytes = this.#encode(new ByteWriter(), message).slice();
    const arrives = this.#now + this.#delay(from, to, message);
    const recorded: Recorded = {
      ...{ at: this.#now, arrives, from, to, message, bytes },
      ...{ lost: undefined, hasArrived: false },
    };
    this.#recorded.push(recorded);
    if (this.#isCut(from, to)) recorded.lost = "cut";
    else if (this.#drops({ at: this.now, from, to, message })) recorded.lost = "dropped";
    else this.#schedule.plan(arrives, () => this.#arrive(recorded));
  }

  /** Decides about a message, by its place in `messages`. False when it is too late for that. */
  decide(index: number, fate: Fate): boolean {
    const recorded = this.#recorded[index];
    if (recorded === undefined) return false;
    if (fate === "duplicate") {
      const again = { ...recorded, at: this.#now, arrives: this.#now + 1, lost: undefined, hasArrived: false };
      this.#recorded.push(again);
      this.#schedule.plan(again.arrives, () => this.#arrive(again));
      return true;
    }
    const isUnderWay = !recorded.hasArrived && (recorded.lost === undefined || recorded.lost === "held");
    if (!isUnderWay) return false;
    recorded.lost = fate === "hold" ? "held" : fate === "drop" ? "dropped" : undefined;
    if (fate === "deliver") {
      recorded.arrives = this.#now;
      this.#arrive(recorded);
    }
    return true;
  }

  get quorums(): QuorumSizes | undefined {
    return this.#protocol.quorums;
  }

  get addresses(): readonly Address[] {
    return [...this.#actors.keys()];
  }

  /** The visible state of a role and of its replica. */
  look(address: Address): Seen {
    const { state, role, disk } = this.#actor(address);
    const stored = disk.records.map(({ bytes, isDurable }) => ({ entry: this.#entryOf(bytes), isDurable }));
    return {
      state,
      status: role.status(),
      isLying: this.#behaviour.get(address)?.isLying === true,
      disk: stored,
      learned: [...(this.#behaviour.get(address)?.learned ?? [])],
    };
  }

  /** Does something to a role. False when that is not possible, as it is in no state for it. */
  strike(address: Address, blow: Blow): boolean {
    const actor = this.#actor(address);
    if (blow === "lie" || blow === "repent" || blow === "insist") return this.#teach(address, blow);
    if (!possible[blow].includes(actor.state)) return false;
    if (blow === "restart") actor.start();
    else actor[blow]();
    return true;
  }

  #teach(address: Address, lesson: "lie" | "repent" | "insist"): boolean {
    const behaviour = this.#behaviour.get(address);
    const name = lesson === "insist" ? "isStubborn" : "isLying";
    const isSo = lesson !== "repent";
    if (behaviour === undefined || behaviour[name] === isSo) return false;
    behaviour[name] = isSo;
    return true;
  }

  /** Plans something for a time that has not passed. */
  at(time: number, action: () => void): void {
    if (time < this.now) throw new RangeError(`time ${time} has passed, it is ${this.now}`);
    this.#schedule.plan(this.#curtain + time, action);
  }

  /** From now on, loses the messages for which `drops` returns true. Replaces the earlier rule. */
  lose(drops: (sent: Sent<Message>) => boolean): void {
    this.#drops = drops;
  }

  /** Sets the delay of messages from now on. The default is one unit. */
  slow(delay: Delay<Message>): void {
    this.#delay = delay;
  }

  /** Stops roles at once, with all that they have not synced. */
  crash(...addresses: readonly Address[]): void {
    for (const address of addresses) this.#actor(address).crash();
    this.note(`crash: ${addresses.map(showAddress).join(", ")}`);
  }

  /** Starts crashed roles again from their synced data. */
  restart(...addresses: readonly Address[]): void {
    for (const address of addresses) {
      const actor = this.#actor(address);
      // A spectator may have been faster than the scenario.
      if (this.#spectator === undefined || actor.state === "down") actor.start();
    }
    this.note(`restart: ${addresses.map(showAddress).join(", ")}`);
  }

  /** Cuts the link between two nodes, both ways. */
  cut(one: number, other: number): void {
    this.#links.cut(one, other);
    this.note(`the link between nodes ${one} and ${other} is cut`);
  }

  isolate(node: number, isCut: boolean): boolean {
    return this.#changeLinks(() => this.#links.isolate(node, isCut));
  }

  split(nodes: readonly number[]): boolean {
    return this.#changeLinks(() => {
      const others = this.addresses.map(nodeOf).filter((other) => !nodes.includes(other));
      for (const other of others) for (const node of nodes) this.#links.cut(node, other);
    });
  }

  unite(): boolean {
    return this.#changeLinks(() => this.#links.mendAll());
  }

  get cutLinks(): readonly string[] {
    return this.#links.cutAmong(this.addresses.map(nodeOf));
  }

  /** False when it made no difference. */
  #changeLinks(change: () => void): boolean {
    const before = this.cutLinks.length;
    change();
    return this.cutLinks.length !== before;
  }

  /** Clients reach every node. */
  #isCut(from: Address, to: Address): boolean {
    return roleOf(from) !== "client" && roleOf(to) !== "client" && this.#links.areCut(nodeOf(from), nodeOf(to));
  }

  /** Mends all links. */
  heal(): void {
    this.unite();
    this.note("all links are mended");
  }

  note(text: string): void {
    this.#notes.push({ at: this.now, text });
  }

  /** Units since the stage was created, including the preparation. All clocks show this time. */
  get clock(): number {
    return this.#now;
  }

  /** Runs until the end of the unit `time`. In each unit, ticks come last. */
  run(time: number): void {
    for (; this.now <= time; this.#now += 1) {
      this.#spectator?.unitBegins(this);
      for (let next = this.#due(); next !== undefined; next = this.#due()) next();
      for (const actor of this.#actors.values()) actor.tick();
      // A tick takes no time, so its immediate effects belong to the same unit.
      for (let next = this.#due(); next !== undefined; next = this.#due()) next();
      this.#spectator?.unitEnds(this);
    }
  }

  #due(): (() => void) | undefined {
    return this.#schedule.nextTime <= this.#now ? this.#schedule.take() : undefined;
  }

  #arrive(recorded: Recorded): void {
    const { at, from, to, bytes, lost, hasArrived } = recorded;
    // A move may have changed the fate of the message since it left.
    if (lost !== undefined || hasArrived) return;
    recorded.hasArrived = true;
    const message = this.#codec.decode(new ByteReader(bytes));
    if (roleOf(to) === "client") {
      this.#received.push({ at: at - this.#curtain, from, to, message });
    } else if (this.#actors.get(to)?.post(from, message) !== true) {
      recorded.lost = "down";
    }
  }

  #show(name: string, bytes: Uint8Array): string {
    return showMembers(name, bytes) ?? (this.#protocol.showBytes ?? showPlain)(name, bytes);
  }

  #entryOf(record: Uint8Array): Stored["entry"] {
    const known = this.#entries.get(record);
    if (known !== undefined) return known;
    const entry = this.#codec.decode(new ByteReader(record));
    const shown = { ...showFields(entry, this.#protocol.showBytes ?? showPlain), kind: entry.kind };
    this.#entries.set(record, shown);
    return shown;
  }

  #encode(writer: ByteWriter, message: Message): Uint8Array {
    writer.clear();
    this.#codec.encode(writer, message);
    return writer.view();
  }

  #actor(address: Address): Actor<Message, Entry, Delivery> {
    const actor = this.#actors.get(address);
    if (actor === undefined) throw new RangeError(`${showAddress(address)} is not on the stage`);
    return actor;
  }
}
