/**
 * Multi-Paxos as real nodes host it: with an executor and its dispatcher beside each replica, the leader's time in the log, the facts
 * with which members greet each other, and the comparison of replicas.
 */
import { Session } from "@synod/client";
import { Replication } from "@synod/driver/internal";
import { codeFacts, Dispatcher, type DispatcherOptions } from "@synod/executor/internal";
import { isRequestForExecutor, type MachineDefinition } from "@synod/machines/internal";
import { firstEntryOf, StoreWithMachines, timeEntryFor, type MachinesHost } from "@synod/node-state/internal";
import { addressOf, nodeOf, roleOf, tickMilliseconds, type Address } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { Replica, type MachineError } from "@synod/replica/internal";
import { blocksOf, ReplicaRows, RowsDamaged } from "@synod/rows/internal";
import type { KeyValueMachine } from "@synod/store/internal";
import { faultsForRows } from "../faults/rows.ts";
import { DiskRows, rowsPath, type DiskRowsOptions } from "../nodes/disk-rows.ts";
import type { Cast, Life, Setting } from "../protocol.ts";
import type { MultiCheckers } from "../protocols/multi/checkers.ts";
import { newMultiProtocol, type MultiParts } from "../protocols/multi/multi.ts";
import type { Executions } from "./executions.ts";
import { SimulatedExecutor, type SimulatedExecutorOptions } from "./simulated-executor.ts";
import type { WallClocks } from "./wall-clocks.ts";

export type HostingCast = Cast<multi.Message, multi.Entry, multi.Delivery>;
type Facts = Readonly<Record<string, unknown>>;

/** The parts of a run with executors. All are real, unless an exhibit of the museum replaces one. */
export interface HostingParts {
  newMachine(store: KeyValueMachine, host: MachinesHost, node: number): StoreWithMachines;
  dispatcher(options: DispatcherOptions): Dispatcher;
  rowStore(options: DiskRowsOptions): DiskRows;
}

export interface Hosting extends Partial<HostingParts>, Pick<SimulatedExecutorOptions, "copy" | "abortOf"> {
  readonly executions: Executions;
  readonly clocks: Pick<WallClocks, "of">;
  /** The definitions with which a node starts now. */
  codeOf(node: number): readonly MachineDefinition[];
  /** Sizes for the pieces of a new base, so that writes come between them; by default a base is rare, and has one piece. */
  readonly pieceSizes?: readonly number[];
  /** The time between two comparisons of the replicas; a second by default. */
  readonly comparisonMs?: number;
  /** Gets failures of users' code that no caller gets. */
  readonly notify?: (notice: string) => void;
  /** Receives the checkers, which must hear of the commands of any further clients. */
  readonly checkedBy?: MultiParts["checkedBy"];
  /** A replica has raised an alarm. */
  failed(node: number, failure: MachineError): void;
  /** The node that the operator trusts, when a node starts now. */
  trustedNode?(): number | undefined;
}

/** The probability that a client of machines reads from any node, as one does whose node no longer leads. */
const followerChance = 0.3;
/** Much smaller than on real nodes, so that short runs have batches of several parts. Each fits into the smallest queue of a leader. */
const partSizes = [400, 1000, 1900];
const largePieceBytes = 100_000;
/** After multiples of this slot, and after each new base, the rows of a replica are loaded. */
const loadedSlots = 32;
/** The probability that the nodes keep their rows only in memory and in snapshots, as those without a folder do. */
const memoryChance = 0.1;
/** The clock of a replication may be fast, so that short runs see the end of its long times. */
const clockSpeeds = [1, 300, 300];

export function hostingCast(setting: Setting, hosting: Hosting): HostingCast {
  const nodes = new Nodes(setting, hosting);
  const cast = newMultiProtocol(nodes.parts).cast(setting);
  const { watcher } = cast;
  const sent = watcher.sent.bind(watcher);
  watcher.sent = (from, to, message) => {
    if (message.kind === "Heartbeat") nodes.connect();
    nodes.greets(from, to);
    sent(from, to, message);
  };
  return {
    ...cast,
    aimedFaults: faultsForRows(setting.randomness.stream("faults-for-rows")),
    nodeAs: (part) => (part === "importer" ? nodes.importer : cast.nodeAs?.(part)),
    finalCheck(history) {
      cast.finalCheck(history);
      nodes.finish();
    },
    consumer(role, life) {
      const consumer = cast.consumer(role, life);
      if (consumer === undefined || roleOf(life.address) !== "proposer") return consumer;
      return (front) => ({ ...consumer(front), heard: nodes.timeProposer(life, front.send) });
    },
  };
}

/** What a node knows about the members since its start. */
interface Known {
  members: readonly number[];
  readonly greetings: Map<number, Facts>;
  readonly machine: StoreWithMachines;
  replica?: Replica;
}

