/**
 * The checkers for any protocol that replicates a state machine through a log, and their connections to replicas and
 * clients. A checker of the protocol itself determines the chosen values.
 */
import { limits, noOp, type Value } from "@synod/protocol/internal";
import { Replica, type ReplicaOptions, type StateMachine } from "@synod/replica";
import { newKeyValueMachine, newStore } from "@synod/store";
import { ByteWriter, type ByteReader } from "@synod/wire";
import type { Tally } from "../../base/tally.ts";
import type { Report } from "../../base/violation.ts";
import { AskedRequests } from "../../check/asked.ts";
import { DeliveryChecker } from "../../check/delivery.ts";
import { isMembershipValue } from "../../check/members.ts";
import { OnceChecker } from "../../check/once.ts";
import { RecordedStore } from "../../check/recorded-store.ts";
import { ReplicasChecker } from "../../check/replicas.ts";
import type { ExecutedBy, RequestRun } from "../../check/sessions.ts";
import { SnapshotsChecker } from "../../check/snapshots.ts";
import { WatchedMachine } from "../../check/watched-machine.ts";
import { watchReplica } from "../../check/watched-replica.ts";
import { WrittenKeys } from "../../check/written-keys.ts";
import type { Calls } from "../../protocol.ts";
import type { Operation, Workload } from "../../workloads/workload.ts";

/** At multiples of this slot, the states of all nodes are compared. They are also compared at each snapshot. */
const comparedSlots = 32;

/** The kinds of the commands that real nodes propose for the time, the conversion and the records. They change no key without a deadline. */
const besideStore: ReadonlySet<number | undefined> = new Set([44, 50, 51]);

/** The chosen values, according to a checker. */
export interface ChosenSlots {
  /** Every slot up to this one has a chosen value. */
  readonly chosenThrough: number;
  /** The chosen value of a slot; undefined when there is none. */
  chosen(slot: number): Value | undefined;
  /** The number of used ballots. */
  readonly ballots: number;
}

/** Gets the requests for the store that run in each slot. */
interface RequestFollower {
  runs(slot: number, requests: readonly RequestRun[]): void;
}

/** For protocols in which replicas may apply values in different orders. */
export interface Unordered {
  /** The checkers' number for the value that a node applied last, at this slot. */
  numberOf(node: number, slot: number): number;
  /** Whether all replicas that have applied this many slots are equal. */
  isEnd(slot: number): boolean;
  /** The replica of a node was restored from a snapshot. */
  starts(node: number, slot: number): void;
}

export interface ReplicaCheckersOptions<Consensus extends ChosenSlots> {
  /** Creates the checker that determines the chosen values. */
  readonly newConsensus: (report: Report, asked: AskedRequests) => Consensus;
  /** How many nodes may be lost for good. */
  readonly mayBeLost: number;
  /** The size of a log above which acceptors may rely on the snapshots of other nodes. */
  readonly logBytes: number;
  readonly report: Report;
  readonly reached: Tally;
  /** How many sessions replicas remember; by default as many as in production. */
  readonly mostSessions?: number | undefined;
  /** Undefined when all replicas apply the same value at each slot. */
  readonly unordered?: (consensus: Consensus) => Unordered;
}

export class ReplicaCheckers<Consensus extends ChosenSlots> {
  readonly asked = new AskedRequests();
  readonly consensus: Consensus;
  readonly delivery: DeliveryChecker;
  readonly snapshots: SnapshotsChecker;
  /** Whether replicas begin with the store of a new cluster, or with that of an earlier release. */
  hasRevisions = false;
  /** The command that is about to be requested. */
  readonly #command = new ByteWriter();
  readonly #replicas: ReplicasChecker;
  readonly #once: OnceChecker;
  readonly #reached: Tally;
  readonly #report: Report;
  readonly #unordered: Unordered | undefined;
  readonly #mostSessions: number;
  /** For each node, a function that compares the state of its replica with those of others. */
  readonly #comparisons = new Map<number, () => void>();
  /** The values that the keys of the store have had, if any client watches them. */
  #written: WrittenKeys | undefined;
  /** The changes and leases of the store, if any client uses revisions. */
  #store: RecordedStore | undefined;
  readonly #followers: RequestFollower[] = [];
  /** The slots up to this one were passed to the checker of commands. */
  #shownThrough = 0;

  constructor(options: ReplicaCheckersOptions<Consensus>) {
    const { newConsensus, mayBeLost, logBytes, report, reached, unordered, mostSessions = limits.sessions } = options;
    this.consensus = newConsensus(report, this.asked);
    this.#unordered = unordered?.(this.consensus);
    this.delivery = new DeliveryChecker(report);
    this.snapshots = new SnapshotsChecker(logBytes, mayBeLost, report);
    this.#replicas = new ReplicasChecker(report);
    this.#mostSessions = mostSessions;
    this.#once = new OnceChecker(report, mostSessions);
    this.#reached = reached;
    this.#report = report;
  }

