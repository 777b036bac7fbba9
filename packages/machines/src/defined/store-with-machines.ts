/**
 * The state machine of a cluster: the store, and the defined machines beside it. The log says from which slot on which
 * version of a machine runs, so a command never runs with another version than the one for which it was chosen.
 *
 * Until the first machine begins, a snapshot is that of the store. From then on:
 *
 *     0xfffffffd u32 | 1 u32 | time integer | seed 2 u32 | count u32 | (name text | pieces) for each machine | the store
 */
import { isExhaustion, MachineError, messageOf, PartsReader, partsOf, RefusalError } from "@synod/replica/internal";
import { utf8Text, type DueCommand, type DueHost, type NodeFacts, type Recent } from "@synod/replica/internal";
import { restoreSteps, restoreStepsOf, runSteps, type Steps } from "@synod/replica/internal";
import { unnamedWrites, type StateMachine, type Touch } from "@synod/replica/internal";
import { storeFormat, storeMachine, type KeyValueMachine } from "@synod/store/internal";
import { ByteWriter, crc32c, type ByteReader } from "@synod/wire";
import { markAfterMs, revisionTimes, type TimeMark } from "../revision-times.ts";
import { maxRevokedKeys, revokedKeys, type RevokedKey } from "../revoked-keys.ts";
import { keyOfQuery } from "./answer-checksums.ts";
import { callKind, encodeActivate, encodeMachineCommand, type RunningVersion } from "./calls.ts";
import type { MachineDefinition } from "./definition.ts";
import { LogTime, writeTime, type TimeSource } from "./log-time.ts";
import { firstState, MachineState, RunningMachine, type TimerHost } from "./running-machine.ts";
import { readValue, writeValue } from "./value-bytes.ts";
import { TriedChange } from "./change.ts";
import { factOf, fingerprintOf, has, hasFailed, Versions } from "./versions.ts";

/** No snapshot of the store begins like this. */
const mark = 0xfffffffd;
const formatVersion = 1;
const keysPerCommand = 500;
/** If the time in the log is further ahead of the clock, it goes on in steps. */
const [maxAheadMs, stepMs] = [60_000, 1000];

const earlierStore =
  "the store is still that of an earlier release; when all nodes run this release and answer, call again with a client that may write";

/** The name of a machine as a part of the state. No key has this name, because keys consist of bytes. */
const partOf = (machine: string): string => `\u0102${machine}`;

export interface MachinesHost extends TimeSource, TimerHost {
  /** Gets warnings about the clocks of the nodes, which otherwise go to `failed`. */
  readonly clocksDiffer?: (message: string) => void;
}

/** For programs that only read or convert a snapshot. */
const noHost: MachinesHost = { wallClock: () => 0, random: () => 0, failed: () => undefined };

export class StoreWithMachines implements StateMachine {
  readonly name = storeMachine;
  readonly store: KeyValueMachine;
  readonly #versions: Versions;
  readonly #host: MachinesHost;
  #states = new Map<string, MachineState>();
  #time = new LogTime();
  /** The machines whose timers have run in a slot. */
  #timed = { slot: 0, machines: new Set<string>() };
  #members: DueHost["members"] = [];
  /** Whether the time in the log was far ahead of this node's clock at the last look. */
  #isAhead = false;
  /** For each version that this node has tried to begin after the running one, why that failed. */
  readonly #trials = new Map<MachineDefinition, string | undefined>();
  migrations = 0;
  /** The revoked keys that the node knows and the state lacks. They are not part of the state, and only decide what is proposed. */
  unrecordedKeys: readonly RevokedKey[] = [];

  constructor(store: KeyValueMachine, definitions: readonly MachineDefinition[] = [], host = noHost) {
    this.store = store;
    this.#versions = new Versions(definitions);
    this.#host = host;
  }

  get format(): string | undefined {
    return this.store.format;
  }

  /** Whether a release without defined machines would apply the log in another way. */
  get hasMachines(): boolean {
    return this.#states.size > 0;
  }

