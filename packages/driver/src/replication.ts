/**
 * The part behind a learner: the replicated state machine with its sessions and snapshots. It applies the values that
 * the learner delivers, and answers clients. It writes snapshots, so that logs can be trimmed, and sends them to
 * learners that are behind.
 */
import {
  limits,
  noOp,
  unchanged,
  type Address,
  type Memberships,
  type Output,
  type PartDelivery,
  type ReplicaDelivery,
  type ReplicatedLearner,
  type Response,
  type RoleStatus,
  type ServeDelivery,
  type SnapshotPart,
} from "@synod/protocol";
import { encodeHalted, MachineError, SnapshotMismatch, type Replica } from "@synod/machines/internal";
import type { SnapshotStore, SnapshotWriter, StorageError } from "@synod/storage";
import { DecodeError } from "@synod/wire";
import { Comparisons, type Comparing } from "./comparison/comparisons.ts";
import { splitMemberships, withMemberships } from "./membership-snapshot.ts";
import { OwnSnapshots } from "./own-snapshots.ts";
import type { Backing } from "./role-actor.ts";
import { mostDeclined, mostValues, snapshotIntervalBytes } from "./snapshot-interval.ts";
import type { Incoming, Outgoing } from "./snapshots-under-way.ts";

export interface ReplicationOptions<Message, Entry> {
  readonly learner: ReplicatedLearner<Message, Entry, ReplicaDelivery>;
  readonly replica: Replica;
  readonly snapshots: SnapshotStore;
  readonly send: (to: Address, message: Response | SnapshotPart) => void;
  /** Called when one or more ticks have passed. */
  readonly ticked?: () => void;
  /** Called for each message that arrives for the learner. */
  readonly heard?: (message: Message) => void;
  /** Lets the learner produce output outside its turn: see `Driver.act`. */
  readonly act: (action: (out: Output<Message, Entry, ReplicaDelivery>) => void) => void;
  /** Continues a long task after other work. */
  readonly later: (job: () => void) => void;
  /** Called when storage failed. The learner must stop. */
  readonly failed: (failure: StorageError) => void;
  /** Called when another learner's snapshot was damaged or belongs to another state machine. It was ignored. */
  readonly refused?: (refusal: SnapshotRefusal) => void;
  /** Called when a snapshot of this learner is damaged. Without this function, the error is thrown. */
  readonly damaged?: (damage: StorageError) => void;
  /** Called when `apply` or `snapshot` of the state machine failed. Without this function, the error is thrown. */
  readonly machineFailed?: (failure: MachineError) => void;
  /** A snapshot is due after values with this many bytes were applied, or later if it is large: see `snapshotIntervalBytes`. */
  readonly snapshotBytes: number;
  /**
   * Writes a snapshot at every slot that is a multiple of this number instead. For protocols in which a snapshot is
   * trusted only if several nodes have the same one.
   */
  readonly snapshotSlots?: number;
  /** The size of the parts in which a snapshot is sent to another learner. The default is in `limits`. */
  readonly snapshotPartBytes?: number;
  /** Called for each applied slot. */
  readonly applied?: (slot: number, value: Uint8Array) => void;
  /** The first members, if members can change. Snapshots then contain the current members. */
  readonly memberships?: Memberships;
  /** Called with the members when they change. */
  readonly members?: (nodes: readonly number[]) => void;
  /** Called when the node is no longer a member from a slot on. It may stop. */
  readonly removed?: (from: number) => void;
  /** Makes the replica compare its state with those of the others. It needs `memberships`. */
  readonly comparing?: Comparing;
}

/** The reason why another learner's snapshot was not installed. */
export type SnapshotRefusal = SnapshotMismatch | DecodeError;

export class Replication<Message, Entry> implements Backing<Message, Entry, ReplicaDelivery> {
  readonly #options: ReplicationOptions<Message, Entry>;
  readonly tick: (() => void) | undefined;
  readonly heard: ((message: Message) => void) | undefined;
  readonly #snapshots: OwnSnapshots;
  readonly #comparisons: Comparisons | undefined;
  /** The number of the machine's migrations for which a snapshot was requested. */
  #migrations = 0;
  readonly #partBytes: number;
  /** The memberships after all applied slots. */
  #memberships: Memberships | undefined;
  /** No snapshot is due before values with this many bytes were applied. */
  readonly #leastBytes: number;
  #bytesSince = 0;
  #valuesSince = 0;
  /** The number of applied values, and the number at which the next test of `snapshot` is due. */
  #applied = 0;
  #nextTrial = 1;
  /** Why the machine cannot save its state, and the last failure of any kind that was reported. */
  #machineFailure: MachineError | undefined;
  #reportedFailure: string | undefined;
  /** Whether all replicas that have applied this many values are equal. If not, a snapshot must wait. */
  #settled = true;
  #writing: Outgoing | undefined;
  #incoming: Incoming | undefined;
  #snapshotsTaken = 0;
  #snapshotsInstalled = 0;
  #snapshotsRefused = 0;
  #snapshotsWithoutRoom = 0;
  /** How many requests for a snapshot are declined after one did not fit on the disk. The number doubles each time. */
  #declined = 0;
  #nextDeclined = 1;

