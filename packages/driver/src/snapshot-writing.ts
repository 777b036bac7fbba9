/** Writes the snapshots of a replica when they are due, part by part, and copes with a full disk or a machine that fails. */
import { limits, type Output, type ReplicaDelivery, type ReplicatedLearner } from "@synod/protocol";
import { unchanged, type Memberships } from "@synod/protocol/internal";
import { MachineError, partsOf, type Replica } from "@synod/replica/internal";
import { rowParts, type ReplicaRows } from "@synod/rows/internal";
import type { SnapshotWriter, StorageError } from "@synod/storage";
import { withMemberships } from "./membership-snapshot.ts";
import { LogReserve, type Covered, type Mark } from "./log-reserve.ts";
import type { OwnSnapshots } from "./own-snapshots.ts";
import {
  catchUpBytes,
  minWorkMs,
  mostDeclined,
  neededLogBytes,
  rowsIntervalBytes,
  snapshotIntervalBytes,
  snapshotIntervalMs,
  snapshotIntervalSlots,
  snapshotIntervalValues,
} from "./snapshot-interval.ts";

export interface WritingOptions<Message, Entry> {
  readonly learner: ReplicatedLearner<Message, Entry, ReplicaDelivery>;
  readonly replica: Replica;
  /** Lets the learner produce output outside its turn: see `Driver.act`. */
  readonly act: (action: (out: Output<Message, Entry, ReplicaDelivery>) => void) => void;
  /** Continues a long task after other work. */
  readonly later: (job: () => void) => void;
  /** Called when storage failed. The learner must stop. */
  readonly failed: (failure: StorageError) => void;
  /** Called when a snapshot did not fit on the disk, and again only after one has fit. The learner continues. */
  readonly lacksRoom?: ((failure: StorageError) => void) | undefined;
  /** Called when `apply` or `snapshot` of the state machine failed. Without this function, the error is thrown. */
  readonly machineFailed?: (failure: MachineError) => void;
  /** A snapshot is due after values with this many bytes were applied, or later if it is large: see `snapshotIntervalBytes`. */
  readonly snapshotBytes: number;
  /**
   * Writes a snapshot at every slot that is a multiple of this number instead, or less often if it is large: see
   * `snapshotIntervalSlots`. For protocols in which a snapshot is trusted only if several nodes have the same one.
   */
  readonly snapshotSlots?: number;
  /** The size of the parts in which a snapshot is sent to another learner. The default is in `limits`. */
  readonly snapshotPartBytes?: number;
  /** Multiplies the interval of a large state; 1 by default. Nodes with different factors rarely write at the same time. */
  readonly intervalFactor?: number;
  /** Whether the log may grow further for a node that catches up. A log in memory must not. */
  readonly mayExtendLog?: boolean;
  /** A clock in milliseconds. With it, other work gets a turn between slow reads, and a turn may write several parts of a snapshot. */
  readonly nowMs?: () => number;
}

/** After this time, a turn begins no further part, because commands and heartbeats wait. */
const maxTurnMs = 10;

/** Snapshots have all rows for this long after another node or a backup has wanted one. */
const wantedMs = 60_000;
const sparingMs = 10_000;

interface ReplicaState {
  readonly rows: ReplicaRows | undefined;
  /** The memberships after all applied slots. */
  readonly memberships: () => Memberships | undefined;
  /** Whether the state may be wrong. */
  readonly isInDoubt: () => boolean;
}

/** A snapshot that is being written. */
interface Outgoing {
  readonly mark: Mark;
  readonly parts: Iterator<Uint8Array>;
  readonly writer: SnapshotWriter;
  readonly hasRows: boolean;
  /** The bytes written so far. */
  sizeBytes: number;
  /** The bytes of the values that were applied meanwhile. */
  appliedBytes: number;
  /** The time of its turns so far. */
  writeMs: number;
}

