/** Checks the options of a run before it begins. The error names the wrong option. */
import { maxAcceptors, type Address } from "@synod/protocol/internal";
import type { StateMachine } from "@synod/replica";
import type { Fault } from "../faults/fault.ts";
import { resolveFaults } from "../faults/kinds.ts";
import type { Lived } from "../nodes/process.ts";
import type { SimulatedProtocol } from "../protocol.ts";
import { checkedWorkload, needingOwnMachine, type Workload } from "../workloads/workload.ts";

export interface RunOptions {
  /** A safe integer from 0. The same seed and options always result in the same run. */
  readonly seed: number;
  /** The number of nodes; drawn by default. */
  readonly nodes?: number;
  /**
   * The number of lying nodes, for protocols that tolerate them; drawn by default. It may be higher than the protocol
   * tolerates.
   */
  readonly liars?: number;
  /** The duration of the phase with faults, in simulated seconds; drawn by default. */
  readonly seconds?: number;
  /** Whether members change; drawn by default, if the protocol and the faults allow it. */
  readonly membersChange?: boolean;
  /** Whether some clients hold locks and watch keys of the key-value store; drawn by default. */
  readonly locksAndWatches?: boolean;
  /**
   * Whether some clients use leases, transactions, reads of ranges and complete watches of the key-value store; drawn by
   * default, for runs without locks.
   */
  readonly leasesAndTransactions?: boolean;
  /**
   * Whether the run aims at corner cases: with faults that wait for a situation, small limits, and clients that send
   * more requests; drawn by default.
   */
  readonly cornerCases?: boolean;
  /** Whether clients write values from 1 KiB to the limit, with `multi` and `cheap`; drawn by default. */
  readonly longValues?: boolean;
  /** Whether the nodes of `multi` and `cheap` run as they do on separate machines; drawn by default. */
  readonly separateNodes?: boolean;
  /** Whether replicas begin with the store of an earlier release, which has no revisions; drawn by default. */
  readonly earlierStore?: boolean;
  /** The names of kinds or groups of faults that may happen; by default all usual ones. */
  readonly faults?: readonly string[];
  /** Creates a state machine in its first state; by default the protocol's own. */
  readonly machine?: () => StateMachine;
  /** The commands of the clients; by default those for the protocol's own state machine. */
  readonly workload?: Workload;
  /** The faults of the run, instead of drawn ones, for example to compare protocols under the same faults. */
  readonly schedule?: readonly Fault[];
  /** The indices of the faults that may happen. For runs that were reduced. */
  readonly only?: readonly number[];
  /** The highest number of clients; by default the seed decides. */
  readonly clients?: number;
  /** Called for each message that a role or a client sends. */
  readonly sent?: (at: number, from: Address, to: Address, message: { readonly kind: string }) => void;
  /** Called when a process starts or ends. */
  readonly lived?: (at: number, who: string, what: Lived) => void;
}

/** A longer run would need more memory and slower checks, and more seeds find more mistakes than longer runs. */
export const mostSeconds = 600;

/** All options of a run. */
export const optionNames: readonly string[] = Object.keys({
  seed: true,
  nodes: true,
  liars: true,
  seconds: true,
  membersChange: true,
  locksAndWatches: true,
  leasesAndTransactions: true,
  cornerCases: true,
  longValues: true,
  separateNodes: true,
  earlierStore: true,
  faults: true,
  machine: true,
  workload: true,
  schedule: true,
  only: true,
  clients: true,
  sent: true,
  lived: true,
} satisfies Record<keyof RunOptions, true>);

/** The properties of a protocol that determine which options are allowed. */
export type Able = Pick<SimulatedProtocol<never, never, never>, "name" | "newMachine" | "fewestWithLiars">;

/**
 * Returns the checked options.
 *
 * @throws RangeError for a number or a name that is out of range, TypeError for a value of the wrong type
 */