  constructor(options: ReplicationOptions<Message, Entry>) {
    this.#options = options;
    this.#comparisons = options.comparing && this.#newComparisons(options.comparing);
    this.tick = this.#comparisons === undefined ? options.ticked : this.#tick;
    this.heard = options.heard;
    this.#memberships = options.memberships;
    this.#snapshots = new OwnSnapshots(options.snapshots, options.damaged);
    this.#leastBytes = options.snapshotSlots === undefined ? options.snapshotBytes : 0;
    this.#partBytes = options.snapshotPartBytes ?? limits.snapshotPartBytes;
  }

  /** Restores the newest snapshot, if there is one, and informs the learner. Returns its slot, or 0. */
  recover(): number {
    const { learner, replica, act } = this.#options;
    const newest = this.#snapshots.restore((parts, slot) => this.#restore(parts, slot));
    if (newest === 0) return 0;
    this.#nextTrial = Infinity;
    if (replica.halted !== undefined) this.#machineFailed(replica.halted);
    act((out) => {
      learner.installed(newest, out, this.#membershipBytes);
      // This message may have been lost in the last restart, so the acceptors get it again.
      learner.snapshotted(newest, out, this.#membershipBytes);
    });
    return newest;
  }

  get damage(): StorageError | undefined {
    return this.#snapshots.damage;
  }

  /** Abandons a snapshot that is being written, and closes the store. Nothing must be delivered afterwards. */
  close(): void {
    this.#giveUp();
    this.#comparisons?.close();
    this.#snapshots.close();
  }

  deliver(delivery: ReplicaDelivery): void {
    switch (delivery.kind) {
      case "chosen": {
        const { replica, applied } = this.#options;
        const { slot, value, memberships } = delivery;
        // When a snapshot arrives, the learner may already have delivered slots in the same turn that the snapshot
        // contains. After an older snapshot, it delivers the later slots again.
        if (slot <= replica.appliedSlot || (slot > replica.appliedSlot + 1 && this.#comparisons !== undefined)) return;
        if (memberships !== undefined) this.#governedBy(memberships);
        replica.apply(slot, memberships === undefined ? value : noOp, this.#respond);
        applied?.(slot, value);
        this.#applied += 1;
        if (replica.halted !== undefined) this.#machineFailed(replica.halted);
        else if (this.#applied >= this.#nextTrial) this.#trySnapshot();
        this.#bytesSince += value.length;
        this.#valuesSince += 1;
        this.#settled = delivery.settled !== false;
        // The learner has caught up with the help of a log before the snapshot was complete.
        const incoming = this.#incoming?.slot;
        if (incoming !== undefined && incoming <= slot && !this.#comparisons?.needs(incoming))
          this.#incoming = undefined;
        if (replica.checks.length > 0) this.#comparisons?.applied(slot, replica.checks);
        if (this.#bytesSince >= this.#leastBytes) this.#snapshotWhenDue();
        return;
      }
      case "read":
        this.#options.replica.query(delivery.client, delivery.query, this.#respond);
        return;
      case "serve":
        this.#serve(delivery);
        return;
      case "part":
        this.#part(delivery);
        return;
      case "snapshot":
        if (this.#declined > 0) this.#declined -= 1;
        else this.snapshot();
        return;
      case "removed":
        return this.#options.removed?.(delivery.from);
      case "clock": // Only proposers report this.
        return;
    }
  }

  snapshot(): boolean {
    if (this.#settled) this.#guard(() => this.#snapshotUnlessTaken(), this.#unwritten);
    else this.#bytesSince = Infinity;
    return this.#settled;
  }

  status(): RoleStatus {
    const newest = this.#snapshots.latest();
    const halted = this.#options.replica.halted ?? this.#comparisons?.doubt;
    const failure = halted ?? this.#machineFailure;
    return {
      snapshotSlot: newest?.slot ?? 0,
      snapshotBytes: newest?.sizeBytes ?? 0,
      snapshotsTaken: this.#snapshotsTaken,
      snapshotsInstalled: this.#snapshotsInstalled,
      incomingBytes: this.#incoming?.sizeBytes ?? 0,
      snapshotsRefused: this.#snapshotsRefused,
      snapshotsWithoutRoom: this.#snapshotsWithoutRoom,
      sessions: this.#options.replica.sessions.size,
      commands: this.#options.replica.counters.commands,
      ...(this.#comparisons && { agreedSlot: this.#comparisons.agreedSlot }),
      ...(this.damage && { damagedSnapshot: this.damage.message }),
      ...(failure && { machineFailure: failure.message, halted: halted !== undefined }),
    };
  }

  #newComparisons(comparing: Comparing): Comparisons {
    const { replica, learner, later, act } = this.#options;
    return new Comparisons(replica, comparing, {
      later,
      voters: () => this.#memberships?.latest.membership.mains ?? [],
      write: () => this.#snapshotSoon(),
      fetch: (node, after) => act((out) => learner.fetchReplacement?.(node, after, out)),
      failed: (failure) => this.#machineFailed(failure),
    });
  }

  readonly #tick = (): void => {
    const { ticked, replica } = this.#options;
    ticked?.();
    this.#comparisons?.tick();
    const { migrations = 0 } = replica.machine;
    if (migrations > this.#migrations) this.#snapshotSoon();
    this.#migrations = migrations;
  };

  /** Begins a snapshot now, or after the one that is being written. */
  #snapshotSoon(): void {
    this.#bytesSince = Infinity;
    this.#snapshotWhenDue();
  }

  /**
   * Tests early whether the state machine can save its state. Otherwise an error would appear only with the first
   * snapshot, which may be weeks later. The test runs after the first value, and then each time the number of values
   * has doubled.
   */
  #trySnapshot(): void {
    this.#nextTrial *= 2;
    this.#guard(() => this.#options.replica.trySnapshot());
  }

  /** Reports a failure of the state machine once. */
  #machineFailed(failure: MachineError): void {
    const known = this.#reportedFailure;
    // The other failures end by themselves, and `status` asks for them.
    if (failure.method === "snapshot") this.#machineFailure = failure;
    this.#reportedFailure = failure.message;
    if (this.#options.machineFailed === undefined) throw failure;
    if (known !== failure.message) this.#options.machineFailed(failure);
  }

  /** @throws SnapshotMismatch, DecodeError; the state is then unchanged */
  #restore(parts: Iterable<Uint8Array>, slot: number): void {
    const { replica } = this.#options;
    if (this.#memberships === undefined) return replica.restore(parts, slot);
    const split = splitMemberships(parts);
    replica.restore(split.parts, slot);
    this.#governedBy(this.#memberships.from(split.memberships));
  }

  #governedBy(memberships: Memberships | undefined): void {
    this.#memberships = memberships;
    if (memberships !== undefined) this.#options.members?.(memberships.latest.membership.members);
  }

  get #membershipBytes(): Uint8Array {
    return this.#memberships?.bytes ?? unchanged;
  }

  readonly #respond = (client: Address, reply: Uint8Array, hasWaited?: boolean): void => {
    if (hasWaited === true) this.#options.learner.woke?.();
    const doubt = this.#comparisons?.doubt;
    this.#options.send(client, { kind: "Response", reply: doubt === undefined ? reply : encodeHalted(doubt.message) });
  };

  #snapshotWhenDue(): void {
    const { snapshotSlots, replica } = this.#options;
    const isDue = snapshotSlots === undefined || replica.appliedSlot % snapshotSlots === 0;
    const isEarly = this.#bytesSince < this.#leastBytes || (!isDue && this.#bytesSince !== Infinity);
    if (!this.#settled || isEarly) return;
    this.#guard(() => {
      const waits = snapshotSlots === undefined && this.#valuesSince < mostValues;
      if (waits && this.#bytesSince < snapshotIntervalBytes(this.#snapshots.latest()?.sizeBytes ?? 0)) return;
      this.#snapshotUnlessTaken();
    }, this.#unwritten);
  }

  /** Begins a snapshot of the current state, unless this state already has one or a snapshot is being written. */
  #snapshotUnlessTaken(): void {
    const { replica } = this.#options;
    const slot = replica.appliedSlot;
    if (replica.halted !== undefined || this.#comparisons?.doubt !== undefined) return;
    if (this.#writing !== undefined || slot === (this.#snapshots.latest()?.slot ?? 0)) return;
    this.#bytesSince = 0;
    this.#valuesSince = 0;
    const memberships = this.#membershipBytes;
    const writer = this.#snapshots.begin(slot);
    const own = this.#ownParts(writer);
    const parts = this.#memberships === undefined ? own : withMemberships(memberships, own);
    const writing = { slot, parts, memberships, writer };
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

  /** Writes one part at a time, so that commands can be applied in between. */
  #writeNext(writing: Outgoing): void {
    if (this.#writing !== writing) return;
    this.#guard(() => {
      const part = writing.parts.next();
      if (part.done !== true) {
        writing.writer.append(part.value);
        this.#options.later(() => this.#writeNext(writing));
        return;
      }
      writing.writer.commit((failure) => this.#written(writing, failure));
    }, this.#unwritten);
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
    this.#snapshotsTaken += 1;
    this.#nextTrial = Infinity;
    this.#machineFailure = this.#reportedFailure = undefined;
    act((out) => learner.snapshotted(writing.slot, out, writing.memberships));
    this.#snapshotWhenDue();
  }

  /**
   * A disk may still have room for a log when a snapshot does not fit. Then the learner continues, and tries again when
   * the next snapshot is due.
   */
  readonly #unwritten = (failure: StorageError): void => {
    if (failure.reason !== "full") return this.#options.failed(failure);
    this.#snapshotsWithoutRoom += 1;
    this.#goOnWithout();
    // There may be room again soon, but the next snapshot of a large state would be due only much later. So it is made
    // due earlier.
    const rest = snapshotIntervalBytes(this.#snapshots.latest()?.sizeBytes ?? 0);
    this.#bytesSince = Math.max(0, rest - this.#options.snapshotBytes);
  };

  #goOnWithout(): void {
    this.#bytesSince = 0;
    this.#declined = this.#nextDeclined;
    this.#nextDeclined = Math.min(this.#nextDeclined * 2, mostDeclined);
    this.#giveUp();
  }

  #giveUp(): void {
    const writing = this.#writing;
    this.#writing = undefined;
    writing?.parts.return?.();
    writing?.writer.abandon();
  }

  #serve({ to, slot, offset }: ServeDelivery): void {
    if (this.#comparisons?.doubt !== undefined) return;
    this.#guard(() => {
      const wanted = slot === 0 ? this.#snapshots.latest()?.slot : slot;
      const bytes = wanted === undefined ? undefined : this.#snapshots.read(wanted, offset, this.#partBytes);
      const newest = this.#snapshots.latest();
      // An empty part means that there is no snapshot, or that a newer one has replaced it.
      this.#options.send(to, {
        kind: "SnapshotPart",
        slot: newest?.slot ?? 0,
        offset,
        sizeBytes: newest?.sizeBytes ?? 0,
        bytes: bytes ?? new Uint8Array(0),
      });
    });
    // The snapshot on the disk is damaged, but the state is still in memory, so a new snapshot is written.
    if (this.#snapshots.damage !== undefined) this.deliver({ kind: "snapshot" });
  }

  #part({ slot, offset, sizeBytes, bytes }: PartDelivery): void {
    if (offset === 0) this.#incoming = { slot, sizeBytes, parts: [] };
    const incoming = this.#incoming;
    if (incoming?.slot !== slot) return this.#options.learner.refused();
    incoming.parts.push(bytes);
    if (offset + bytes.length < sizeBytes) return;
    this.#incoming = undefined;
    this.#install(incoming);
  }

  /** Installs another learner's snapshot, unless the present state is newer. */
  #install({ slot, parts }: Incoming): void {
    const { learner, replica, refused, act } = this.#options;
    const { appliedSlot } = replica;
    if (slot > appliedSlot || this.#comparisons?.needs(slot) === true) {
      try {
        this.#restore(parts, slot);
      } catch (failure) {
        if (!(failure instanceof SnapshotMismatch || failure instanceof DecodeError)) throw failure;
        this.#snapshotsRefused += 1;
        learner.refused();
        refused?.(failure);
        return;
      }
      this.#comparisons?.installed(slot, appliedSlot);
      if (slot <= appliedSlot) learner.rewind?.(slot);
      this.#snapshotsInstalled += 1;
      this.#settled = true;
      // This node needs its own snapshot soon, because its log may lack earlier slots.
      this.#bytesSince = Infinity;
    }
    act((out) => learner.installed(replica.appliedSlot, out, this.#membershipBytes));
    this.#snapshotWhenDue();
  }

  #guard(work: () => void, failed = this.#options.failed): void {
    try {
      work();
    } catch (failure) {
      if (failure instanceof MachineError) {
        this.#goOnWithout();
        return this.#machineFailed(failure);
      }
      if (!(failure instanceof Error) || failure.name !== "StorageError") throw failure;
      failed(failure as StorageError);
    }
  }
}