export class SnapshotWriting<Message, Entry> {
  readonly #options: WritingOptions<Message, Entry>;
  readonly #snapshots: OwnSnapshots;
  readonly #state: ReplicaState;
  /** No snapshot is due before values with this many bytes were applied, unless they were slow. */
  readonly #leastBytes: number;
  #bytesSince = 0;
  #valuesSince = 0;
  #workMsSince = 0;
  #lastWriteMs = 0;
  /** The next snapshot is due this much later: see `fetched`. */
  #extraBytes = 0;
  /** The number of applied values, and the number at which the next test of `snapshot` is due. */
  #applied = 0;
  #nextTrial = 1;
  /** Whether all replicas that have applied this many values are equal. If not, a snapshot must wait. */
  #settled = true;
  #writing: Outgoing | undefined;
  /** How many requests for a snapshot are declined after one did not fit on the disk. The number doubles each time. */
  #declined = 0;
  #nextDeclined = 1;
  /** The last failure of the machine that was reported. */
  #reportedFailure: string | undefined;
  /** Why the machine cannot save its state. */
  failure: MachineError | undefined;
  /** The numbers of snapshots that were written, and that did not fit on the disk. */
  taken = 0;
  withoutRoom = 0;
  /** Whether the last snapshot did not fit. */
  lacksRoom = false;
  /** Whether the newest snapshot relies on this node's store for its rows. */
  lacksRows = false;
  #wantsRowsUntilMs = -Infinity;
  /** After a snapshot did not fit, the next ones leave the rows out, so that they shorten the log. */
  #sparesRoomUntilMs = -Infinity;
  readonly #reserve = new LogReserve();
  /** Whether somebody waits until the log is dropped up to the next snapshot. */
  #isAwaited = false;

  constructor(options: WritingOptions<Message, Entry>, snapshots: OwnSnapshots, state: ReplicaState) {
    this.#options = options;
    this.#snapshots = snapshots;
    this.#state = state;
    this.#leastBytes = options.snapshotSlots === undefined ? options.snapshotBytes : 0;
  }

