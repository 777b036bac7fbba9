/**
 * A replica: the state machine together with the sessions of the clients. Replicas that have applied the same slots
 * have exactly the same state. They differ only in the requests that they answer.
 */
import { addressOf, everyReplica, limits, type Address, type Value } from "@synod/protocol/internal";
import { ByteReader, ByteWriter, crc32c, DecodeError } from "@synod/wire";
import type { DueHost } from "./due-commands.ts";
import { encodeDue, EntryHeader, entryEnd, queryStartBytes, type Check } from "./entries.ts";
import { isExhaustion, MachineError, ReplyError, type StateMachine } from "./machine.ts";
import { partsOf } from "./parts.ts";
import type { RanRequest } from "./ran-requests.ts";
import { ReadSlice } from "./read-slice.ts";
import { Reads, type Postpone, type Respond } from "./reads.ts";
import { RecentValues } from "./recent-values.ts";
import { maxSentBytes, Refusals, replyBytes } from "./refusals.ts";
import { ReplicaUnavailable } from "./replica-unavailable.ts";
import * as replies from "./replies.ts";
import { Sessions, type Session } from "./sessions.ts";
import { newCounters, type ReplicaCounters } from "./replica-counters.ts";
import { readSnapshotStart, replicaParts, restOf, SnapshotMismatch } from "./replica-snapshot.ts";
import { touchesOf } from "./touches.ts";

export interface ReplicaOptions {
  readonly machine: StateMachine;
  /** The node of this replica. An entry names the node that answers it. */
  readonly node: number;
  /** Whether replicas may apply values that do not interfere in different orders, up to the next no-op. */
  readonly unordered?: boolean;
  /** How many sessions the replica remembers. It must be the same for all replicas. The default is in `limits`. */
  readonly mostSessions?: number;
  /** A clock in milliseconds. With it, a slow read ends early, and its client asks again for the rest. */
  readonly nowMs?: () => number;
}

const nothing = new Uint8Array(0);
const noChecks: readonly Check[] = [];

export class Replica {
  readonly #machine: StateMachine;
  readonly #node: number;
  readonly #unordered: boolean;
  readonly #mostSessions: number;
  readonly #counters: ReplicaCounters = newCounters();
  #sessions = new Sessions();
  #appliedSlot = 0;
  readonly #entry = new ByteReader(nothing);
  readonly #command = new ByteReader(nothing);
  readonly #header = new EntryHeader();
  readonly #replies = new ByteWriter(4 * 1024);
  readonly #refusals = new Refusals(this.#replies, this.#counters);
  readonly #slice: ReadSlice;
  readonly #recent: RecentValues;
  readonly #reads: Reads;
  /** The number of commands in this slot before the present entry. */
  #commandsBefore = 0;
  /** The positions in this slot of commands that were not run. Watches must not report them as writes. */
  #notRun: number[] = [];
  #halted: MachineError | undefined;
  /** The steps of comparisons in the last slot, and the last slot in which commands have run. */
  checks: readonly Check[] = noChecks;
  commandSlot = 0;

