/**
 * The part behind a learner: the replicated state machine with its sessions and snapshots. It applies the values that
 * the learner delivers, and answers clients. It writes snapshots, so that logs can be trimmed, and sends them to
 * learners that are behind.
 */
import { limits, nodeOf, type Address, type ReplicaDelivery, type Response, type RoleStatus } from "@synod/protocol";
import {
  noOp,
  unchanged,
  type Memberships,
  type PartDelivery,
  type ServeDelivery,
  type SnapshotPart,
} from "@synod/protocol/internal";
import { encodeHalted, ReadQueue, ReplicaUnavailable, SnapshotMismatch } from "@synod/replica/internal";
import { ReplicaRows, RowsDamaged, splitRows, type CheckedImport } from "@synod/rows/internal";
import { StorageError, type SnapshotStore } from "@synod/storage/memory";
import { DecodeError } from "@synod/wire";
import { Comparisons, type Comparing } from "./comparison/comparisons.ts";
import type { Dispatching, DispatchingParts } from "./dispatching.ts";
import { IncomingSnapshot } from "./incoming-snapshot.ts";
import { splitMemberships } from "./membership-snapshot.ts";
import { OwnSnapshots } from "./own-snapshots.ts";
import type { Consumer } from "./role-actor.ts";
import { neededLogBytes } from "./snapshot-interval.ts";
import { SnapshotWriting, type WritingOptions } from "./snapshot-writing.ts";

/** `Replica.answerNow`. The replica is unavailable also while its state is in doubt, and after it has stopped. */
type DirectQuery = (query: Uint8Array) => Uint8Array;

/** Holds back the reads that the state cannot answer yet. */
interface HeldReads {
  holds(client: Address, query: Uint8Array): boolean;
  /** The state has changed, so some may be answered now. */
  advance(answer: (client: Address, query: Uint8Array) => void): void;
  clear(): void;
}

export interface ReplicationOptions<Message, Entry> extends WritingOptions<Message, Entry> {
  readonly snapshots: SnapshotStore;
  readonly send: (to: Address, message: Response | SnapshotPart) => void;
  /** Called when one or more ticks have passed. */
  readonly ticked?: () => void;
  /** Called for each message that arrives for the learner. */
  readonly heard?: (message: Message) => void;
  /** Called when another learner's snapshot was damaged or belongs to another state machine. It was ignored. */
  readonly refused?: (refusal: SnapshotRefusal) => void;
  /** Called when a snapshot of this learner is damaged. Without this function, the error is thrown. */
  readonly damaged?: (damage: StorageError) => void;
  /** Called for each applied slot. */
  readonly applied?: (slot: number, value: Uint8Array) => void;
  /** Called after the recovery, each installed snapshot and each applied slot, for readers in this thread. Returns whether one of them waited for a write of that slot. */
  readonly pushes?: (query: DirectQuery) => boolean;
  /** The first members, if members can change. Snapshots then contain the current members. */
  readonly memberships?: Memberships;
  /**
   * Called with the members when they change. `absent` has the mains of `cheap` that become members again when they return. No other
   * node with a number up to `highest` can become a member.
   */
  readonly members?: (nodes: readonly number[], absent?: readonly number[], highest?: number) => void;
  /** Called when the node is no longer a member from a slot on. It may stop. */
  readonly removed?: (from: number) => void;
  /** Makes the replica compare its state with those of the others. It needs `memberships`. */
  readonly comparing?: Comparing;
  /** Present if keys can have deadlines. @internal */
  readonly overdue?: HeldReads | undefined;
  /** Present if some calls run beside the replica. */
  readonly newDispatcher?: ((parts: DispatchingParts) => Dispatching) | undefined;
}

/** The reason why another learner's snapshot was not installed. */
export type SnapshotRefusal = SnapshotMismatch | DecodeError | RowsDamaged;

export class Replication<Message, Entry> implements Consumer<Message, Entry, ReplicaDelivery> {
  readonly #options: ReplicationOptions<Message, Entry>;
  readonly tick: (() => void) | undefined;
  readonly heard: ((message: Message) => void) | undefined;
  readonly #snapshots: OwnSnapshots;
  readonly #writing: SnapshotWriting<Message, Entry>;
  readonly #comparisons: Comparisons | undefined;
  readonly #dispatcher: Dispatching | undefined;
  readonly #reads: ReadQueue;
  readonly #partBytes: number;
  /** Present if the state machine keeps rows beside its snapshots. */
  readonly #rows: ReplicaRows | undefined;
  /** The memberships after all applied slots. */
  #memberships: Memberships | undefined;
  #incoming: IncomingSnapshot | undefined;
  #snapshotsInstalled = 0;
  #snapshotsRefused = 0;
  #isClosed = false;