  /** Passes newly chosen values to all checkers. */
  advance(): void {
    const { chosenThrough } = this.consensus;
    while (this.#shownThrough < chosenThrough) {
      this.#shownThrough += 1;
      const value = this.consensus.chosen(this.#shownThrough);
      if (value === undefined) continue;
      // The state machine does not handle changes of members.
      const isMembership = isMembershipValue(value);
      if (isMembership) this.#reached.count("memberships-chosen");
      const requests = this.#once.chosen(this.#shownThrough, isMembership ? noOp : value);
      if (this.#followers.length === 0) continue;
      const ofStore = requests.map((run) => ({
        ...run,
        commands: run.commands.filter(([kind]) => !besideStore.has(kind)),
      }));
      for (const follower of this.#followers) follower.runs(this.#shownThrough, ofStore);
    }
  }

  /** Must be called before the first slot is chosen. */
  followRequests<Follower extends RequestFollower>(follower: Follower): Follower {
    this.#followers.push(follower);
    return follower;
  }

  /** Also follows the requests that executors run. */
  followExecutors(executedBy: ExecutedBy): void {
    this.#once.followExecutors(executedBy);
  }

  /** A replica answers a client. */
  responds(node: number, reply: Uint8Array): void {
    this.#once.responds(node, reply);
  }

  /** The learner of a node receives a heartbeat. */
  hearsLeader(node: number, ballot: number): void {
    this.#store?.leases.hearsLeader(node, ballot);
  }

  /** Observes the commands and states of a replica. */
  watchedReplica(
    options: ReplicaOptions,
    newReplica = (watched: ReplicaOptions): Replica => new Replica(watched),
  ): Replica {
    const { node } = options;
    const machine = new WatchedMachine(options.machine, this.#report);
    const replica = newReplica({ ...options, machine, mostSessions: this.#mostSessions });
    this.#store?.leases.starts(node);
    const compare = watchReplica(replica, {
      applied: (slot) => {
        const applied = machine.takeApplied();
        const number = this.#unordered?.numberOf(node, slot) ?? slot;
        this.delivery.applies(node, slot);
        this.#store?.leases.applies(node, slot);
        // The failure of the machine is reported next, and explains why the rest of the slot has not run.
        if (replica.halted?.method === "apply") return;
        this.#once.applied(node, number, applied);
        this.#replicas.answers(node, number, applied);
      },
      restored: (slot) => {
        this.#reached.count("snapshots-restored");
        this.delivery.restores(node, slot);
        this.#store?.leases.applies(node, slot);
        this.#unordered?.starts(node, slot);
      },
      isCompared: this.#isCompared,
      isKnown: (slot) => this.#replicas.isKnown(slot),
      holds: (slot, checksum) => {
        if (this.#unordered?.isEnd(slot) !== false) this.#replicas.holds(`the replica of node ${node}`, slot, checksum);
      },
      snapshotted: (slot, checksum) => {
        this.#reached.count("snapshots-taken");
        this.#replicas.holds(`a snapshot of node ${node}`, slot, checksum);
      },
    });
    this.#comparisons.set(node, compare);
    return replica;
  }

  readonly #isCompared = (slot: number): boolean => this.#unordered?.isEnd(slot) ?? slot % comparedSlots === 0;

  /** Observes the commands of a workload, and the answers that clients receive. */
  watchedWorkload(workload: Workload): Workload {
    return {
      ...workload,
      next: (randomness, unique) => this.#watchedOperation(workload.next(randomness, unique)),
    };
  }

  /** Records the values of the store's keys, beginning with the first slot. */
  recordWrites(): WrittenKeys {
    this.#written ??= this.followRequests(new WrittenKeys(this.hasRevisions));
    return this.#written;
  }

  /** The store with which a replica begins. */
  newStore(): StateMachine {
    return this.hasRevisions ? newStore() : newKeyValueMachine();
  }

  /** Records the changes and leases of a store with revisions, beginning with the first slot. */
  recordStore(now: () => number, report: Report): RecordedStore {
    this.#store ??= this.followRequests(new RecordedStore(this.hasRevisions, now, report, this.#reached));
    return this.#store;
  }

  /** Observes the commands of a session, and their answers. */
  watchedSession(session: Calls): Calls {
    return {
      submitQuery: (...query) => session.submitQuery(...query),
      submitCommand: (encode, decode, ...rest) => {
        const watched = this.#watchedCommand(encode, decode);
        session.submitCommand(encode, watched, ...rest);
      },
    };
  }

  finish(): void {
    this.advance();
    for (const compare of this.#comparisons.values()) compare();
    this.#reached.count("repeated-requests", this.#once.repeated);
    if (this.#once.forgottenSessions > 0) this.#reached.count("sessions-forgotten", this.#once.forgottenSessions);
    this.#reached.count("states-compared", this.#replicas.compared);
    this.#reached.count("slots", this.consensus.chosenThrough);
    this.#reached.count("ballots", this.consensus.ballots);
  }

  #watchedOperation(operation: Operation): Operation {
    if (operation.kind !== "command") return operation;
    return { ...operation, decode: this.#watchedCommand(operation.encode, operation.decode) };
  }

  /** Called before a command is requested. @returns a function that reads its answer */
  #watchedCommand<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
  ): (reply: ByteReader) => Answer {
    this.#command.clear();
    encode(this.#command);
    const command = this.#command.copy();
    this.#once.asks(command);
    return (reply) => {
      const answer = reply.raw(reply.remaining, "reply");
      this.#once.isTold(command, answer);
      reply.reset(answer);
      return decode(reply);
    };
  }
}