class Nodes {
  importer: number | undefined;
  readonly #setting: Setting;
  readonly #hosting: Hosting;
  readonly #known = new Map<number, Known>();
  #checkers: MultiCheckers | undefined;
  #isConnected = false;
  /** Whether the leader has one value in flight. With a slow network, it could not keep up with many small parts. */
  #isNarrow = false;

  constructor(setting: Setting, hosting: Hosting) {
    this.#setting = setting;
    this.#hosting = hosting;
  }

  readonly parts: Partial<MultiParts> = {
    checkedBy: (checkers) => {
      this.#checkers = checkers;
      checkers.followExecutors(this.#hosting.executions.chosen);
      this.#hosting.checkedBy?.(checkers);
    },
    configuration: (configuration) => {
      const { windowSlots, windowBytes } = configuration.limits;
      this.#isNarrow = windowSlots === 1 || windowBytes < Math.max(...partSizes);
      return configuration;
    },
    proposer: (configuration, node, random, clock) => {
      const firstValue = (): Uint8Array => {
        const entry = firstEntryOf(addressOf("proposer", node), this.#hostOf(node));
        this.#checkers?.asked.asks(entry);
        return entry;
      };
      return new multi.Proposer(configuration, node, random, { clock, firstValue, isForLearner: isRequestForExecutor });
    },
    session: (options) => {
      const session = new Session(options);
      const isOfStore = this.#setting.workload === undefined;
      return isOfStore || this.#setting.randomness.stream("follower", options.client).chance(followerChance)
        ? session
        : session.stayAtLeader();
    },
    machine: (store, node) => {
      const { newMachine = (own, host) => new StoreWithMachines(own, host) } = this.#hosting;
      // These runs never replace the store by another machine.
      const machine = newMachine(store as KeyValueMachine, this.#hostOf(node), node);
      this.#known.set(node, { members: [], greetings: new Map(), machine });
      return machine;
    },
    replica: (options) => {
      const known = this.#knownBy(options.node);
      return (known.replica = new InformedReplica(options, known));
    },
    replication: (options, life) => {
      const { address, clock } = life;
      const node = nodeOf(address);
      const known = this.#knownBy(node);
      known.members = options.memberships?.latest.membership.members ?? [];
      let sequence = 0;
      const speed = this.#openRows(known.machine, life);
      return new Replication({
        ...options,
        nowMs: () => speed * clock() * tickMilliseconds,
        newDispatcher: (parts) => this.#newDispatcher(parts, options, life),
        applied: (slot, value) => {
          options.applied?.(slot, value);
          if (known.machine.rows.isAhead) this.#setting.reached.count("rows-ahead");
          if (slot % loadedSlots === 0 || this.#hosting.executions.hasNewBase(slot)) this.#load(node);
        },
        members: (members) => (known.members = members),
        machineFailed: (failure) => this.#hosting.failed(node, failure),
        comparing: {
          node,
          nowMs: () => clock() * tickMilliseconds,
          intervalMs: this.#hosting.comparisonMs ?? 1000,
          trustedNode: this.#hosting.trustedNode?.(),
          propose: (to, command) =>
            options.send(addressOf("proposer", to), { kind: "Request", sequence: ++sequence, command }),
        },
      });
    },
  };

  finish(): void {
    for (const node of this.#known.keys()) this.#load(node);
    this.#hosting.executions.finish();
  }

  /** Real nodes connect to all others, so all have greeted each other when the first heartbeat after a start is sent. */
  connect(): void {
    if (this.#isConnected) return;
    this.#isConnected = true;
    for (const from of this.#known.keys()) for (const to of this.#known.keys()) this.#greet(from, to);
  }

  /** The simulated network has no connections, so each message between two nodes counts as a greeting. */
  greets(from: Address, to: Address): void {
    if (roleOf(from) !== "client" && roleOf(to) !== "client") this.#greet(nodeOf(from), nodeOf(to));
  }

  /** Puts the time into the proposer's queue, before each request for defined machines. */
  timeProposer({ address }: Life, send: (to: Address, message: multi.Message) => void) {
    const source = this.#hostOf(nodeOf(address));
    let sequence = 0;
    return (message: multi.Message): void => {
      const command = message.kind === "Request" ? timeEntryFor(message.command, address, source) : undefined;
      if (command !== undefined) send(address, { kind: "Request", sequence: ++sequence, command });
    };
  }

  /** Returns the speed of the clock that its limits assume. @throws StorageError */
  #openRows(machine: StoreWithMachines, { address, number, files, after, isHarmed }: Life): number {
    const { rowStore = (options) => new DiskRows(options) } = this.#hosting;
    const { reached } = this.#setting;
    const ofRun = this.#setting.randomness.stream("rows");
    if (ofRun.chance(memoryChance)) return 1;
    const speed = ofRun.pick(clockSpeeds);
    const randomness = ofRun.stream(address, number);
    const imported = (): void => void (this.importer = nodeOf(address));
    const store = rowStore({ files, after, isHarmed, randomness, reached, imported });
    this.#copied(
      nodeOf(address),
      blocksOf(
        store.inspect(() => store.view()),
        [],
        store.position,
      ),
    );
    machine.rows = new ReplicaRows(store, {
      commitMs: speed * ofRun.pick([0, 20, 300]),
      commitBytes: ofRun.pick([3000, 30_000]),
      snapshotBytes: ofRun.pick([0, 0, 0, 2000]),
    });
    return speed;
  }

  #newDispatcher(
    { respond, isInDoubt }: Pick<DispatcherOptions, "respond" | "isInDoubt">,
    { replica, learner, send }: Parameters<MultiParts["replication"]>[0],
    { address, number, clock, random, after }: Life,
  ): Dispatcher {
    const { executions, codeOf, copy, abortOf, notify, dispatcher = (own) => new Dispatcher(own) } = this.#hosting;
    const { randomness, now } = this.#setting;
    const node = nodeOf(address);
    const sizes = randomness.stream("batch-sizes");
    const draw = (from: readonly number[]): number => (this.#isNarrow ? Math.max(...from) : sizes.pick(from));
    const known = this.#knownBy(node);
    const executor: SimulatedExecutor = new SimulatedExecutor({
      ...{ now, after, copy, abortOf },
      code: codeOf(node),
      randomness: randomness.stream("executor", node, number),
      wallClock: this.#hostOf(node).wallClock,
      pieceBytes: draw([...(this.#hosting.pieceSizes ?? []), largePieceBytes]),
      rows: known.machine.rows.store,
      given() {
        const slot = replica.appliedSlot;
        return (turn) => executions.took(executor, slot, turn);
      },
    });
    known.greetings.set(node, { node, ...codeFacts(executor.code) });
    this.#isConnected = false;
    const options: DispatcherOptions = {
      ...{ node, replica, executor, isInDoubt, random, after },
      machine: known.machine,
      partBytes: draw(partSizes),
      nowMs: () => clock() * tickMilliseconds,
      leader: () => learner.leader ?? 0,
      members: () => factsOf(known),
      respond(client, reply) {
        executions.responds(node, client, reply);
        respond(client, reply);
      },
      send: (message) => send(addressOf("proposer", node), message),
      // A disk that cannot be read is no failure of the code.
      notify: (notice) => (notice.includes(rowsPath) ? undefined : notify?.(notice)),
    };
    return dispatcher(options);
  }

  #load(node: number): void {
    const { replica, machine } = this.#knownBy(node);
    if (replica === undefined || machine.data === undefined || machine.rows.isAhead) return;
    const { rows } = machine;
    const copy = rows.store instanceof DiskRows ? rows.store.inspect(() => rows.copy()) : rows.copy();
    const blocks = this.#copied(node, copy.blocks);
    copy.close();
    if (blocks !== undefined) this.#hosting.executions.holds(node, replica.appliedSlot, blocks);
  }

  /** Reads a copy of rows, which must have the checksum that the log gives them. */
  #copied(node: number, blocks: Iterable<Uint8Array>): readonly Uint8Array[] | undefined {
    try {
      return [...blocks].filter(({ length }) => length > 0);
    } catch (failure) {
      if (!(failure instanceof RowsDamaged)) throw failure;
      return void this.#setting.report("replicas", `on node ${node}, ${failure.message}`);
    }
  }

  #greet(from: number, to: number): void {
    const facts = this.#known.get(from)?.greetings.get(from);
    if (facts !== undefined) this.#known.get(to)?.greetings.set(from, facts);
  }

  #hostOf(node: number): MachinesHost {
    return { wallClock: () => this.#hosting.clocks.of(node) };
  }

  #knownBy(node: number): Known {
    const known = this.#known.get(node);
    if (known === undefined) throw new Error(`node ${node} has not started`);
    return known;
  }
}

/** A replica whose due commands depend on the facts of the members. */
class InformedReplica extends Replica {
  readonly #known: Known;

  constructor(options: ConstructorParameters<typeof Replica>[0], known: Known) {
    super(options);
    this.#known = known;
  }

  override due(nowMs: number, _members?: unknown, clock?: () => number): Uint8Array | undefined {
    return super.due(nowMs, factsOf(this.#known), clock);
  }
}

function factsOf({ members, greetings }: Known): readonly (Facts | undefined)[] {
  return members.map((node) => greetings.get(node));
}
