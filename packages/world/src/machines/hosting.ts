/**
 * Multi-Paxos as real nodes host it: with defined machines beside the store, the leader's time in the log, the facts
 * with which members greet each other, and the comparison of replicas.
 */
import { addressOf, nodeOf, roleOf, tickMilliseconds, type Address } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import { Replication } from "@synod/driver";
import { Replica, timeEntryFor } from "@synod/machines/internal";
import type { KeyValueMachine, MachineDefinition, MachineError } from "@synod/machines/internal";
import type { StateMachine, TimeSource } from "@synod/machines/internal";
import type { Cast, Life, Setting } from "../protocol.ts";
import { newMultiProtocol, type MultiParts } from "../protocols/multi/multi.ts";
import type { WallClocks } from "./wall-clocks.ts";

export type HostingCast = Cast<multi.Message, multi.Entry, multi.Delivery>;
type Facts = Readonly<Record<string, unknown>>;

export interface Hosting {
  readonly clocks: Pick<WallClocks, "of">;
  /** The definitions with which a node starts now. */
  codeOf(node: number): readonly MachineDefinition[];
  /** Whether all nodes greet each other after each start. Otherwise a lost node may keep the machines from ever beginning. */
  readonly alwaysConnects?: true;
  /** The time between two comparisons of the replicas; by default it is drawn. */
  readonly comparisonMs?: number;
  /** Creates the `StoreWithMachines` of a node that starts. */
  newMachine(node: number, store: KeyValueMachine, code: readonly MachineDefinition[], time: TimeSource): StateMachine;
  /** A replica has raised an alarm. */
  failed(node: number, failure: MachineError): void;
  /** The node that the operator trusts, when a node starts now. */
  trustedNode?(): number | undefined;
}

/** Replicas compare more often than real ones, so that comparisons meet the faults of a short run. */
const intervalsMs = [30, 200, 1000];

export function hostingCast(setting: Setting, hosting: Hosting, parts?: Partial<MultiParts>): HostingCast {
  const nodes = new Nodes(setting, hosting);
  const cast = newMultiProtocol({ ...nodes.parts, ...parts }).cast(setting);
  const { watcher } = cast;
  const sent = watcher.sent.bind(watcher);
  watcher.sent = (from, to, message) => {
    if (message.kind === "Heartbeat") nodes.connect();
    nodes.greets(from, to);
    sent(from, to, message);
  };
  return {
    ...cast,
    backing(role, life) {
      const backing = cast.backing(role, life);
      if (backing === undefined || roleOf(life.address) !== "proposer") return backing;
      return (front) => ({ ...backing(front), heard: nodes.timeProposer(life, front.send) });
    },
  };
}

/** What a node knows about the members since its start. */
interface Known {
  members: readonly number[];
  readonly greetings: Map<number, Facts>;
}

class Nodes {
  readonly #setting: Setting;
  readonly #hosting: Hosting;
  readonly #known = new Map<number, Known>();
  #starts = 0;
  #isConnected = false;

  constructor(setting: Setting, hosting: Hosting) {
    this.#setting = setting;
    this.#hosting = hosting;
  }

  readonly parts: Partial<MultiParts> = {
    machine: (store, node) => {
      const code = this.#hosting.codeOf(node);
      this.#known.set(node, {
        members: [],
        greetings: new Map([[node, { node, machines: code.map(({ name, version }) => `${name} ${version}`) }]]),
      });
      if (this.#hosting.alwaysConnects) this.#isConnected = false;
      // These runs never replace the store by another machine.
      return this.#hosting.newMachine(node, store as KeyValueMachine, code, this.#timeSource(node));
    },
    replica: (options) => new InformedReplica(options, this.#knownBy(options.node)),
    replication: (options, { address, clock }) => {
      const node = nodeOf(address);
      const known = this.#knownBy(node);
      known.members = options.memberships?.latest.membership.members ?? [];
      let sequence = 0;
      return new Replication({
        ...options,
        members: (members) => (known.members = members),
        machineFailed: (failure) => this.#hosting.failed(node, failure),
        comparing: {
          node,
          nowMs: () => clock() * tickMilliseconds,
          intervalMs: this.#hosting.comparisonMs ?? this.#setting.randomness.stream("comparisons").pick(intervalsMs),
          trustedNode: this.#hosting.trustedNode?.(),
          propose: (to, command) =>
            options.send(addressOf("proposer", to), { kind: "Request", sequence: ++sequence, command }),
        },
      });
    },
  };

  /** All nodes have greeted each other when the first one leads, so that faults rarely keep a machine from beginning. */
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
    const source = this.#timeSource(nodeOf(address));
    let sequence = 0;
    return (message: multi.Message): void => {
      const command = message.kind === "Request" ? timeEntryFor(message.command, address, source) : undefined;
      if (command !== undefined) send(address, { kind: "Request", sequence: ++sequence, command });
    };
  }

  #greet(from: number, to: number): void {
    const facts = this.#known.get(from)?.greetings.get(from);
    if (facts !== undefined) this.#known.get(to)?.greetings.set(from, facts);
  }

  #timeSource(node: number): TimeSource {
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
    const { members, greetings } = this.#known;
    return super.due(
      nowMs,
      members.map((node) => greetings.get(node)),
      clock,
    );
  }
}
