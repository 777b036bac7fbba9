/**
 * The simulated world: the nodes of a cluster with their real roles, drivers, codec and log format, and its clients.
 * Time, the network and the disks are simulated.
 */
import { addressOf, homeOf, nodeOf, roleOf, showAddress, timing, type Address } from "@synod/protocol/internal";
import { attentive, sparing } from "@synod/driver/internal";
import type { StorageError } from "@synod/storage";
import type { Endpoint } from "@synod/transports";
import { ByteReader, newCodec, Slab, type Codec } from "@synod/wire";
import { KeyRing } from "@synod/stage";
import { History } from "@synod/linearizability";
import { microsecondsPerMillisecond, type Clock } from "./base/clock.ts";
import { NodeDisk } from "./nodes/disk.ts";
import type { FaultTargets, Victim } from "./faults/fault.ts";
import { Fingerprint, tickKind } from "./base/fingerprint.ts";
import { Harm } from "./nodes/harm.ts";
import { Home } from "./nodes/home.ts";
import { lieNames } from "./faults/lies.ts";
import { noLies, type Lies } from "./nodes/lies.ts";
import type { Machines } from "./nodes/machines.ts";
import { Network } from "./network/network.ts";
import { wholeChecksum } from "./network/shared-memory.ts";
import { UnchangedBytes } from "./check/unchanged-bytes.ts";
import { usualPace } from "./nodes/pace.ts";
import { Process, type Lived } from "./nodes/process.ts";
import type { Administration } from "./administration.ts";
import { usualBehaviour, type ClientBehaviour } from "./behaviour.ts";
import { callerAddress } from "./protocol.ts";
import type { Cast, Caller, CallerSurroundings, SimulatedProtocol } from "./protocol.ts";
import type { Randomness } from "./base/randomness.ts";
import { Reach } from "./network/reach.ts";
import { Tally } from "./base/tally.ts";
import type { Report } from "./base/violation.ts";

export interface WorldOptions<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly protocol: SimulatedProtocol<Message, Entry, Delivery>;
  readonly cast: Cast<Message, Entry, Delivery>;
  readonly machines: Machines;
  readonly randomness: Randomness;
  readonly clock: Clock;
  /** Receives violations that the world itself finds. */
  readonly report: Report;
  /** Counts the situations that the run reaches. */
  readonly reached: Tally;
  /** Called for each message that a role or a client sends. */
  readonly sent?: (from: Address, to: Address, message: Message) => void;
  /** Called when a process starts or ends. */
  readonly lived?: (who: string, what: Lived) => void;
}

const arrivalKind = 2;
const syncKind = 3;

/** The queue to the state thread of a separate node. It is short, so that a pause fills it. */
const stateQueueFrames = 8;

/** How long a process that stopped because of its disk stays down. */
const restartDelaysMilliseconds = [0, 50, 400, 2000];

export class World<Message extends { readonly kind: string }, Entry extends Message, Delivery> implements FaultTargets {
  readonly clock: Clock;
  readonly network: Network;
  readonly faults = new Tally();
  readonly manners: ClientBehaviour = { ...usualBehaviour };
  /** Clients that continue after the faults. */
  readonly lies: Lies = { ...noLies };
  readonly reach: Reach;
  readonly history: History;
  readonly bytes: UnchangedBytes;
  readonly callers: readonly Caller<Message>[];
  readonly administrator: Administration | undefined;
  readonly #options: WorldOptions<Message, Entry, Delivery>;
  readonly #codec: Codec<Message>;
  /** The memory for all frames. */
  readonly #slab = new Slab();
  readonly #fingerprint = new Fingerprint();
  readonly #keys = new KeyRing();
  readonly #processes = new Map<Endpoint, Process<Message, Entry, Delivery>>();
  readonly #victims = new Map<number, Victim>();
  readonly #harm: Harm;
  /** Nodes that have not joined yet, and nodes that have stopped for good. */
  readonly #later: Set<number>;
  readonly #left = new Set<number>();
  /** How often a process stopped because of its disk. */
  #failures = 0;
  #arrivals = 0;
  #completions = 0;
  #callerTicks = 0;
  /** The number of addresses that clients have had so far. */
  #callerAddresses = 0;
  #isHealed = false;

