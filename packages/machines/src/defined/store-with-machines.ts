/**
 * The state machine of a cluster: the store, and the defined machines beside it. The log says from which slot on which
 * version of a machine runs, so a command never runs with another version than the one for which it was chosen.
 *
 * Until the log has a machine or a time, a snapshot is that of the store. From then on:
 *
 *     0xfffffffd u32 | 1 u32 | time integer | seed 2 u32 | count u32 | (name text | pieces) for each machine | the store
 */
import { isExhaustion, MachineError, PartsReader, partsOf, RefusalError } from "@synod/replica/internal";
import { utf8Text, type DueCommand, type DueHost, type NodeFacts, type Recent } from "@synod/replica/internal";
import { failedMigrationSlot, unnamedWrites, type StateMachine, type Touch } from "@synod/replica/internal";
import { queryKind, storeMachine, type KeyValueMachine } from "@synod/store/internal";
import { ByteWriter, crc32c, type ByteReader } from "@synod/wire";
import { backupRecord, dueBackupReport, type BackupRecord, type BackupReport } from "../backup-record.ts";
import { dueMark, revisionTimes, type TimeMark } from "../revision-times.ts";
import { dueKeys, revokedKeys, type RevokedKey } from "../revoked-keys.ts";
import { keyOfQuery } from "./answer-checksums.ts";
import { callKind, type RunningVersion } from "./calls.ts";
import type { MachineDefinition } from "./definition.ts";
import { DueTimes } from "./due-times.ts";
import { LogTime, type TimeSource } from "./log-time.ts";
import { NextVersions } from "./next-versions.ts";
import { firstState, MachineState, RunningMachine, type TimerHost } from "./running-machine.ts";
import { readValue, writeValue } from "../data/value-bytes.ts";
import { fingerprintOf, Versions } from "./versions.ts";

/** No snapshot of the store begins like this. */
const mark = 0xfffffffd;
const formatVersion = 1;