  constructor({ machine, node, unordered = false, mostSessions = limits.sessions, nowMs }: ReplicaOptions) {
    this.#mostSessions = mostSessions;
    this.#machine = machine;
    this.#slice = new ReadSlice(nowMs);
    this.#recent = new RecentValues(touchesOf(machine), this.#slice);
    this.#reads = new Reads(machine, this.#recent, this.#slice, this.#counters);
    this.#node = node;
    this.#unordered = unordered;
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /** The last slot applied; 0 for none. */
  get appliedSlot(): number {
    return this.#appliedSlot;
  }

  get counters(): Readonly<ReplicaCounters> {
    return this.#counters;
  }

  /** The error after which this replica applies no more commands, until it receives a snapshot of another replica. */
  get halted(): MachineError | undefined {
    return this.#halted;
  }

  /** Open sessions, and the bytes of the replies that they remember. */
  get sessions(): { readonly size: number; readonly sizeBytes: number } {
    return this.#sessions;
  }

  /** @internal */
  findSession(id: number): Session | undefined {
    return this.#sessions.find(id);
  }

  /**
   * Applies the value of the next slot. Invalid bytes are counted and refused, and change nothing.
   *
   * @param postpone takes the waiting reads that are left after many bytes of answers, and must pass them to `query`
   * @throws RangeError for any other slot, because values are applied in slot order, each once
   */
  apply(slot: number, value: Value, respond: Respond, postpone?: Postpone): void {
    if (slot !== this.#appliedSlot + 1) throw new RangeError(`slot ${slot} after slot ${this.#appliedSlot}`);
    this.#appliedSlot = slot;
    this.#commandsBefore = 0;
    this.checks = noChecks;
    if (this.#notRun.length > 0) this.#notRun = [];
    if (value.length === 0) this.#settle();
    for (let at = 0; at < value.length;) {
      const end = entryEnd(this.#entry, value, at);
      if (end === undefined) {
        this.#counters.malformed += 1;
        break;
      }
      try {
        this.#applyEntry(value, respond);
      } catch (failure) {
        // If `respond` throws, the rest of the slot is not applied, so this replica differs from the others.
        this.#halted ??= new MachineError(this.#machine.name, "apply", failure);
        throw failure;
      }
      at = end;
    }
    this.#recent.reach(slot, this.#notRun);
    // A halted replica does not know the changes of commands that it has not run. Clients that repeat a read learn that
    // it has halted.
    if (this.#reads.waiting.size > 0 && this.#halted === undefined)
      this.#reads.answerWaiting(slot, value, respond, postpone);
  }

  /** Answers a read, which a `QueryWriter` has written, from the present state. */
  query(client: Address, query: Uint8Array, respond: Respond): void {
    if (this.#halted !== undefined) return respond(client, replies.encodeHalted(this.#halted.message));
    let reply: Uint8Array | undefined;
    this.#slice.begin();
    try {
      reply = this.#reads.answer(client, query, this.#appliedSlot);
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
      this.#counters.malformed += 1;
    }
    if (reply !== undefined && reply.length <= maxSentBytes) respond(client, reply);
  }

  /**
   * Answers one query at once, even if it asks to wait. The next call overwrites the answer.
   *
   * @throws ReplicaUnavailable, or the error with which the machine refuses the query
   */
  answerNow(query: Uint8Array): Uint8Array {
    if (this.#halted !== undefined) throw new ReplicaUnavailable(this.#halted.message);
    return this.#reads.answerNow(query);
  }

  /**
   * The commands that are due, as a log entry for the leader to propose; undefined if there are none.
   *
   * @param nowMs a clock in milliseconds that never goes back
   * @param members see `DueHost`, also for `clock`
   */
  due(nowMs: number, members: DueHost["members"] = [], clock?: DueHost["clock"]): Uint8Array | undefined {
    const machine = this.#machine;
    if (machine.due === undefined || this.#halted !== undefined) return undefined;
    const { due: seen } = this.#recent;
    try {
      const listed = machine.due({ nowMs, clock, members, elections: seen.elections });
      const writes = seen.take(listed, nowMs).map(({ write }) => write);
      return writes.length === 0 ? undefined : encodeDue(addressOf("learner", this.#node), writes);
    } catch (failure) {
      // If the replica continued, nothing would expire any more.
      this.#halted = new MachineError(machine.name, "due", failure);
      return undefined;
    }
  }

  /** A new leader was elected at this time of the clock of `due`. */
  elected(nowMs: number): void {
    this.#recent.due.extend(nowMs);
  }

  /**
   * The present state, in parts that can be read while later values are applied. It is the same on all replicas that
   * have applied the same slots.
   *
   * @param mayOverwrite the caller copies each part before it asks for the next one, which may use the same memory
   * @throws MachineError when the replica has halted, or the machine cannot save its state; also while the parts are read
   */
  snapshot(mayOverwrite = false): IterableIterator<Uint8Array> {
    if (this.#halted !== undefined) throw this.#halted;
    const sessions = this.#sessions.capture();
    const saved = this.#saving(() => this.#machine.snapshot(true)[Symbol.iterator]());
    const machine = { next: () => this.#saving(() => saved.next()) };
    const parts = replicaParts(this.#machine, this.#appliedSlot, sessions, machine, mayOverwrite);
    return partsOf(parts, () => saved.return?.());
  }

  /** Tests with the first part of a snapshot whether the machine can save its state. @throws MachineError */
  trySnapshot(): void {
    const parts = this.#saving(() => this.#machine.snapshot()[Symbol.iterator]());
    try {
      this.#saving(() => parts.next());
    } finally {
      this.#saving(() => parts.return?.());
    }
  }

  /**
   * Replaces the state by a snapshot. If this throws, nothing has changed.
   *
   * @param parts must not change until this returns, so they cannot share one buffer that is filled again
   * @param expectedSlot the slot that the snapshot must have; by default any slot
   * @throws SnapshotMismatch when it belongs to another machine, format or slot; DecodeError when its bytes are damaged
   */
  restore(parts: Iterable<Uint8Array>, expectedSlot?: number): void {
    const { slot, sessions, reader } = readSnapshotStart(parts, this.#machine.name);
    if (expectedSlot !== undefined && slot !== expectedSlot) {
      throw new SnapshotMismatch("slot", String(slot), String(expectedSlot));
    }
    this.#machine.restore(restOf(reader));
    this.#sessions = sessions;
    this.#appliedSlot = slot;
    this.commandSlot = slot;
    this.#halted = undefined;
    this.#recent.reach(slot);
    this.#reads.restart();
  }

  /**
   * The checksum of a present snapshot, which is equal on all replicas that have applied the same slots. This reads the
   * whole state.
   */
  digest(): number {
    let checksum = 0;
    for (const part of this.snapshot(true)) checksum = crc32c(part, 0, part.length, checksum);
    return checksum;
  }

  /** Applies the entry at which the reader is. An invalid entry is counted and skipped. */
  #applyEntry(value: Value, respond: Respond): void {
    try {
      this.#header.read(this.#entry);
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
      this.#counters.malformed += 1;
      return;
    }
    const { kind, client, replyTo, count, check } = this.#header;
    if (kind === "check" && check !== undefined) return void (this.checks = [...this.checks, check]);
    const answers = replyTo === this.#node || replyTo === everyReplica;
    // A read changes nothing, so only the replica that answers runs it.
    if (kind === "read" && !answers) return;
    let reply: Uint8Array | undefined;
    try {
      if (this.#halted === undefined) reply = this.#outcome(value, respond);
    } catch (failure) {
      this.#refusals.reasons.discard();
      if (!halts(failure)) throw failure;
      this.#halted = failure instanceof MachineError ? failure : new MachineError(this.#machine.name, "apply", failure);
    }
    if (this.#halted !== undefined) reply = replies.encodeHalted(this.#halted.message);
    if (kind === "request" || kind === "due") {
      this.#commandsBefore += count;
      this.commandSlot = this.#appliedSlot;
    }
    if (reply !== undefined && answers && reply.length <= maxSentBytes) respond(client, reply);
  }

  #outcome(value: Value, respond: Respond): Uint8Array | undefined {
    const { kind, client, nonce, session, commandsStart, commandsEnd } = this.#header;
    switch (kind) {
      case "open": {
        const { id } = this.#sessions.open();
        if (!this.#unordered) this.#sessions.evict(this.#mostSessions);
        return replies.encodeOpened(nonce, id);
      }
      case "request":
        return this.#request();
      case "read":
        // Replicas may have to give equal answers.
        this.#slice.drop();
        return this.#reads.answer(
          client,
          value.subarray(commandsStart - queryStartBytes, commandsEnd),
          this.#appliedSlot - 1,
        );
      case "close":
        this.#sessions.close(session);
        return replies.encodeClosed(session);
      case "due":
        return this.#runDue(respond);
      case "check":
        return undefined;
    }
  }

  #saving<Result>(act: () => Result): Result {
    try {
      return act();
    } catch (failure) {
      throw new MachineError(this.#machine.name, "snapshot", failure);
    }
  }

  #settle(): void {
    if (!this.#unordered) return;
    this.#sessions.settle();
    this.#sessions.evict(this.#mostSessions);
  }

  /** Runs due commands, except while the machine has its original format: then some replicas may not know them. */
  #runDue(respond: Respond): undefined {
    const { count } = this.#header;
    if (this.#machine.format === undefined) return void this.#passOver(count);
    this.#replies.clear();
    this.#run();
    this.#refusals.reasons.tell(this.#replies.copy());
    for (const request of this.#machine.takeReplies?.() ?? []) this.#ran(request, respond);
  }

  /** The session may have ended while the request ran. */
  #ran({ client, replyTo, session: id, sequence, acknowledged, reply }: RanRequest, respond: Respond): void {
    const session = this.#sessions.use(id, acknowledged);
    if (session?.next === sequence) this.#sessions.remember(session, reply);
    this.#sessions.evict(this.#mostSessions);
    if (replyTo === this.#node) respond(client, reply);
  }

  /** Runs a request if it is the next one of its session. */
  #request(): Uint8Array | undefined {
    const { session: id, sequence, acknowledged, count } = this.#header;
    const session = this.#sessions.use(id, acknowledged);
    if (session?.next !== sequence) this.#passOver(count);
    if (session === undefined) {
      this.#counters.expired += 1;
      return replies.encodeExpired(id, sequence);
    }
    if (sequence < session.next) return this.#repeated(session, sequence);
    if (sequence > session.next) {
      this.#counters.outOfOrder += 1;
      return replies.encodeOutOfOrder(id, sequence, session.next);
    }
    const writer = this.#replies;
    replies.beginDone(writer, id, sequence, count);
    this.#run();
    const reply = writer.copy();
    this.#sessions.remember(session, reply);
    // Sessions are forgotten in the order of their use. Replicas that may differ in this order wait for a no-op.
    if (!this.#unordered) this.#sessions.evict(this.#mostSessions);
    const { reasons } = this.#refusals;
    return reasons.count === 0 ? reply : reasons.tell(reply);
  }

  /** Records that the commands of the present entry were not run. */
  #passOver(count: number): void {
    for (let place = 0; place < count; place++) this.#notRun.push(this.#commandsBefore + place);
  }

  #repeated(session: Session, sequence: number): Uint8Array | undefined {
    this.#counters.repeated += 1;
    if (sequence < session.acknowledged) return undefined;
    const reply = session.reply(sequence);
    if (reply !== undefined) return this.#refusals.reasons.tellAgain(reply);
    this.#counters.expired += 1;
    return replies.encodeExpired(session.id, sequence);
  }

  /** Runs the commands of the present entry. `skipAll` has checked that they are complete. All replicas refuse the same ones. */
  #run(): void {
    const { commandsStart, count } = this.#header;
    const machine = this.#machine;
    const command = this.#command;
    const writer = this.#replies;
    const entry = this.#entry;
    this.#counters.commands += count;
    for (let place = 0, end = commandsStart; place < count; place++) {
      const start = end + 4;
      end = start + entry.numbers.getUint32(end, true);
      const at = replies.beginReply(writer);
      if (at >= replyBytes) {
        this.#notRun.push(this.#commandsBefore + place);
        this.#refusals.notRun(at);
        continue;
      }
      command.resetWithin(entry, start, end);
      try {
        machine.apply(command, writer, this.#unordered ? undefined : this.#appliedSlot);
        replies.endReply(writer, at);
        if (writer.length - at > replyBytes) this.#refusals.tooLarge(at);
      } catch (failure) {
        if (!(failure instanceof ReplyError)) this.#notRun.push(this.#commandsBefore + place);
        if (halts(failure)) throw failure;
        this.#refusals.thrown(at, failure, start);
      }
    }
  }
}

/** Whether other replicas may run a command that has failed on this one. */
function halts(failure: unknown): boolean {
  return failure instanceof MachineError || isExhaustion(failure);
}