  constructor(options: WorldOptions<Message, Entry, Delivery>) {
    this.#options = options;
    const { protocol, cast, machines, randomness, clock } = options;
    this.clock = clock;
    this.#harm = new Harm(options.report, options.reached);
    this.bytes = new UnchangedBytes(options.report);
    this.#codec = newCodec<Message>(protocol.layout);
    this.history = new History(() => this.clock.now);
    const quorumNodes = cast.nodes.length - cast.spareNodes;
    this.reach = new Reach({ nodes: cast.nodes, quorumNodes, leaderNodes: cast.leaderNodes ?? quorumNodes });
    this.network = new Network({
      clock: this.clock,
      randomness: randomness.stream("network"),
      faults: this.faults,
      latency: machines.latencyMicroseconds,
      // A partition may be permanent. After the other faults, clients are therefore not affected by partitions.
      siteOf: (client) => (this.#isHealed ? undefined : cast.siteOf?.(client)),
      sharesMemory: machines.sharesMemory,
      arrived: (from, to, frame, references) => {
        const checksum = wholeChecksum(frame, references);
        this.#arrivals += 1;
        this.#fingerprint.add(arrivalKind + from, this.clock.now, to);
        this.#fingerprint.addChecksum(checksum);
        if (references.length > 0) options.reached.count("shared-values");
        else this.bytes.arrived(from, frame, checksum);
      },
    });
    this.#later = new Set(cast.laterNodes);
    for (const node of [...cast.nodes, ...this.#later]) this.#addNode(node);
    const clients = Array.from({ length: cast.clients }, () =>
      this.#addCaller((surroundings) => cast.newCaller(surroundings)),
    );
    const administrator = this.#addAdministrator();
    this.administrator = administrator;
    this.callers = administrator === undefined ? clients : [...clients, administrator];
  }

  get victims(): ReadonlyMap<number, Victim> {
    return this.#victims;
  }

  /** The node that became leader last; undefined for protocols without a leader. */
  get leader(): number | undefined {
    return this.#options.cast.leader?.();
  }

  /**
   * The nodes that a fault affects. A node that has not joined yet or has left is replaced by one of the first nodes.
   */
  present(nodes: readonly number[]): readonly number[] {
    const first = this.#options.cast.nodes;
    const isPresent = (node: number): boolean => !this.#later.has(node) && !this.#left.has(node);
    const struck = nodes.map((node) => (isPresent(node) ? node : (first[node % first.length] ?? node)));
    return [...new Set(struck)].filter(isPresent);
  }

  /** The number of deliveries, ticks (including those of clients) and completed disk operations so far. */
  get events(): number {
    let events = this.#arrivals + this.#completions + this.#callerTicks;
    for (const process of this.#processes.values()) events += process.ticks;
    return events;
  }

  get fingerprint(): string {
    return this.#fingerprint.toString();
  }

  isUp(address: Address): boolean {
    return this.#processes.get(this.#route(address))?.isUp === true;
  }

  /** Whether a role must learn everything that the others know: it runs, and can hear every possible leader. */
  isDue(address: Address): boolean {
    return this.isUp(address) && this.reach.hearsLeaders(nodeOf(address), this.#harm.lost);
  }

  begin(): void {
    for (const process of this.#processes.values()) process.start();
    for (const caller of this.callers) caller.begin();
  }

  /** Restarts all nodes that can return, and stops those that are lost. The faults have already ended. */
  heal(): void {
    this.#isHealed = true;
    if (this.#options.cast.failsForGood !== true) this.#harm.heal();
    for (const victim of this.#victims.values()) {
      // Parts of the node may still run, and could lead.
      if (victim.isLost) victim.crash("on");
      else victim.restart();
    }
    Object.assign(this.manners, usualBehaviour);
    for (const caller of this.callers) caller.finish();
  }

  readonly #route = (address: Address): Endpoint => {
    const { cast, machines } = this.#options;
    const role = roleOf(address);
    const node = homeOf(address);
    if (role === "client") return node === 0 ? address : this.#route(addressOf("learner", node));
    if (machines.placement === "role" || machines.placement === role) return address;
    return addressOf(cast.rolesOf(node)[0] ?? "proposer", node);
  };

  readonly #sent = (from: Address, to: Address, message: Message): void => {
    this.bytes.sent(from, message);
    this.#options.cast.watcher.sent(from, to, message);
    this.#options.sent?.(from, to, message);
  };

  #addNode(node: number): void {
    const { cast, machines, protocol, randomness } = this.#options;
    const ownRoles = cast.rolesOf(node);
    const disk = new NodeDisk({
      clock: this.clock,
      randomness: randomness.stream("disk", node),
      syncMicroseconds: machines.syncMicroseconds,
      blocking: machines.blocking && machines.placement === "role",
      stored: (folder, record) => {
        const role = ownRoles.find((each) => folder === `/${each}`);
        if (role === undefined) return;
        cast.watcher.durable(addressOf(role, node), protocol.asEntry(this.#codec.decode(new ByteReader(record))));
      },
      completed: () => {
        this.#completions += 1;
        this.#fingerprint.add(syncKind, this.clock.now, node);
      },
    });
    const roles = ownRoles.map((role) => ({ role, address: addressOf(role, node) }));
    const processes = new Map<string, Process<Message, Entry, Delivery>>();
    // Faults select a process by its place. With the learner first, those that aim at an acceptor or a learner still hit it.
    for (const { role, address } of machines.placement === "learner" ? roles.toReversed() : roles) {
      const group = roles.filter((each) => this.#route(each.address) === address);
      if (group.length > 0) processes.set(role, this.#newProcess(address, group, disk));
    }
    this.#victims.set(node, this.#newVictim(node, disk, processes));
  }

  #newProcess(
    endpoint: Endpoint,
    roles: Process<Message, Entry, Delivery>["plan"]["roles"],
    disk: NodeDisk,
  ): Process<Message, Entry, Delivery> {
    const { protocol, cast, machines, randomness, lived } = this.#options;
    const isStateThread = machines.placement === "learner" && roleOf(endpoint) === "learner";
    const names =
      machines.placement === "node" ? [`node ${nodeOf(endpoint)}`] : roles.map(({ address }) => showAddress(address));
    const process = new Process<Message, Entry, Delivery>(
      { endpoint, roles, disk, queueFrames: isStateThread ? stateQueueFrames : Infinity },
      {
        protocol,
        codec: this.#codec,
        slab: this.#slab,
        cast,
        clock: this.clock,
        network: this.network,
        fingerprint: this.#fingerprint,
        randomness,
        keys: this.#keys,
        reached: this.#options.reached,
        lies: this.lies,
        lied: (lie) => this.faults.count(lieNames[lie]),
        signingMicroseconds: machines.signingMicroseconds,
        patience: (machines.sparing && protocol.seals === undefined ? sparing : attentive)(cast.timing ?? timing),
        route: this.#route,
        sent: this.#sent,
        lived: (what) => names.forEach((who) => lived?.(who, what)),
        opened: (opener, frame, refused) => this.#opened(opener, frame, refused),
        began: (address, recovered) => this.#harm.began(address, recovered, disk),
        mayStart: (node) => !this.#later.has(node) && !this.#left.has(node),
        left: (node) => this.#leave(node),
        failed: (failed, failure) => this.#failed(failed, failure),
      },
    );
    this.#processes.set(endpoint, process);
    return process;
  }

  /** The node stops for good, and nothing starts on it again. */
  #leave(node: number): void {
    this.#left.add(node);
    this.#victims.get(node)?.crash("on");
  }

  /** The checksum detects all kinds of damage that are simulated here, and never reports damage without a reason. */
  #opened(endpoint: Endpoint, frame: Uint8Array, refused: boolean): void {
    if (refused) this.#options.reached.count("refused-frames");
    if (this.network.isImpersonating(frame) && !this.network.isDamaged(frame)) {
      const isBelieved = !refused && this.#options.protocol.believesNames !== true;
      if (isBelieved)
        this.#options.report("frames", `${showAddress(endpoint)} believes that a node speaks for another`);
      return;
    }
    if (refused === this.network.isDamaged(frame)) return;
    const what = refused ? "refuses a frame that is whole" : "takes a frame that was damaged";
    this.#options.report("frames", `${showAddress(endpoint)} ${what}`);
  }

  /** Starts a process again that has stopped because of its disk, unless its log is damaged. */
  #failed(process: Process<Message, Entry, Delivery>, failure: StorageError): void {
    const { cast, randomness } = this.#options;
    const { reason } = failure;
    const { endpoint, disk } = process.plan;
    cast.watcher.failed(endpoint, reason);
    this.#failures += 1;
    if (reason === "io" || reason === "full") {
      const delay = randomness.stream("restart", this.#failures).pick(restartDelaysMilliseconds);
      process.restartAfter(delay * microsecondsPerMillisecond);
      return;
    }
    this.#harm.stopped(endpoint, failure, disk);
  }

  #newVictim(node: number, disk: NodeDisk, processes: Map<string, Process<Message, Entry, Delivery>>): Victim {
    const { cast, randomness, reached } = this.#options;
    const lost = this.#harm.lost;
    let crashes = 0;
    const crash = (power: "on" | "off"): void => {
      for (const process of processes.values()) process.kill();
      if (power === "on") return;
      crashes += 1;
      const { lost: lostWrites, torn, names = 0 } = disk.powerOff(randomness.stream("power", node, crashes));
      if (lostWrites > 0) reached.count("lost-writes", lostWrites);
      if (torn > 0) reached.count("torn-writes", torn);
      if (names > 0) reached.count("lost-names", names);
      cast.watcher.poweredOff(node);
    };
    return {
      node,
      disk,
      processes,
      crash,
      restart: () => {
        if (lost.has(node)) return;
        for (const process of processes.values()) process.start();
      },
      lose: () => {
        if (!this.#maySpare(node)) return false;
        lost.add(node);
        cast.beforeDamage?.(node);
        return true;
      },
      get isLost() {
        return lost.has(node);
      },
      failsForGood: cast.failsForGood === true,
      rejoin: () => {
        if (cast.rejoins !== true || !lost.delete(node)) return false;
        cast.beginsAnew?.(node);
        return true;
      },
    };
  }

  /** Whether the others can do without a node for good. */
  #maySpare(node: number): boolean {
    const { cast } = this.#options;
    if (this.administrator !== undefined) return this.#harm.lost.has(node) || this.administrator.maySpare(node);
    if (!this.#harm.lost.has(node) && this.#harm.lost.size >= cast.spareNodes) return false;
    if (cast.maySpare?.(node) === false) return false;
    return this.reach.isQuorumReached(new Set(this.#harm.lost).add(node));
  }

  #addAdministrator(): (Caller<Message> & Administration) | undefined {
    const { cast } = this.#options;
    const { newAdministrator } = cast;
    if (newAdministrator === undefined) return undefined;
    return this.#addCaller((surroundings) =>
      newAdministrator({
        ...surroundings,
        lost: this.#harm.lost,
        startNode: (node) => {
          this.#later.delete(node);
          this.#victims.get(node)?.restart();
        },
        votedOut: (node) => {
          if (!this.isUp(addressOf("proposer", node))) this.#leave(node);
        },
        changed: (change) => this.faults.count(change),
      }),
    );
  }

  #addCaller<Somebody extends Caller<Message>>(
    newCaller: (surroundings: CallerSurroundings<Message>) => Somebody,
  ): Somebody {
    const { randomness } = this.#options;
    const home = new Home<Message>({
      clock: this.clock,
      network: this.network,
      codec: this.#codec,
      slab: this.#slab,
      route: this.#route,
      newAddress: () => callerAddress(this.#callerAddresses++),
      opened: (endpoint, frame, refused) => this.#opened(endpoint, frame, refused),
    });
    const caller = newCaller({
      address: home.address,
      randomness: randomness.stream("person", home.address),
      send: (to, message) => {
        this.#sent(home.address, to, message);
        home.send(to, message);
      },
      move: () => home.move(),
      wake: () => home.wake(),
      now: () => this.clock.now / microsecondsPerMillisecond,
      after: (microseconds, action) => this.clock.after(microseconds, action),
      history: this.history,
      manners: this.manners,
      struck: (manner) => this.faults.count(manner),
    });
    home.attach(caller.resident);
    const tick = (): void => {
      this.#callerTicks += 1;
      this.#fingerprint.add(tickKind, this.clock.now, home.address);
      this.clock.after(usualPace.tickMicroseconds, tick);
      home.tick();
    };
    this.clock.after(usualPace.tickMicroseconds, tick);
    return caller;
  }
}