  /** The replica has applied a value, which took `workMs`. */
  applied(sizeBytes: number, workMs: number, isSettled: boolean): void {
    this.#applied += 1;
    if (this.#applied >= this.#nextTrial && this.#options.replica.halted === undefined) this.#trySnapshot();
    this.#bytesSince += sizeBytes;
    this.#valuesSince += 1;
    this.#reserve.applied(sizeBytes);
    this.#workMsSince += workMs;
    this.#settled = isSettled;
    if (this.#writing !== undefined) this.#writing.appliedBytes += sizeBytes;
  }

  /** The replica has restored a snapshot of its own, so its machine can write one. Returns what the log may drop. */
  restoredOwn(covered: Covered): Covered | undefined {
    this.#nextTrial = Infinity;
    return this.#reserve.add(this.#reserve.markOf(covered), this.lacksRows ? this.#reserveBytes : 0);
  }

  /** The replica has the snapshot of another node. It needs its own soon, because its log may lack earlier slots. */
  installed(): void {
    this.#settled = true;
    this.#isAwaited = true;
    this.#bytesSince = Infinity;
  }

  /**
   * Another node fetches the newest snapshot, and will then need the log after it. The next snapshot removes both, so it
   * is postponed once. Otherwise that node might have to begin again for as long as clients write at full speed.
   */
  fetched(sizeBytes: number): void {
    const { act, learner, mayExtendLog = false } = this.#options;
    if (!mayExtendLog || this.#writing !== undefined || this.lacksRoom) return;
    const extraBytes = catchUpBytes(sizeBytes);
    if (extraBytes === this.#extraBytes) return;
    this.#extraBytes = extraBytes;
    act((out) => learner.needsLog?.(Math.max(limits.logBytes, neededLogBytes(sizeBytes)) + extraBytes, out));
  }

  /** The next snapshots are to have all rows. */
  wantRows(): void {
    this.#wantsRowsUntilMs = (this.#options.nowMs?.() ?? 0) + wantedMs;
  }

  /** Another role asks for a snapshot. */
  requested(): void {
    if (this.#declined > 0) this.#declined -= 1;
    else this.now();
  }

  /** See `Consumer.snapshot`. */
  now(): boolean {
    this.#isAwaited = true;
    this.#report(this.#reserve.release());
    if (this.#settled) this.guard(() => this.#beginUnlessTaken(), this.#unwritten);
    else this.#bytesSince = Infinity;
    return this.#settled;
  }

  /** Begins a snapshot now, or after the one that is being written. */
  soon(): void {
    this.#bytesSince = Infinity;
    this.whenDue();
  }

  /** Reports a failure of the state machine once. */
  machineFailed(failure: MachineError): void {
    const known = this.#reportedFailure;
    // The other failures end by themselves, and the status asks for them.
    if (failure.method === "snapshot") this.failure = failure;
    this.#reportedFailure = failure.message;
    if (this.#options.machineFailed === undefined) throw failure;
    if (known !== failure.message) this.#options.machineFailed(failure);
  }

  whenDue(): void {
    if ((this.#bytesSince < this.#leastBytes && this.#workMsSince < minWorkMs) || !this.#settled) return;
    this.guard(() => {
      if (this.#bytesSince === Infinity || this.#isIntervalOver) this.#beginUnlessTaken();
    }, this.#unwritten);
  }

  get #needsRows(): boolean {
    const nowMs = this.#options.nowMs?.() ?? 0;
    return (
      this.#state.rows?.isInSnapshots !== false || (nowMs < this.#wantsRowsUntilMs && nowMs >= this.#sparesRoomUntilMs)
    );
  }

  get #isIntervalOver(): boolean {
    const { snapshotSlots, snapshotPartBytes = limits.snapshotPartBytes, replica, intervalFactor = 1 } = this.#options;
    const sizeBytes = this.#snapshots.latest()?.sizeBytes ?? 0;
    if (snapshotSlots !== undefined)
      return replica.appliedSlot % snapshotIntervalSlots(snapshotSlots, sizeBytes / snapshotPartBytes) === 0;
    // A copy of many rows takes much room, and would keep the log long.
    if (!this.lacksRows && sizeBytes > 0 && !this.#needsRows) return true;
    const intervalBytes = intervalFactor * snapshotIntervalBytes(sizeBytes) + this.#extraBytes;
    const ofRows = rowsIntervalBytes(this.#state.rows?.position.sizeBytes ?? 0, this.#leastBytes);
    return (
      this.#bytesSince >= Math.max(intervalBytes, ofRows, this.#leastBytes) ||
      this.#valuesSince >= intervalFactor * snapshotIntervalValues(sizeBytes + this.#extraBytes) ||
      this.#workMsSince >= intervalFactor * snapshotIntervalMs(sizeBytes + this.#extraBytes, this.#lastWriteMs)
    );
  }

  /** Begins a snapshot of the current state, unless this state already has one or a snapshot is being written. */
  #beginUnlessTaken(): void {
    const { replica } = this.#options;
    const slot = replica.appliedSlot;
    if (replica.halted !== undefined || this.#state.isInDoubt()) return;
    const { rows } = this.#state;
    const hasRows = this.#needsRows;
    const isTaken = slot === (this.#snapshots.latest()?.slot ?? 0) && !(hasRows && this.lacksRows);
    if (this.#writing !== undefined || isTaken || rows?.isAhead === true) return;
    this.#bytesSince = 0;
    this.#valuesSince = 0;
    this.#workMsSince = 0;
    this.#extraBytes = 0;
    const memberships = this.#state.memberships()?.bytes ?? unchanged;
    const writer = this.#snapshots.begin(slot);
    const own = this.#ownParts(writer);
    const rest = this.#state.memberships() === undefined ? own : withMemberships(memberships, own);
    const parts = rows === undefined || rows.position.number === 0 ? rest : withRows(rows, hasRows, rest, own);
    const mark = this.#reserve.markOf({ slot, memberships });
    const writing = { mark, parts, writer, hasRows, sizeBytes: 0, appliedBytes: 0, writeMs: 0 };
    this.#writing = writing;
    this.#writeNext(writing);
  }

  /** @throws MachineError; nothing is written then */
  #ownParts(writer: SnapshotWriter): IterableIterator<Uint8Array> {
    try {
      return this.#options.replica.snapshot(true);
    } catch (failure) {
      writer.abandon();
      throw failure;
    }
  }

  /**
   * Writes one part, so that commands can be applied in between. Under load it writes more, to be twice as fast as the log.
   * Otherwise the log would grow to many times the size of the state.
   */
  #writeNext(writing: Outgoing): void {
    if (this.#writing !== writing) return;
    this.guard(() => {
      const { writer } = writing;
      const { nowMs } = this.#options;
      const startMs = nowMs?.() ?? 0;
      do {
        const part = writing.parts.next();
        if (part.done === true) return this.#commit(writing);
        writer.append(part.value);
        writing.sizeBytes += part.value.length;
      } while (writing.sizeBytes < 2 * writing.appliedBytes && nowMs !== undefined && nowMs() < startMs + maxTurnMs);
      writing.writeMs += (nowMs?.() ?? 0) - startMs;
      const next = (): void => this.#options.later(() => this.#writeNext(writing));
      if (writer.whenReady === undefined) next();
      else writer.whenReady(next);
    }, this.#unwritten);
  }

  /** The snapshot shortens the log, so the rows that it relies on must be durable first. */
  #commit(writing: Outgoing): void {
    const commit = (): void => {
      if (this.#writing !== writing) return;
      this.guard(() => writing.writer.commit((failure) => this.#written(writing, failure)), this.#unwritten);
    };
    if (writing.hasRows) commit();
    else this.#state.rows?.sync(commit);
  }

  #written(writing: Outgoing, failure: StorageError | undefined): void {
    // The replica may have been closed meanwhile.
    if (this.#writing !== writing) return;
    const { act, learner } = this.#options;
    if (failure !== undefined) return this.#unwritten(failure);
    this.#writing = undefined;
    this.#snapshots.written();
    this.#declined = 0;
    this.#nextDeclined = 1;
    this.#lastWriteMs = writing.writeMs;
    this.taken += 1;
    this.lacksRows = !writing.hasRows;
    this.lacksRoom = false;
    this.#nextTrial = Infinity;
    this.failure = this.#reportedFailure = undefined;
    const copyBytes = writing.hasRows || this.#isAwaited ? 0 : this.#reserveBytes;
    this.#isAwaited = false;
    this.#report(this.#reserve.add(writing.mark, copyBytes));
    const logBytes = neededLogBytes(writing.sizeBytes + copyBytes);
    if (learner.needsLog !== undefined) act((out) => learner.needsLog?.(logBytes, out));
    this.whenDue();
  }

  /** A log that must not grow is in memory. Its reserve only covers the snapshots of other nodes, which may be a little older. */
  get #reserveBytes(): number {
    const maxBytes = this.#options.mayExtendLog === true ? limits.logBytes : limits.logBytes / 8;
    return Math.min(this.#state.rows?.position.sizeBytes ?? 0, maxBytes);
  }

  #report(covered: Covered | undefined): void {
    const { act, learner } = this.#options;
    if (covered !== undefined) act((out) => learner.snapshotted(covered.slot, out, covered.memberships));
  }

  /**
   * A disk may still have room for a log when a snapshot does not fit. Then the learner continues, and tries again when
   * the next snapshot is due.
   */
  readonly #unwritten = (failure: StorageError): void => {
    if (failure.reason !== "full") return this.#options.failed(failure);
    this.withoutRoom += 1;
    if (!this.lacksRoom) this.#options.lacksRoom?.(failure);
    this.lacksRoom = true;
    if (this.#writing?.hasRows !== false) this.#sparesRoomUntilMs = (this.#options.nowMs?.() ?? 0) + sparingMs;
    this.#report(this.#reserve.release());
    this.#goOnWithout();
    // There may be room again soon, but the next snapshot of a large state would be due only much later. So it is made
    // due earlier.
    const rest = snapshotIntervalBytes(this.#snapshots.latest()?.sizeBytes ?? 0);
    this.#bytesSince = Math.max(0, rest - this.#options.snapshotBytes);
    const { act, learner } = this.#options;
    if (learner.needsLog !== undefined) act((out) => learner.needsLog?.(0, out));
  };

  #goOnWithout(): void {
    this.#bytesSince = 0;
    this.#valuesSince = 0;
    this.#workMsSince = 0;
    this.#declined = this.#nextDeclined;
    this.#nextDeclined = Math.min(this.#nextDeclined * 2, mostDeclined);
    this.giveUp();
  }

  /** Abandons a snapshot that is being written. */
  giveUp(): void {
    const writing = this.#writing;
    this.#writing = undefined;
    writing?.parts.return?.();
    writing?.writer.abandon();
  }

  /**
   * Tests early whether the state machine can save its state. Otherwise an error would appear only with the first
   * snapshot, which may be weeks later. The test runs after the first value, and then each time the number of values
   * has doubled.
   */
  #trySnapshot(): void {
    this.#nextTrial *= 2;
    this.guard(() => this.#options.replica.trySnapshot());
  }

  /** Runs work with snapshots, and reports the failures of the machine and of the storage. */
  guard(work: () => void, failed = this.#options.failed): void {
    try {
      work();
    } catch (failure) {
      if (failure instanceof MachineError) {
        this.#goOnWithout();
        return this.machineFailed(failure);
      }
      if (failure instanceof Error && failure.name === "RowsDamaged" && this.#state.rows !== undefined) {
        this.giveUp();
        return this.#state.rows.fail(failure);
      }
      if (!(failure instanceof Error) || failure.name !== "StorageError") throw failure;
      failed(failure as StorageError);
    }
  }
}

/** @param own the replica's parts within `rest`, which hold its state even before the first of them is read */
function withRows(
  rows: ReplicaRows,
  hasRows: boolean,
  rest: IterableIterator<Uint8Array>,
  own: Iterator<Uint8Array>,
): Iterator<Uint8Array> {
  const { position } = rows;
  const copy = hasRows ? rows.copy() : undefined;
  function* parts(): Generator<Uint8Array, undefined> {
    yield* rowParts(position, copy?.blocks);
    copy?.close();
    yield* rest;
    return undefined;
  }
  return partsOf(parts(), () => {
    copy?.close();
    own.return?.();
  });
}