const earlierStore: RunningVersion["obstacle"] = {
  reason: "the store of an earlier release is still being converted",
  isFinal: false,
};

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
  readonly #nextVersions: NextVersions;
  readonly #times: DueTimes;
  #states = new Map<string, MachineState>();
  #time = new LogTime();
  /** The machines whose timers have run in a slot. */
  #timed = { slot: 0, machines: new Set<string>() };
  migrations = 0;
  [failedMigrationSlot] = 0;
  /** The revoked keys that the node knows and the state lacks. They are not part of the state, and only decide what is proposed. */
  unrecordedKeys: readonly RevokedKey[] = [];
  /** From the node's writer of the backup. Like those keys, it only decides what is proposed. */
  backupReport: BackupReport | undefined;
  /** The last time of a leader's clock in the log, and its slot. It dates the slots before, up to its revision. Not part of the state. */
  lastDate: TimeMark & { readonly slot: number } = { slot: 0, revision: 0, atMs: 0 };

  constructor(store: KeyValueMachine, definitions: readonly MachineDefinition[] = [], host = noHost) {
    this.store = store;
    this.#versions = new Versions(definitions);
    this.#host = host;
    this.#nextVersions = new NextVersions(this.#versions, host);
    this.#times = new DueTimes(host, host.clocksDiffer ?? host.failed);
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

  /** The times of the store's revisions; undefined until all members have been connected. */
  get marks(): readonly TimeMark[] | undefined {
    const state = this.#states.get(revisionTimes.name)?.state as ReturnType<typeof revisionTimes.initial> | undefined;
    return state?.marks;
  }

  /** Undefined until all members have been connected. */
  get revoked(): ReadonlyMap<string, RevokedKey> | undefined {
    return (this.#states.get(revokedKeys.name)?.state as ReturnType<typeof revokedKeys.initial> | undefined)?.byKey;
  }

  /** Undefined until all members have been connected. */
  get backup(): BackupRecord | undefined {
    return this.#states.get(backupRecord.name)?.state as BackupRecord | undefined;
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

  get facts(): NodeFacts {
    return this.#nextVersions.facts;
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    switch (command.source[command.offset]) {
      case callKind.command:
        return this.#command(command, reply, slot ?? 0);
      case callKind.time:
      case callKind.timeIfDue:
        return this.#passTime(command, slot ?? 0);
      case callKind.activate:
        return this.#activate(command, slot ?? 0);
      default:
        return this.store.apply(command, reply, slot, this.#time.now);
    }
  }

  query(query: ByteReader, reply: ByteWriter, recent?: Recent): void {
    const kind = query.source[query.offset];
    if (kind === callKind.query) this.#query(query, reply, recent);
    else if (kind === callKind.version) this.#version(query, reply, recent);
    else if (kind !== queryKind.lease && kind !== queryKind.ifAccounts)
      this.store.query(query, reply, recent, this.#time.now);
    // The time in the log stands still while nothing needs it, so the clock tells better how long a key has left.
    else this.store.query(query, reply, recent, Math.max(this.#time.now, this.#host.wallClock()));
  }

  readonly touches = (command: ByteReader, touch: Touch): void => {
    const kind = command.source[command.offset];
    if (kind === callKind.time || kind === callKind.timeIfDue) {
      this.#timed.machines.forEach((name) => touch(partOf(name), true));
      // Keys may have expired.
      return this.store.storeVersion >= 3 ? touch(undefined, true) : undefined;
    }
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
    if (!this.hasMachines && this.#time.now === 0) return store;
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
    const { time, states, store } = splitSnapshot(parts);
    this.store.restore(store);
    this.#time = time;
    this.#states = states;
    this[failedMigrationSlot] = 0;
    this.#nextVersions.forgetTrials();
  }

  *#due(host: DueHost | undefined): Generator<DueCommand, undefined> {
    yield* this.store.due(host);
    if (this.store.storeVersion < 2) return undefined;
    yield* this.#nextVersions.due(this.#states, host ?? { nowMs: 0, members: [] });
    yield* this.#times.due(this.#states, this.store.deadlines, this.#time.now);
    yield* dueKeys(this.revoked, this.unrecordedKeys);
    yield* dueBackupReport(this.backup, this.backupReport, host?.members ?? []);
    return yield* dueMark(this.marks, this.store.revisions, this.#host);
  }

  #command(command: ByteReader, reply: ByteWriter, slot: number): void {
    const [machine, name] = readAddress(command);
    const running = this.#running(machine);
    const input = machine === backupRecord.name ? { ...Object(inputOf(command)), slot } : inputOf(command);
    const failure = running.command(name, input, reply);
    if (machine === revisionTimes.name && failure === undefined) this.lastDate = { ...(input as TimeMark), slot };
  }

  #activate(command: ByteReader, slot: number): void {
    command.u8("kind");
    const [name, running, version] = [command.text("machine"), command.u32("running"), command.u32("version")];
    const old = this.#states.get(name);
    // The command may have been proposed twice, or by a replica that was behind.
    if (this.store.storeVersion < 2 || running !== (old?.version ?? 0)) throw new RefusalError("it is not due");
    const code = this.#versions.find(name, version);
    if (code === undefined) throw lacksCode(name, version);
    this.#nextVersions.forgetTrials();
    if (old !== undefined) this.migrations += 1;
    try {
      const [state, change] = firstState(code, old);
      const kept = old ?? new MachineState(version, state);
      kept.commit(change);
      this.#states.set(name, Object.assign(kept, { version, state }));
    } catch (failure) {
      if (isExhaustion(failure)) throw new MachineError(name, "apply", failure, old ? "migrate" : "initial");
      if (old !== undefined) this[failedMigrationSlot] = slot;
      this.#nextVersions.failedToBegin(code, old, failure);
    }
  }

  #passTime(command: ByteReader, slot: number): void {
    const [kind, atMs] = [command.u8("kind"), command.integer("time")];
    // The time never goes back, so a leader whose clock is wrong should not set it without need.
    if (kind === callKind.timeIfDue && (this.store.deadlines?.firstMs ?? Infinity) > atMs) return;
    if (!this.hasMachines && this.store.storeVersion < 3) throw new RefusalError("no machine needs the time");
    this.#time.advance(atMs, command.integer("seed"));
    this.store.passTime(this.#time.now, slot);
    this.lastDate = { slot, revision: Infinity, atMs };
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
    const obstacle = version < wanted ? this.#obstacleTo(name, wanted) : undefined;
    reply.u32(version);
    writeValue(reply, obstacle);
    if (mayWait && obstacle?.isFinal === false) recent?.wait(partOf(name), true);
  }

  #obstacleTo(name: string, version: number): RunningVersion["obstacle"] {
    return this.store.storeVersion >= 2 ? this.#nextVersions.obstacleTo(name, version) : earlierStore;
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
