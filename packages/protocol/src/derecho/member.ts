/**
 * A member of Derecho. It sends in its turns, holds what all members send, and delivers what all members hold. A new
 * node, or one that was removed from the view, gets the state from the others and joins.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Random, RoleMachine, RoleStatus } from "../output.ts";
import { CatchingUp } from "../replication/catching-up.ts";
import type { ReplicatedLearner } from "../replication/delivery.ts";
import type { Chosen, Slot, SnapshotPart } from "../log-messages.ts";
import type { Origin } from "../leader/queue.ts";
import type { Request } from "../service.ts";
import { noOp, type Value } from "../value.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { Holdings } from "./holdings.ts";
import { Followers } from "./followers.ts";
import type { Entry, Join, Message, Place, Publish, Row, View } from "./messages.ts";
import { isOver, Participation } from "./participation.ts";
import { isPlain } from "./plain-messages.ts";
import { isPlausible } from "./plausible.ts";
import { sendAgain } from "./repeating.ts";
import { Sender } from "./sender.ts";
import { Stays } from "./stays.ts";
import { majorityOf } from "./turns.ts";

/** A snapshot is due when the stored values reach this fraction of the log's limit. */
const snapshotsOfLog = 8;

export interface MemberOptions {
  /** The node is not a member of the first view, or has lost its state as a member, so it asks to join. */
  readonly joins?: boolean;
}