  constructor(options: ReplicationOptions<Message, Entry>) {
    this.#options = options;
    const { machine } = options.replica;
    this.#rows = "rows" in machine && machine.rows instanceof ReplicaRows ? machine.rows : undefined;
    // The failure may come in the middle of a slot.
    if (this.#rows !== undefined) this.#rows.onFailure = (failure) => options.later(() => this.#rowsFailed(failure));
    this.#comparisons = options.comparing && this.#newComparisons(options.comparing);
    const isInDoubt = (): boolean => this.#comparisons?.doubt !== undefined;
    this.#dispatcher = options.newDispatcher?.({ respond: this.#respond, isInDoubt });
    this.tick = (this.#comparisons ?? this.#dispatcher) === undefined ? options.ticked : this.#tick;
    this.heard = this.#dispatcher === undefined ? options.heard : this.#heard;
    this.#memberships = options.memberships;
    this.#snapshots = new OwnSnapshots(options.snapshots, options.damaged);
    this.#writing = new SnapshotWriting(options, this.#snapshots, {
      rows: this.#rows,
      memberships: () => this.#memberships,
      isInDoubt: () => this.#comparisons?.forbidsSnapshot === true,
    });
    this.#reads = new ReadQueue({
      answer: (client, query) => options.replica.query(client, query, this.#respond),
      nowMs: options.nowMs ?? (() => 0),
      later: options.later,
    });
    this.#partBytes = options.snapshotPartBytes ?? limits.snapshotPartBytes;
  }

  /** Restores the newest snapshot, if there is one, and informs the learner. Returns its slot, or 0. */
  recover(): number {
    const { learner, act } = this.#options;
    const newest = this.#snapshots.restore((parts, slot) => this.#restoreOwn(parts, slot));
    this.#options.overdue?.advance(this.#postpone);
    this.#options.pushes?.(this.#query);
    if (newest === 0) return 0;
    const covered = this.#writing.restoredOwn({ slot: newest, memberships: this.#membershipBytes });
    act((out) => {
      learner.installed(newest, out, this.#membershipBytes);
      // This message may have been lost in the last restart, so the acceptors get it again.
      if (covered !== undefined) learner.snapshotted(covered.slot, out, covered.memberships);
      else learner.restored?.(newest, out);
      learner.needsLog?.(neededLogBytes(this.#snapshots.latest()?.sizeBytes ?? 0), out);
    });
    return newest;
  }

  get damage(): StorageError | undefined {
    return this.#snapshots.damage;
  }

  /** Abandons a snapshot that is being written, and closes the store. Nothing must be delivered afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#reads.clear();
    this.#dispatcher?.close();
    this.#writing.giveUp();
    this.#comparisons?.close();
    this.#snapshots.close();
    this.#dropIncoming();
    this.#rows?.close();
  }

  deliver(delivery: ReplicaDelivery): void {
    switch (delivery.kind) {
      case "chosen": {
        const { replica, applied, nowMs } = this.#options;
        const { slot, value, memberships } = delivery;
        // When a snapshot arrives, the learner may already have delivered slots in the same turn that the snapshot
        // contains. After an older snapshot, it delivers the later slots again.
        const ahead = slot - replica.appliedSlot;
        if (ahead <= 0 || (ahead > 1 && this.#comparisons !== undefined)) return;
        if (memberships !== undefined) this.#governedBy(memberships);
        const startMs = nowMs?.() ?? 0;
        replica.apply(slot, memberships === undefined ? value : noOp, this.#respond, this.#postpone);
        const workMs = (nowMs?.() ?? 0) - startMs;
        if (replica.halted?.method === "import") return this.#writing.machineFailed(replica.halted);
        applied?.(slot, value);
        if (replica.halted !== undefined) this.#writing.machineFailed(replica.halted);
        this.#writing.applied(value.length, workMs, delivery.settled !== false);
        // The learner has caught up with the help of a log before the snapshot was complete.
        const incoming = this.#incoming?.slot;
        if (incoming !== undefined && incoming <= slot && !this.#comparisons?.needs(incoming)) this.#dropIncoming();
        this.#rows?.commitIfDue(startMs);
        if (replica.checks.length > 0) this.#comparisons?.applied(slot, replica.checks);
        this.#options.overdue?.advance(this.#postpone);
        if (this.#options.pushes?.(this.#query) === true) this.#options.learner.woke?.();
        this.#dispatcher?.advance();
        this.#writing.whenDue();
        return;
      }
      case "read": {
        const { client, query, mayBeOld = false } = delivery;
        // A replica that has halted says so itself.
        const works = this.#options.replica.halted === undefined;
        if (works && this.#dispatcher?.takes(query) === true) return this.#dispatcher.read(client, query);
        if (works && !mayBeOld && this.#options.overdue?.holds(client, query) === true) return;
        return this.#reads.add(client, query);
      }
      case "request":
        return this.#dispatcher?.request(delivery.request);
      case "serve":
        this.#serve(delivery);
        return;
      case "part":
        this.#part(delivery);
        return;
      case "snapshot":
        return this.#writing.requested();
      case "removed":
        return this.#options.removed?.(delivery.from);
      case "clock": // Only proposers report this.
        return;
    }
  }

  /** @param withRows whether a copy of the snapshot is to give the whole state */
  snapshot(withRows = false): boolean {
    if (withRows) this.#writing.wantRows();
    return this.#writing.now();
  }

  status(): RoleStatus {
    const newest = this.#snapshots.latest();
    const halted = this.#options.replica.halted ?? this.#comparisons?.doubt;
    const failure = halted ?? this.#writing.failure;
    const settledSlot = this.#comparisons?.settledSlot ?? 0;
    return {
      snapshotSlot: newest?.slot ?? 0,
      snapshotBytes: newest?.sizeBytes ?? 0,
      ...(this.#writing.lacksRows && { snapshotLacksRows: true }),
      ...(this.#rows !== undefined && this.#rows.position.number > 0 && { rowBytes: this.#rows.position.sizeBytes }),
      snapshotsTaken: this.#writing.taken,
      snapshotsInstalled: this.#snapshotsInstalled,
      incomingBytes: this.#incoming?.sizeBytes ?? 0,
      snapshotsRefused: this.#snapshotsRefused,
      snapshotsWithoutRoom: this.#writing.withoutRoom,
      ...(this.#writing.withoutRoom > 0 && { lacksRoom: this.#writing.lacksRoom }),
      sessions: this.#options.replica.sessions.size,
      commands: this.#options.replica.counters.commands,
      ...this.#dispatcher?.status(),
      ...(this.#comparisons && { agreedSlot: this.#comparisons.agreedSlot }),
      ...(settledSlot > 0 && { settledSlot }),
      ...(this.damage && { damagedSnapshot: this.damage.message }),
      ...(failure && {
        machineFailure: failure.message,
        machineFailureCode: failure.code,
        halted: halted !== undefined,
      }),
    };
  }

  readonly #postpone = (client: Address, query: Uint8Array): void => this.#reads.add(client, query);

  #newComparisons(comparing: Comparing): Comparisons {
    const { replica, learner, later, act } = this.#options;
    return new Comparisons(replica, comparing, {
      later,
      voters: () => this.#memberships?.latest.membership.mains ?? [],
      isBehind: () => learner.isBehind === true,
      write: () => this.#writing.soon(),
      writeIfDue: () => this.#writing.whenDue(),
      fetch: (node, after) => act((out) => learner.fetchReplacement?.(node, after, out)),
      failed: (failure) => this.#writing.machineFailed(failure),
    });
  }

  readonly #tick = (): void => {
    this.#options.ticked?.();
    this.#comparisons?.tick();
    this.#rows?.commitIfDue(this.#options.nowMs?.());
    this.#dispatcher?.tick();
  };

  readonly #heard = (message: Message): void => {
    this.#options.heard?.(message);
    this.#dispatcher?.heard(message);
  };

  /** A damaged store is empty when the replica starts again, so that then takes the rows from a snapshot. */
  #rowsFailed(failure: Error): void {
    if (this.#isClosed) return;
    if (failure.name === "StorageError") return this.#options.failed(failure as StorageError);
    const detail = `${failure.message}; the replica starts again, and takes its rows from a snapshot or from the other nodes`;
    this.#options.failed(new StorageError("io", this.#rows?.store.place ?? "rows", detail, { cause: failure }));
  }

  /** @throws like `#restore`; StorageError "corrupt" if the store lacks rows that the snapshot does not have either */
  #restoreOwn(parts: Iterable<Uint8Array>, slot: number): void {
    const own = this.#rows;
    if (own === undefined) return this.#restore(parts, slot);
    const { position, hasRows, blocks, rest } = splitRows(parts);
    const isKept = own.continues(position);
    if (!isKept && !hasRows) {
      const detail = `the rows are missing, or older than the snapshot of slot ${slot} (if no other node has them, restore a backup)`;
      throw new StorageError("corrupt", own.store.place ?? "rows", detail);
    }
    const imported = isKept ? undefined : own.beginImport(position);
    try {
      if (imported !== undefined) for (const block of blocks) imported.add(block);
      imported?.requireAll();
      this.#restore(rest, slot);
    } catch (failure) {
      imported?.abandon();
      throw failure;
    }
    own.restored(imported ?? position);
    this.#writing.lacksRows = !hasRows;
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
    const latest = memberships?.latest.membership;
    if (latest !== undefined) this.#options.members?.(latest.members, latest.absent, latest.highest);
  }

  get #membershipBytes(): Uint8Array {
    return this.#memberships?.bytes ?? unchanged;
  }

  readonly #query: DirectQuery = (query) => {
    const reason = this.#isClosed ? "it has stopped" : this.#comparisons?.doubt?.message;
    if (reason !== undefined) throw new ReplicaUnavailable(reason);
    return this.#options.replica.answerNow(query);
  };

  readonly #respond = (client: Address, reply: Uint8Array, hasWaited?: boolean): void => {
    if (hasWaited === true) this.#options.learner.woke?.();
    const doubt = this.#comparisons?.doubt;
    // The client asks again. If all replicas answered that they have halted, it would give up.
    if (this.#options.replica.halted?.method === "import") return;
    this.#options.send(client, { kind: "Response", reply: doubt === undefined ? reply : encodeHalted(doubt.message) });
  };

  #serve({ to, slot, offset }: ServeDelivery): void {
    this.#writing.guard(() => {
      this.#writing.wantRows();
      if (this.#writing.lacksRows) this.#writing.requested();
      const wanted = slot === 0 ? this.#snapshots.latest()?.slot : slot;
      const maySend =
        wanted !== undefined && !this.#writing.lacksRows && this.#comparisons?.maySend(wanted, nodeOf(to)) !== false;
      const bytes = maySend ? this.#snapshots.read(wanted, offset, this.#partBytes) : undefined;
      const newest = this.#snapshots.latest();
      // Even without a part: a new snapshot would need another comparison before it is sent.
      if (newest !== undefined) this.#writing.fetched(newest.sizeBytes);
      // An empty part means that there is no confirmed snapshot, or that a newer one has replaced it.
      this.#options.send(to, {
        kind: "SnapshotPart",
        slot: newest?.slot ?? 0,
        offset,
        sizeBytes: newest?.sizeBytes ?? 0,
        bytes: bytes ?? new Uint8Array(0),
      });
    });
    // The snapshot on the disk is damaged, but the state is still in memory, so a new snapshot is written.
    if (this.#snapshots.damage !== undefined) this.#writing.requested();
  }

  #part({ slot, offset, sizeBytes, bytes }: PartDelivery): void {
    const { learner, refused, failed } = this.#options;
    if (offset === 0) {
      this.#dropIncoming();
      this.#incoming = new IncomingSnapshot(slot, sizeBytes, this.#rows);
    }
    const incoming = this.#incoming;
    if (incoming?.slot !== slot) return learner.refused();
    this.#comparisons?.partArrived();
    try {
      incoming.add(bytes);
      if (offset + bytes.length >= sizeBytes) this.#install(incoming);
    } catch (failure) {
      this.#dropIncoming();
      if (failure instanceof Error && failure.name === "StorageError") return failed(failure as StorageError);
      if (!(failure instanceof SnapshotMismatch || failure instanceof DecodeError || failure instanceof RowsDamaged))
        throw failure;
      this.#snapshotsRefused += 1;
      learner.refused();
      refused?.(failure);
    }
  }

  /** Installs another learner's snapshot, unless the present state is newer by now. */
  #install(incoming: IncomingSnapshot): void {
    const { learner, replica } = this.#options;
    const { slot, rows } = incoming;
    const { appliedSlot } = replica;
    if (slot <= appliedSlot && this.#comparisons?.needs(slot) !== true) return this.#endInstall();
    rows?.requireAll();
    this.#restore(incoming.drain(), slot);
    if (rows !== undefined) this.#replaceRows(rows);
    incoming.rows = undefined;
    this.#comparisons?.installed(slot, appliedSlot);
    if (slot <= appliedSlot) {
      learner.rewind?.(slot);
      // The state is now too old for them.
      this.#reads.clear();
      this.#options.overdue?.clear();
    }
    this.#options.overdue?.advance(this.#postpone);
    this.#snapshotsInstalled += 1;
    this.#writing.installed();
    this.#dispatcher?.advance();
    this.#options.pushes?.(this.#query);
    this.#endInstall();
  }

  #replaceRows(rows: CheckedImport): void {
    // A snapshot that is being written reads the present rows, or waits for their sync.
    if (rows.position.number > 0 || this.#rows?.position.number !== 0) this.#writing.giveUp();
    this.#rows?.restored(rows);
  }

  #dropIncoming(): void {
    this.#incoming?.abandon();
    this.#incoming = undefined;
  }

  #endInstall(): void {
    const { learner, replica, act } = this.#options;
    this.#dropIncoming();
    act((out) => learner.installed(replica.appliedSlot, out, this.#membershipBytes));
    this.#writing.whenDue();
  }
}