export function checkOptions(options: RunOptions, protocol: Able): RunOptions {
  const { newMachine } = protocol;
  const unknown = Object.keys(options).filter((name) => !optionNames.includes(name));
  if (unknown.length > 0) {
    throw new RangeError(
      `${unknown.join(", ")}: no option; there are ${optionNames.join(", ")}, and of simulate also protocol`,
    );
  }
  const { seed, nodes, liars, seconds, faults, machine, workload, schedule, only, clients, sent, lived } = options;
  requireInteger("seed", seed, 0, Number.MAX_SAFE_INTEGER);
  if (nodes !== undefined) requireInteger("nodes", nodes, 1, maxAcceptors);
  if (liars !== undefined) requireLiars(liars, nodes, protocol);
  if (seconds !== undefined) requireInteger("seconds", seconds, 1, mostSeconds);
  if (clients !== undefined) requireInteger("clients", clients, 1, Number.MAX_SAFE_INTEGER);
  if (faults !== undefined) resolveFaults(requireArray("faults", faults));
  requireArray("schedule", schedule ?? []);
  for (const index of requireArray("only", only ?? [])) requireInteger("only", index, 0, Number.MAX_SAFE_INTEGER);
  if (sent !== undefined) requireFunction("sent", sent, "that receives messages");
  if (lived !== undefined) requireFunction("lived", lived, "that is called when processes start and end");
  if (machine !== undefined) requireMachine(machine, newMachine, workload !== undefined);
  if (workload === undefined) return options;
  if (newMachine === undefined) throw refusal("workload", "none, as this protocol has no state machine", workload);
  if (machine === undefined && needingOwnMachine.has(workload)) {
    throw refusal("machine", "a function that creates the jsonMachine of the workload", machine);
  }
  requireFunction("workload.next", Object(workload).next, "that returns the next operation of a client");
  for (const part of workload.model === undefined ? [] : (["apply", "sameAnswer", "keyOf"] as const)) {
    requireFunction(`workload.model.${part}`, Object(workload.model)[part], "as the type Model describes");
  }
  return { ...options, workload: checkedWorkload(workload) };
}

/** More nodes may lie than the protocol tolerates, to show the consequences, but not more than there are. */
function requireLiars(liars: number, nodes: number | undefined, { name, fewestWithLiars }: Able): void {
  requireInteger("liars", liars, 0, maxAcceptors);
  if (liars === 0) return;
  if (fewestWithLiars === undefined) {
    throw new RangeError(`liars: expected none, because ${name} does not tolerate lying nodes, got ${liars}`);
  }
  if (liars <= (nodes ?? fewestWithLiars)) return;
  const most =
    nodes === undefined ? `${fewestWithLiars}, unless nodes are given` : `as many as there are nodes, ${nodes}`;
  throw new RangeError(`liars: expected at most ${most}, got ${liars}`);
}

const machineParts = ["apply", "query", "snapshot", "restore"];

function requireMachine(machine: unknown, newMachine: (() => StateMachine) | undefined, hasWorkload: boolean): void {
  if (newMachine === undefined) throw refusal("machine", "none, as this protocol has no state machine", machine);
  requireFunction("machine", machine, "that creates a state machine");
  const made = Object(machine());
  if (typeof made.name !== "string") throw refusal("machine().name", "the name of the machine", made.name);
  for (const part of machineParts)
    requireFunction(`machine().${part}`, made[part], "as the type StateMachine describes");
  const own = newMachine().name;
  if (!hasWorkload && made.name !== own) {
    throw refusal("workload", `a workload for the machine ${made.name}, because it is not ${own}`, undefined);
  }
}

function requireInteger(name: string, value: unknown, least: number, most: number): void {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= least && value <= most) return;
  const range =
    most === Number.MAX_SAFE_INTEGER ? `a safe integer from ${least}` : `an integer from ${least} to ${most}`;
  throw new RangeError(`${name}: expected ${range}, got ${show(value)}`);
}

function requireArray<Item>(name: string, value: readonly Item[]): readonly Item[] {
  if (Array.isArray(value)) return value;
  throw refusal(name, "an array", value);
}

function requireFunction(name: string, value: unknown, which: string): asserts value is () => unknown {
  if (typeof value !== "function") throw refusal(name, `a function ${which}`, value);
}

function refusal(name: string, expected: string, found: unknown): TypeError {
  return new TypeError(`${name}: expected ${expected}, got ${show(found)}`);
}

function show(found: unknown): string {
  if (typeof found === "function") return "a function";
  if (typeof found === "object" && found !== null) return "an object";
  return typeof found === "string" ? JSON.stringify(found) : found === undefined ? "nothing" : String(found);
}