export class Member implements RoleMachine<Message, Entry, Delivery>, ReplicatedLearner<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #random: Random;
  readonly #holdings: Holdings;
  readonly #sender: Sender;
  readonly #catchingUp: CatchingUp;
  readonly #followers: Followers;
  readonly #stays: Stays;
  /** Its part in the newest view that it knows. */
  #part: Participation;
  /** All slots up to here count, with the values that this member holds. */
  #settled: Slot = 0;
  #delivered: Slot = 0;
  /** The slot of its newest durable snapshot. */
  #snapshot: Slot = 0;
  /** The log may be trimmed up to here, as the log itself records. */
  #trimmed: Slot = 0;
  /** A snapshot is due when the stored values reach this number of bytes. */
  #dueBytes: number;
  #hasBegun = false;
  #ticks = 0;

  constructor(configuration: Configuration, node: number, random: Random, { joins = false }: MemberOptions = {}) {
    this.#configuration = configuration;
    this.#node = node;
    this.#random = random;
    const { limits, nodes, timing } = configuration;
    this.#holdings = new Holdings(limits);
    this.#sender = new Sender(limits);
    this.#dueBytes = limits.logBytes / snapshotsOfLog;
    this.#followers = new Followers(limits);
    this.#stays = new Stays(timing);
    this.#catchingUp = new CatchingUp({ nodes, timing, keeper: "learner" }, node);
    const place = { node, life: joins ? 1 + Math.floor(random() * 2 ** 48) : 0 };
    const members = joins ? [] : nodes.map((each) => ({ node: each, life: 0 }));
    this.#part = this.#partIn({ kind: "View", number: joins ? 0 : 1, after: 0, members }, place);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    this.#begin(out);
    switch (message.kind) {
      case "Request":
      case "Publish":
        return this.#request(from, message, out);
      case "Follow":
        return this.#followers.add(from, message);
      case "Multicast":
        this.#part.take(nodeOf(from), message, this.#holdings.through, this.#settled);
        return this.#hold(out);
      case "Row":
        return this.#read(from, message, out);
      case "View":
        if (message.number <= this.#part.view.number || isOver(message, this.#part.place, this.#settled)) return;
        return this.#install(message, out);
      case "Join":
        return this.#hearsJoin(from, message, out);
      case "CatchUp":
        return void out.send.push({ to: from, message: this.#holdings.page(message.from, this.#delivered) });
      case "Chosen":
        return this.#chosen(from, message, out);
      case "FetchSnapshot":
        return void out.deliver.push({ kind: "serve", to: from, slot: message.slot, offset: message.offset });
      case "SnapshotPart":
        return this.#snapshotPart(from, message, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#begin(out);
    this.#ticks += 1;
    const { heartbeatTicks, retryTicks } = this.#configuration.timing;
    const { through } = this.#holdings;
    // A node outside the view does not know how far the members are.
    this.#catchingUp.tick(through, this.#part.isMember ? this.#part.view.after : through + 1, out);
    const isDue = this.#ticks % retryTicks === 0;
    if (isDue) this.#keepState(out);
    if (!this.#part.isMember) {
      if (isDue) this.#part.askToJoin(this.#held, out);
      return;
    }
    if (this.#part.tick()) this.#log(this.#row, out);
    if (this.#ticks % heartbeatTicks === 0) this.#part.written = undefined;
    if (isDue) sendAgain(this.#part, this.#holdings, this.#sender.last, out);
    if (this.#part.ending.isStuck) for (const origin of this.#sender.refuse()) this.#refuse(origin, out);
  }

  flush(out: Output): void {
    this.#begin(out);
    if (this.#part.isMember) {
      this.#agree(out);
      this.#send(out);
      this.#part.write(this.#held, out);
    }
    this.#deliver(out);
  }

  restore(entry: Entry): void {
    switch (entry.kind) {
      case "Held":
        return this.#holdings.restore(entry);
      case "Trim":
        this.#trimmed = entry.slot;
        return this.#holdings.forget(entry.slot);
      case "Row":
        if (this.#ownIn(entry.joiners) !== undefined) this.#return(this.#part.view, entry.joiners);
        return this.#part.restore(entry);
      case "View":
        return this.#return(entry);
    }
  }

  checkpoint(): readonly Entry[] {
    const slot = this.#trimmed;
    return [this.#part.view, this.#row, ...(slot > 0 ? [{ kind: "Trim", slot } as const] : [])];
  }

  status(): RoleStatus {
    const { view, ending, isMember, isMute, place, attendance } = this.#part;
    return {
      state: !isMember ? "joining" : isMute || ending.hasFrozen ? "frozen" : "member",
      membership: view.number,
      members: view.members.map(({ node }) => node).join(","),
      lives: view.members.map(({ life }) => life).join(","),
      life: place.life,
      ...(isMember && attendance.isLost ? { lostView: true } : {}),
      held: this.#held,
      known: this.#settled,
      delivered: this.#delivered,
      inFlight: this.#sender.inFlight,
      queuedBytes: this.#sender.queuedBytes,
      ...this.#catchingUp.status(),
    };
  }

  installed(slot: Slot, out: Output): void {
    this.#catchingUp.finished();
    if (slot > this.#holdings.through) this.#holdings.restart(slot);
    this.#delivered = Math.max(this.#delivered, slot);
    this.#settled = Math.max(this.#settled, slot);
    this.#hold(out);
  }

  refused(): void {
    this.#catchingUp.finished();
  }

  /** A snapshot is durable. Values since the previous one stay, because members and clients may need them. */
  snapshotted(slot: Slot, out: Output): void {
    const before = this.#snapshot;
    this.#snapshot = Math.max(before, slot);
    this.#hold(out);
    if (before > this.#holdings.trimmedThrough) {
      this.#holdings.forget(before);
      this.#trimmed = before;
      this.#log({ kind: "Trim", slot: before }, out);
      out.trimThrough = before;
    }
    this.#dueBytes = this.#configuration.limits.logBytes / snapshotsOfLog + this.#holdings.sizeBytes;
  }

  /** The last slot that this member reports as held. State in memory does not count if slots must be durable. */
  get #held(): Slot {
    const kept = this.#configuration.holding === "durable" ? this.#snapshot : this.#delivered;
    return kept >= this.#holdings.trimmedThrough ? this.#holdings.through : kept;
  }

  get #row(): Row {
    return this.#part.rowWith(this.#held);
  }

  #partIn(view: View, place: Place = this.#part.place): Participation {
    const part = new Participation(this.#configuration, place, this.#random, view);
    this.#followers.begins(view, part.isMember);
    return part;
  }

  #log(entry: Entry, out: Output): void {
    if (this.#configuration.holding === "durable") out.persist.push(entry);
  }

  /** Restores a view from the log. The beginning of the log contains the identity of this node. */
  #return(view: View, places?: readonly Place[]): void {
    const isKnown = this.#part.isMute && places === undefined;
    this.#part = this.#partIn(view, isKnown ? undefined : this.#ownIn(places ?? view.members));
    this.#part.isMute = true;
  }

  #ownIn(places: readonly Place[]): Place | undefined {
    return places.find(({ node }) => node === this.#node);
  }

  /** The log has been read, and the state of the host is known. */
  #begin(out: Output): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    const { view, isMember } = this.#part;
    // The snapshot is damaged, or older than the beginning of the log. Other members have the slots in between.
    if (this.#delivered < this.#holdings.trimmedThrough) {
      this.#part.heldOnce = Math.max(this.#part.heldOnce, this.#holdings.through);
      this.#trimmed = this.#delivered;
      this.#holdings.restart(this.#delivered);
      // The log will contain less from now on. After the next restart, the member must still know what it once held.
      if (isMember) this.#log(this.#row, out);
    }
    // A node outside the view holds only values that members have delivered.
    const counts = isMember ? Math.min(view.after, this.#holdings.through) : this.#holdings.through;
    this.#settled = Math.max(this.#delivered, counts);
    if (isMember && !this.#part.isMute) this.#log(view, out);
  }

  #request(from: Address, message: Request | Publish, out: Output): void {
    const { sequence } = message;
    const client = { client: from, sequence };
    if (!this.#part.isMember) {
      out.send.push({ to: from, message: { kind: "Redirect", sequence, leader: 0 } });
    } else if (this.#part.ending.isStuck) {
      this.#refuse(client, out);
    } else if (
      !(message.kind === "Publish"
        ? this.#sender.publish(client, message.value)
        : this.#sender.add(client, message.command))
    ) {
      out.send.push({ to: from, message: { kind: "Overloaded", sequence } });
    }
  }

  /**
   * Stores values that have arrived without a gap. It stores none of a view until its row reports that it has
   * everything earlier. When the member freezes, the view may end at the slot in its row, so the row must not report
   * more later.
   */
  #hold(out: Output): void {
    const { through } = this.#holdings;
    if (this.#held < this.#part.view.after) return;
    this.#append(through + 1, this.#part.following(through), out);
  }

  #append(from: Slot, values: readonly { readonly value: Value }[], out: Output): void {
    if (values.length === 0) return;
    for (const { value } of values) this.#holdings.append(value);
    for (const entry of this.#holdings.entriesFrom(from)) this.#log(entry, out);
  }

  /** A member has written its row. It may be this member itself. */
  #read(from: Address, row: Row, out: Output): void {
    const { view, isMember, attendance, table } = this.#part;
    if (row.view === view.number) {
      attendance.hears(nodeOf(from));
      table.write(nodeOf(from), row);
    } else if (nodeOf(from) === this.#node) {
      return;
    } else if (row.view < view.number) {
      attendance.hearsBehind(nodeOf(from));
      out.send.push({ to: from, message: view });
    } else if (isMember) {
      out.sendAfterPersist.push({ to: from, message: this.#row });
    }
  }

  /** Takes the steps towards the end of the view that are possible with the current table. */
  #agree(out: Output): void {
    const { view, table, ending, attendance } = this.#part;
    if (ending.advance(table, attendance)) this.#log(this.#row, out);
    this.#settled = Math.max(this.#settled, Math.min(table.heldByAll, this.#holdings.through));
    const { decided } = table;
    if (decided === undefined) return;
    this.#install({ kind: "View", number: view.number + 1, after: decided.through, members: decided.next }, out);
  }

  /** The view has ended, and the next one is decided. */
  #install(view: View, out: Output): void {
    const before = this.#part;
    // If this node does not know how a view ended, the last values of that view may not count.
    const isNext = before.isMember && view.number === before.view.number + 1;
    const counts = isNext ? view.after : this.#settled;
    if (counts < Math.max(this.#holdings.through, before.heldOnce)) {
      this.#holdings.cut(counts);
      this.#log({ kind: "Held", from: Math.min(counts, this.#holdings.through) + 1, values: [] }, out);
    }
    this.#settled = Math.max(this.#settled, Math.min(counts, this.#holdings.through));
    this.#part = this.#partIn(view);
    this.#stays.changes(before.view, view, this.#ticks);
    if (this.#part.isMember || before.isMember) this.#log(view, out);
    const others = new Set([...before.members, ...this.#part.members]);
    others.delete(addressOf("learner", this.#node));
    if (before.isMember) for (const to of others) out.sendAfterPersist.push({ to, message: view });
    this.#sender.settled(counts);
    if (!isNext || !this.#part.isMember) {
      for (const { client, sequence } of this.#sender.giveUp(isNext)) {
        out.send.push({ to: client, message: { kind: "Redirect", sequence, leader: 0 } });
      }
    }
    if (this.#part.isMember) this.#sender.begins(view);
  }

  #send(out: Output): void {
    const { view, rank, members, loudest, maySend } = this.#part;
    if (!maySend) return;
    this.#sender.settled(this.#settled);
    const next = this.#sender.next(view, rank, this.#settled, loudest);
    if (next === undefined) return;
    const { from, values } = next;
    const message = { kind: "Multicast", view: view.number, from, values } as const;
    for (const [index, to] of members.entries()) if (index !== rank) out.send.push({ to, message });
    this.#part.take(this.#node, message, this.#holdings.through, this.#settled);
    this.#hold(out);
  }

  #deliver(out: Output): void {
    while (this.#delivered < this.#settled) {
      const value = this.#holdings.valueOf(this.#delivered + 1);
      if (value === undefined) break;
      this.#delivered += 1;
      // The state machine gets a null in place of a plain message.
      out.deliver.push({ kind: "chosen", slot: this.#delivered, value: isPlain(value) ? noOp : value });
    }
    for (const { client, sequence } of this.#sender.takeHeld()) {
      out.send.push({ to: client, message: { kind: "Published", sequence } });
    }
    this.#followers.tell(this.#holdings, this.#delivered, out);
    if (this.#holdings.sizeBytes < this.#dueBytes) return;
    // The host counts only what its state machine applied, which may be a small part of the stored values.
    this.#dueBytes = 2 * this.#holdings.sizeBytes;
    out.deliver.push({ kind: "snapshot" });
  }

  #refuse({ client, sequence }: Origin, out: Output): void {
    const { view, attendance } = this.#part;
    const reachable = attendance.present.length;
    const needed = majorityOf(view);
    out.send.push({ to: client, message: { kind: "NoQuorum", sequence, reachable, needed } });
  }

  /** Asks for another snapshot if the last one ends before the first stored value, perhaps for lack of room. */
  #keepState(out: Output): void {
    if (this.#held < this.#holdings.trimmedThrough) out.deliver.push({ kind: "snapshot" });
  }

  #hearsJoin(from: Address, message: Join, out: Output): void {
    const isKeptOut = this.#stays.isKeptOut(nodeOf(from), this.#ticks);
    const lacks = isKeptOut ? Infinity : this.#holdings.lackedBy(message.held, this.#delivered);
    this.#part.hearsJoin(from, message, lacks, out);
  }

  /** Another member sends values that it has delivered. */
  #chosen(from: Address, message: Chosen, out: Output): void {
    const { through } = this.#holdings;
    const { isMember, view } = this.#part;
    const known = through + 1 - message.from;
    const most = isMember ? Math.max(0, view.after - through) : message.values.length;
    const values = known < 0 ? [] : message.values.slice(known, known + most);
    this.#append(through + 1, values, out);
    if (values.length > 0) this.#settled = Math.max(this.#settled, this.#holdings.through);
    this.#catchingUp.answered(from, message, this.#holdings.through, values.length > 0, out);
    this.#hold(out);
  }

  /** A member that has just joined lacks only values before its view. Later snapshots are of views without it. */
  #snapshotPart(from: Address, part: SnapshotPart, out: Output): void {
    if (this.#part.isMember && part.slot > this.#part.view.after) return;
    this.#catchingUp.part(from, part, this.#holdings.through, out);
  }
}
