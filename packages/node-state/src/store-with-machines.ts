/**
 * The state machine of a cluster: the store, the time in the log, the sections, and the data of the defined machines.
 *
 * Every state begins in the form of earlier releases, because their logs begin with the same empty state. The first command that those
 * releases do not know converts it. In a new cluster, that is the first command of all.
 */
import { batchKind, MachineData } from "@synod/executor/internal";
import { RefusalError, unnamedWrites } from "@synod/replica/internal";
import type { DueCommand, DueHost, Recent, StateMachine, Touch } from "@synod/replica/internal";
import { ReplicaRows } from "@synod/rows/internal";
import { queryKind, storeMachine, type KeyValueMachine } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { dueMark } from "./due-mark.ts";
import { DueTimes } from "./due-times.ts";
import { timeKind, type TimeSource } from "./log-time.ts";
import type { EarlierCodeOf } from "./migrations/earlier-code.ts";
import { EarlierMachines } from "./migrations/earlier-machines.ts";
import { Journals } from "./migrations/journals/journals.ts";
import { toRows } from "./migrations/journals/to-rows.ts";
import { convertKind, earlierKind } from "./migrations/kinds.ts";
import { backupSection, type BackupState } from "./sections/backup-state.ts";
import { sectionKind } from "./sections/calls.ts";
import { revisionTimes, type TimeMark } from "./sections/revision-times.ts";
import { revokedKeys, type RevokedKey } from "./sections/revoked-keys.ts";
import { readState, writeState, type CurrentState, type State } from "./state-snapshot.ts";

export interface MachinesHost extends TimeSource {
  /** Gets warnings about the clocks of the nodes. */
  readonly clocksDiffer?: (message: string) => void;
  /** The user's machines. Only the replay of their commands in the log of an earlier release needs them. */
  readonly earlierCode?: EarlierCodeOf;
}

/** For programs that only read or convert a snapshot. */
const noHost: MachinesHost = { wallClock: () => 0 };

const earlierClient = "this program has the client of an earlier release; upgrade it to call machines and queues";

/** The commands that do not change the store. */
const otherKinds: ReadonlySet<number> = new Set([
  earlierKind.command,
  earlierKind.activate,
  convertKind,
  sectionKind.command,
]);

export class StoreWithMachines implements StateMachine {
  readonly name = storeMachine;
  readonly store: KeyValueMachine;
  /** Replace it before the first command, to keep the rows elsewhere than in memory. */
  rows = new ReplicaRows();
  readonly #host: MachinesHost;
  readonly #times: DueTimes;
  #state: State = new EarlierMachines();
  migrations = 0;
  /** What the node wants to propose, such as revoked keys that the state lacks. Not part of the state. */
  dueOfNode: ((host?: DueHost) => Iterable<DueCommand>) | undefined;
  /** The last time of a leader's clock in the log, and its slot. It dates the slots before, up to its revision. Not part of the state. */
  lastDate: TimeMark & { readonly slot: number } = { slot: 0, revision: 0, atMs: 0 };

  constructor(store: KeyValueMachine, host = noHost) {
    this.store = store;
    this.#host = host;
    this.#times = new DueTimes(host, (message) => host.clocksDiffer?.(message));
  }

  get format(): string | undefined {
    return this.store.format;
  }

  /** The time in the log, in milliseconds since 1970. */
  get nowMs(): number {
    return this.#state.nowMs;
  }

  /** Undefined before the first claim of an executor, and another object after `restore`. */
  get data(): MachineData | undefined {
    const { machines } = this;
    return machines instanceof MachineData ? machines : undefined;
  }

  /** Undefined before the conversion. */
  get machines(): MachineData | Journals | undefined {
    return this.#state instanceof EarlierMachines ? undefined : this.#state.machines;
  }

  get hasMachines(): boolean {
    return this.machines?.isEmpty === false;
  }

  /** What the store leaves of the quota for all machines together. */
  get machineQuotaBytes(): number {
    const { quota, sizeBytes = 0 } = this.store.revisions ?? {};
    return Math.max(0, (quota?.sizeBytes ?? Infinity) - sizeBytes);
  }

  /** The times of the store's revisions. */
  get marks(): readonly TimeMark[] {
    return this.#state.sections.of(revisionTimes).marks;
  }

  get revoked(): ReadonlyMap<string, RevokedKey> {
    return this.#state.sections.of(revokedKeys).byKey;
  }

