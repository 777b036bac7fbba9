/**
 * Faults as data: what goes wrong in a run, when and where. All faults are drawn before the run begins. So a run can be
 * shown, repeated, and repeated with fewer faults. If a drawn node does not exist at that time, another one is
 * affected.
 */
import type { Clock } from "../base/clock.ts";
import type { NodeDisk } from "../nodes/disk.ts";
import type { Lies } from "../nodes/lies.ts";
import type { Network } from "../network/network.ts";
import type { Pace } from "../nodes/pace.ts";
import type { Administration } from "../administration.ts";
import type { ClientBehaviour } from "../behaviour.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Cut } from "../network/reach.ts";
import type { Tally } from "../base/tally.ts";

/**
 * The role of a node in the cluster when a fault begins. The holder is the member that knows most of the chosen values.
 * The joiner is the last node that was started to become a member. The importer is the last one whose rows a snapshot has replaced.
 */
export type Part = "leader" | "former-leader" | "newest-member" | "holder" | "joiner" | "importer";

/** A situation for which a fault waits, so that it happens at a critical moment. */
export interface Trigger {
  /** The name under which the run counts this situation. */
  readonly reached: string;
  /** How long after the situation the fault begins, in microseconds. */
  readonly after: number;
  /** The role of the affected node. */
  readonly part: Part;
}

/** One thing that goes wrong. */
export interface Fault {
  /** Its index in the schedule of the run, beginning with 0. `--only` uses this number. */
  readonly index: number;
  /** The kind of the fault. */
  readonly name: string;
  /** The time at which it begins, in microseconds. A fault with a trigger begins to wait at this time. */
  readonly at: number;
  /** Undefined when the fault begins at a fixed time. */
  readonly trigger?: Trigger;
  /** The time at which the situation started the fault; undefined until then. */
  readonly began?: number;
  /** The name of a situation that ends the fault early. */
  readonly until?: string;
  /** Its duration in microseconds; 0 for a momentary event. */
  readonly microseconds: number;
  /** The affected nodes, in an order that depends on the kind; empty when all are affected. */
  readonly nodes: readonly number[];
  /** The strength of the fault: a probability, a factor or microseconds, depending on the kind. */
  readonly amount: number;
  /** Whether the fault remains after the phase with faults. The cluster must then make progress in spite of it. */
  readonly lasting?: true;
}

export type FaultGroup = "network" | "disk" | "process" | "clients" | "liars" | "members";

/** The part of a fault that its kind draws. */
export type Drawn = Pick<Fault, "microseconds" | "nodes" | "amount">;

export interface FaultKind {
  /** The name for `--faults` and for statistics. */
  readonly name: string;
  readonly group: FaultGroup;
  /** A short description. */
  readonly title: string;
  /** A fault outside the model of the protocols. It is only injected when it is requested by name. */
  readonly onlyByName?: true;
  /** Only injected in runs that aim at corner cases, or when it is requested by name. */
  readonly inCornerCases?: true;
  /** Only injected in runs with lying nodes. */
  readonly needsLiars?: true;
  /** How often it is drawn, relative to other kinds; 1 by default. */
  readonly weight?: number;
  /** Draws the details of a fault; undefined when the fault is impossible in such a cluster. */
  draw(randomness: Randomness, nodes: readonly number[]): Drawn | undefined;
  /** Whether it affects the current leader instead of the drawn nodes; never by default. */
  seeksLeader?(fault: Fault): boolean;
  /**
   * Begins the fault, and returns a function that ends it. Counts the fault in `targets.faults` when it has an effect.
   */
  begin(fault: Fault, targets: FaultTargets, randomness: Randomness): () => void;
  /**
   * Which nodes are separated if the fault is permanent. Only kinds of faults under which progress is still required
   * have this.
   */
  readonly lastingCut?: (fault: Pick<Fault, "nodes">) => Cut;
}

/** A node, as faults see it. */
export interface Victim {
  readonly node: number;
  readonly disk: NodeDisk;
  /** One process, or one for each role, by the name of its first role. */
  readonly processes: ReadonlyMap<string, VictimProcess>;
  /** Ends all its processes. Without power, it also loses unsynced data. */
  crash(power: "on" | "off"): void;
  restart(): void;
  /** Tries to lose the node for good. Returns whether the others can do without it. */
  lose(): boolean;
  readonly isLost: boolean;
  /** Whether damage to its disk stops the node for good immediately, not only when it reads the damaged data. */
  readonly failsForGood: boolean;
  /**
   * Returns whether the node may come back as a new member, because its whole disk was lost. It then gets a new disk.
   */
  rejoin(): boolean;
}

export interface VictimProcess {
  readonly pace: Pace;
  readonly isUp: boolean;
  kill(): void;
  start(): void;
  pause(microseconds: number): void;
  /** Makes the clock of the node jump by this many ticks. A negative number stops the ticks for that long. */
  jump(ticks: number): void;
}

/** The parts of the world that faults can affect. */
export interface FaultTargets {
  readonly clock: Clock;
  readonly network: Network;
  /** The nodes, by number. */
  readonly victims: ReadonlyMap<number, Victim>;
  readonly manners: ClientBehaviour;
  /** The probabilities of the lies of lying nodes. */
  readonly lies: Lies;
  readonly faults: Tally;
  /** Requests changes of members; undefined when members cannot change. */
  readonly administrator: Administration | undefined;
}

/** The nodes that a fault affects, in its order. */
export function struck({ nodes }: Fault, { victims }: FaultTargets): readonly Victim[] {
  return nodes.flatMap((node) => victims.get(node) ?? []);
}

/** Ends a fault that needs no action at its end. */
export const over = (): void => undefined;