  /** The time in the log, and the state of each machine. */
  get contents(): { readonly now: number; readonly states: ReadonlyMap<string, MachineState> } {
    return { now: this.#time.now, states: this.#states };
  }

  /** The times of the store's revisions; undefined until all members run a release that has them. */
  get marks(): readonly TimeMark[] | undefined {
    const state = this.#states.get(revisionTimes.name)?.state as ReturnType<typeof revisionTimes.initial> | undefined;
    return state?.marks;
  }

  /** Undefined until all members run a release that has them. */
  get revoked(): ReadonlyMap<string, RevokedKey> | undefined {
    return (this.#states.get(revokedKeys.name)?.state as ReturnType<typeof revokedKeys.initial> | undefined)?.byKey;
  }

  get fingerprint(): number {
    const running = Array.from(this.#states, ([name, { version }]) => this.#versions.find(name, version));
    return fingerprintOf(
      running.flatMap((each) => [each?.initial, each?.migrate, ...Object.values(each?.commands ?? {})]),
    );
  }

  get failure(): MachineError | undefined {
    const lacking = [...this.#states].find(([name, { version }]) => !this.#versions.find(name, version));
    return lacking && lacksCode(lacking[0], lacking[1].version);
  }

  /** Tells other nodes of the versions whose `initial` or `migrate` has failed on this one. */
  get facts(): NodeFacts {
    const failed = [...this.#trials].filter(([, why]) => why !== undefined);
    return failed.length === 0 ? {} : { failed: failed.map(([{ name, version }]) => factOf(name, version)) };
  }

  /** Whether a node with these facts runs a release that lacks a machine that has begun. */
  needsLaterRelease(facts: NodeFacts): boolean {
    if (this.revoked !== undefined && !has(facts, revokedKeys.name, 1)) return true;
    if (this.marks !== undefined) return !has(facts, revisionTimes.name, 1);
    return this.hasMachines && facts["machines"] === undefined;
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    switch (command.source[command.offset]) {
      case callKind.command: {
        const [machine, name] = readAddress(command);
        return void this.#running(machine).command(name, inputOf(command), reply);
      }
      case callKind.time:
        return this.#passTime(command, slot ?? 0);
      case callKind.activate:
        return this.#activate(command);
      default:
        return this.store.apply(command, reply, slot);
    }
  }

  query(query: ByteReader, reply: ByteWriter, recent?: Recent): void {
    const kind = query.source[query.offset];
    if (kind === callKind.query) this.#query(query, reply, recent);
    else if (kind === callKind.version) this.#version(query, reply, recent);
    else this.store.query(query, reply, recent);
  }

  readonly touches = (command: ByteReader, touch: Touch): void => {
    const kind = command.source[command.offset];
    if (kind === callKind.time) return this.#timed.machines.forEach((name) => touch(partOf(name), true));
    if (kind !== callKind.command && kind !== callKind.activate) return this.store.touches(command, touch);
    command.u8("kind");
    touch(partOf(command.text("machine")), true);
  };

  mayHaveWritten(part: string, slot: number): boolean {
    return this.store.mayHaveWritten(part, slot);
  }

  [unnamedWrites](slot: number): Iterable<string> | undefined {
    return this.store[unnamedWrites](slot);
  }

  readonly due = (host?: DueHost): Iterable<DueCommand> => this.#due(host);

  snapshot(mayOverwrite = false): IterableIterator<Uint8Array> {
    const store = this.store.snapshot(mayOverwrite);
    if (!this.hasMachines) return store;
    const start = new ByteWriter();
    start.u32(mark);
    start.u32(formatVersion);
    this.#time.write(start);
    start.u32(this.#states.size);
    const machines = Array.from(this.#states, ([name, state]) => ({ name, pieces: state.snapshot() }));
    function* parts(): Generator<Uint8Array, undefined> {
      for (const { name, pieces } of machines) {
        start.text(name);
        yield start.take();
        yield* pieces;
      }
      yield* store;
      return undefined;
    }
    return partsOf(parts(), () => [store, ...machines.map(({ pieces }) => pieces)].forEach((each) => each.return?.()));
  }

  restore(parts: Iterable<Uint8Array>): void {
    runSteps(this[restoreSteps](parts));
  }

  *[restoreSteps](parts: Iterable<Uint8Array>): Steps {
    const { time, states, store } = splitSnapshot(parts);
    yield* restoreStepsOf(this.store, store);
    this.#time = time;
    this.#states = states;
    this.#trials.clear();
  }

  *#due(host: DueHost | undefined): Generator<DueCommand, undefined> {
    yield* this.store.due(host);
    this.#members = host?.members ?? [];
    if (this.store.format !== storeFormat) return undefined;
    for (const name of this.#versions.names) {
      const running = this.#states.get(name)?.version ?? 0;
      const next = this.#versions.next(name, running, this.#members);
      if (next === undefined || this.#whyFails(next) !== undefined) continue;
      // This node may have the corrected code before the others, whose replicas would then differ from its own.
      if (this.#members.some((facts) => hasFailed(facts, name, next.version))) continue;
      const write = (command: ByteWriter): void => encodeActivate(command, name, running, next.version);
      yield { name: `version ${next.version} of ${name}`, afterMs: 0, write };
    }
    const now = Math.max(this.#time.now, this.#host.wallClock());
    for (const [name, { timers }] of this.#states) {
      const timer = timers.earliest;
      if (timer === undefined || timer.at > now) continue;
      yield { name: `timer ${timer.id} of ${name}`, afterMs: 0, write: (command) => writeTime(command, this.#host) };
    }
    yield* this.#dueStep();
    yield* this.#dueKeys();
    return yield* this.#dueMark();
  }

  /**
   * After a leader's clock was far ahead, timers would stand still until the true time has caught up. So the time goes on
   * in steps. These are slower than a clock, so that the two meet again.
   */
  *#dueStep(): Generator<DueCommand, undefined> {
    const { now } = this.#time;
    const aheadMs = now - this.#host.wallClock();
    const wasAhead = this.#isAhead;
    this.#isAhead = aheadMs > (wasAhead ? stepMs : maxAheadMs);
    if (!this.#isAhead) return undefined;
    if (!wasAhead) {
      const { failed, clocksDiffer = failed } = this.#host;
      clocksDiffer(
        `the time of the machines is ${Math.round(aheadMs / 1000)} seconds ahead of this node's clock, so timers may be slow: check the clocks of all nodes`,
      );
    }
    if (![...this.#states.values()].some(({ timers }) => timers.size > 0)) return undefined;
    const step = { wallClock: () => now + stepMs, random: this.#host.random };
    yield { name: `step after ${now}`, afterMs: stepMs, write: (command) => writeTime(command, step) };
    return undefined;
  }

  *#dueKeys(): Generator<DueCommand, undefined> {
    const { revoked } = this;
    if (revoked === undefined || revoked.size >= maxRevokedKeys) return undefined;
    const input = this.unrecordedKeys.filter(({ key }) => !revoked.has(key)).slice(0, keysPerCommand);
    const write = (command: ByteWriter): void =>
      encodeMachineCommand(command, { machine: revokedKeys.name, name: "add", input });
    if (input.length > 0) yield { name: `revoked keys after ${revoked.size}`, afterMs: 0, write };
    return undefined;
  }

  /** The clock is read after the revision, so all writes up to this revision were made before that time. */
  *#dueMark(): Generator<DueCommand, undefined> {
    const { marks } = this;
    const { revisions } = this.store;
    const marked = marks?.at(-1)?.revision ?? 0;
    if (marks === undefined || revisions === undefined || revisions.current <= marked) return undefined;
    const write = (command: ByteWriter): void => {
      const { current: revision, compacted } = revisions;
      const input = { revision, compacted, atMs: Math.floor(this.#host.wallClock()) + 1 };
      encodeMachineCommand(command, { machine: revisionTimes.name, name: "mark", input });
    };
    yield { name: `mark after revision ${marked}`, afterMs: marked === 0 ? 0 : markAfterMs, write };
    return undefined;
  }

  /**
   * Tries `initial` or `migrate` once without any effect. If it failed in the log, the corrected code would succeed in
   * the same slot after a restart, and the later commands would run with another version than before.
   */
  #whyFails(next: MachineDefinition): string | undefined {
    if (this.#trials.has(next)) return this.#trials.get(next);
    try {
      firstState(next, this.#states.get(next.name), new TriedChange())[1].prepare();
      this.#trials.set(next, undefined);
    } catch (failure) {
      this.#failedToBegin(next, failure);
    }
    return this.#trials.get(next);
  }

  #failedToBegin(next: MachineDefinition, failure: unknown): void {
    const step = this.#states.has(next.name) ? "migrate" : "initial";
    const reason = `${step} failed: ${messageOf(failure)}; correct it, and start the nodes again`;
    this.#trials.set(next, reason);
    this.#host.failed(`version ${next.version} of the machine ${next.name} cannot begin: ${reason}`);
  }

  #activate(command: ByteReader): void {
    command.u8("kind");
    const [name, running, version] = [command.text("machine"), command.u32("running"), command.u32("version")];
    const old = this.#states.get(name);
    // The command may have been proposed twice, or by a replica that was behind.
    if (this.store.format !== storeFormat || running !== (old?.version ?? 0)) throw new RefusalError("it is not due");
    const code = this.#versions.find(name, version);
    if (code === undefined) throw lacksCode(name, version);
    this.#trials.clear();
    if (old !== undefined) this.migrations += 1;
    try {
      const [state, change] = firstState(code, old);
      const kept = old ?? new MachineState(version, state);
      kept.commit(change);
      this.#states.set(name, Object.assign(kept, { version, state }));
    } catch (failure) {
      if (isExhaustion(failure)) throw new MachineError(name, "apply", failure, old ? "migrate" : "initial");
      this.#failedToBegin(code, failure);
    }
  }

  #passTime(command: ByteReader, slot: number): void {
    command.u8("kind");
    if (!this.hasMachines) throw new RefusalError("no machine needs the time");
    this.#time.advance(command.integer("time"), command.integer("seed"));
    if (this.#timed.slot !== slot) this.#timed = { slot, machines: new Set() };
    for (const [name, { timers }] of this.#states) {
      if (timers.size > 0 && this.#running(name).runTimers(this.#host)) this.#timed.machines.add(name);
    }
  }

  #query(query: ByteReader, reply: ByteWriter, recent: Recent | undefined): void {
    const [machineName, name] = readAddress(query);
    const [minSlot, mayWait, known] = [query.integer("slot"), query.flag("may wait"), query.u32("checksum")];
    const slot = recent?.slot ?? 0;
    reply.integer(Math.max(slot, minSlot));
    const at = reply.reserve(4) + 4;
    const key = mayWait ? keyOfQuery(name, query) : undefined;
    let checksum = known;
    // A replica that is behind the subscriber must not answer with an older state. It may not even run the machine yet.
    const machine = slot >= minSlot ? this.#running(machineName) : undefined;
    if (machine !== undefined && (key === undefined || machine.checksums.get(key) !== known)) {
      // One write may wake thousands of subscribers. The later ones get their known answer at once, and ask again.
      if (mayWait && recent?.isLate?.() === true) return reply.setU32(at - 4, known);
      machine.query(name, inputOf(query), reply);
      // The user's code may be slow, so the replica should check its time.
      recent?.spend?.(1);
      checksum = crc32c(reply.memory, at, reply.length);
      if (key !== undefined) machine.checksums.set(key, checksum);
    }
    reply.setU32(at - 4, checksum);
    if (!mayWait || checksum !== known) return;
    reply.truncate(at);
    recent?.wait(partOf(machineName), true);
  }

  #version(query: ByteReader, reply: ByteWriter, recent: Recent | undefined): void {
    query.u8("kind");
    const [name, wanted, mayWait] = [query.text("machine"), query.u32("lowest version"), query.flag("may wait")];
    const version = this.#states.get(name)?.version ?? 0;
    const failure = [...this.#trials].find(([code, why]) => code.name === name && why !== undefined)?.[1];
    const isEarlier = this.store.format !== storeFormat;
    const reason = failure ?? (isEarlier ? earlierStore : this.#versions.whyNot(name, wanted, this.#members));
    const obstacle: RunningVersion["obstacle"] = version < wanted ? { reason, isFinal: !!failure } : undefined;
    reply.u32(version);
    writeValue(reply, obstacle);
    if (mayWait && obstacle?.isFinal === false) recent?.wait(partOf(name), true);
  }

  #running(name: string): RunningMachine {
    const state = this.#states.get(name);
    if (state === undefined) throw new RefusalError(`the cluster does not run the machine ${name}`);
    const code = this.#versions.find(name, state.version);
    if (code === undefined) throw lacksCode(name, state.version);
    return new RunningMachine(code, state, this.#time);
  }
}

/** Reads the machines of a snapshot. `store` is the rest of it. @throws DecodeError */
export function splitSnapshot(parts: Iterable<Uint8Array>): {
  readonly time: LogTime;
  readonly states: Map<string, MachineState>;
  readonly store: Iterable<Uint8Array>;
} {
  const reader = new PartsReader(parts);
  const first = reader.raw(4, "snapshot start");
  const hasMachines = new PartsReader([first]).u32("mark") === mark;
  if (hasMachines && reader.u32("version") !== formatVersion) throw reader.error("version", `${formatVersion}`);
  const time = hasMachines ? LogTime.read(reader) : new LogTime();
  const states = new Map<string, MachineState>();
  for (let left = hasMachines ? reader.u32("count of machines") : 0; left > 0; left--) {
    states.set(reader.text("name of a machine"), MachineState.read(reader));
  }
  return { time, states, store: hasMachines ? reader.rest() : after(first, reader.rest()) };
}

/** Reads the beginning of a command or query. */
function readAddress(call: ByteReader): readonly [machine: string, name: string] {
  call.u8("kind");
  return [call.text("machine"), utf8Text(call.text("name"))];
}

function inputOf(call: ByteReader): unknown {
  const input = readValue(call);
  call.end("input");
  return input;
}

function lacksCode(name: string, version: number): MachineError {
  return new MachineError(name, "code", `the cluster runs version ${version}, and this node lacks its code`);
}

function* after(first: Uint8Array, rest: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  yield first;
  yield* rest;
  return undefined;
}