  get backup(): BackupState {
    return this.#state.sections.of(backupSection);
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const kind = command.source[command.offset] ?? 0;
    switch (kind) {
      case timeKind.time:
      case timeKind.timeIfDue:
        return this.#passTime(command, slot ?? 0);
      case sectionKind.command: {
        const { section, input } = this.#converted().sections.apply(command, reply, slot ?? 0);
        return this.#date(section === revisionTimes.name ? (input as TimeMark) : undefined, slot);
      }
      case convertKind:
        return void this.#converted();
      case earlierKind.command:
        return this.#date(this.#earlier().command(command, reply, slot ?? 0), slot);
      case earlierKind.activate:
        return this.#earlier().activate(command, this.store.storeVersion);
      default:
        if (isOfExecutor(kind)) return this.#applyOfExecutor(kind, command);
        return this.store.apply(command, reply, slot, this.#state.nowMs);
    }
  }

  takeReplies(): ReturnType<MachineData["takeReplies"]> {
    return this.machines?.takeReplies() ?? noReplies;
  }

  query(query: ByteReader, reply: ByteWriter, recent?: Recent): void {
    switch (query.source[query.offset]) {
      case sectionKind.query:
        return this.#state.sections.query(query, reply);
      case earlierKind.query:
      case earlierKind.version:
        throw new RefusalError(earlierClient);
      case queryKind.lease:
      case queryKind.ifAccounts:
        // The time in the log stands still while nothing needs it, so the clock tells better how long a key has left.
        return this.store.query(query, reply, recent, Math.max(this.nowMs, this.#host.wallClock()));
      default:
        return this.store.query(query, reply, recent, this.nowMs);
    }
  }

  /** Whether a query would now see a key whose deadline has come. */
  seesOverdue(query: Uint8Array): boolean {
    return this.store.deadlines !== undefined && this.store.seesOverdue(query, this.#host.wallClock());
  }

  readonly touches = (command: ByteReader, touch: Touch): void => {
    const kind = command.source[command.offset] ?? 0;
    if (kind === timeKind.time || kind === timeKind.timeIfDue) {
      // Keys may have expired.
      if (this.store.storeVersion >= 3) touch(undefined, true);
    } else if (!otherKinds.has(kind) && !isOfExecutor(kind)) this.store.touches(command, touch);
  };

  mayHaveWritten(part: string, slot: number): boolean {
    return this.store.mayHaveWritten(part, slot);
  }

  [unnamedWrites](slot: number): Iterable<string> | undefined {
    return this.store[unnamedWrites](slot);
  }

  readonly due = (host?: DueHost): Iterable<DueCommand> => this.#due(host);

  snapshot(mayOverwrite = false): IterableIterator<Uint8Array> {
    return writeState(this.#state, this.store.snapshot(mayOverwrite));
  }

  restore(parts: Iterable<Uint8Array>): void {
    const { state, store } = readState(parts, this.rows);
    this.store.restore(store);
    this.#state = state;
    this.#countMachines();
  }

  *#due(host: DueHost | undefined): Generator<DueCommand, undefined> {
    yield* this.store.due(host);
    if (this.store.storeVersion < 2) return undefined;
    const hasTime = this.#host.lacksTime?.() !== true;
    if (hasTime) yield* this.#times.due(this.store.deadlines, this.nowMs);
    yield* this.dueOfNode?.(host) ?? [];
    if (hasTime) yield* dueMark(this.marks, this.store.revisions, this.#host);
    return undefined;
  }

  #applyOfExecutor(kind: number, command: ByteReader): void {
    const state = this.#converted();
    if (kind === batchKind.claim && state.machines instanceof Journals)
      state.machines = toRows(state.machines, this.rows);
    if (MachineData.takes(kind) !== state.machines instanceof MachineData) {
      throw new RefusalError("another executor has taken charge");
    }
    state.machines.apply(command);
    this.#countMachines();
  }

  #passTime(command: ByteReader, slot: number): void {
    const kind = command.u8("kind");
    const atMs = command.integer("time");
    // The time never goes back, so a leader whose clock is wrong should not set it without need.
    if (kind === timeKind.timeIfDue && (this.store.deadlines?.firstMs ?? Infinity) > atMs) return;
    const state = this.#state;
    if (state instanceof EarlierMachines) this.#earlier().passTime(atMs, command, this.store.storeVersion);
    else state.nowMs = Math.max(state.nowMs, atMs);
    this.store.passTime(state.nowMs, slot);
    this.#date({ revision: Infinity, atMs }, slot);
  }

  #date(mark: TimeMark | undefined, slot = 0): void {
    if (mark !== undefined) this.lastDate = { revision: mark.revision, atMs: mark.atMs, slot };
  }

  #converted(): CurrentState {
    if (!(this.#state instanceof EarlierMachines)) return this.#state;
    if (this.#state.hasMachines) this.migrations += 1;
    const state = (this.#state = this.#state.convert());
    this.#countMachines();
    this.store.revisions?.quota.inheritMachines(this.store.revisions.sizeBytes);
    return state;
  }

  #countMachines(): void {
    const { revisions } = this.store;
    if (revisions !== undefined) revisions.quota.machineBytes = Math.ceil(this.machines?.sizeBytes ?? 0);
  }

  #earlier(): EarlierMachines {
    if (!(this.#state instanceof EarlierMachines)) throw new RefusalError(earlierClient);
    this.#state.codeOf = this.#host.earlierCode;
    return this.#state;
  }
}

function isOfExecutor(kind: number): boolean {
  return MachineData.takes(kind) || Journals.takes(kind);
}

const noReplies: readonly never[] = [];
