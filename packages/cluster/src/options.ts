/**
 * The options of a cluster, and their validation.
 */
import {
  loadProtocol,
  placements,
  type MachineModule,
  type PathKind,
  type Placement,
  type QuorumSizes,
  type SigningPlace,
} from "@synod/actors";
import { callLimits, guardedLogger, toStderr, usualPlacement, type Plan } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { faultOfNames, isDefinitions } from "@synod/executor/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { electionTimeouts, maxAcceptors, tickMilliseconds } from "@synod/protocol/internal";
import { maxQuotaBytes, minQuotaBytes } from "@synod/store/internal";
import { builtInMachines } from "@synod/workflows/internal";
import * as Effect from "effect/Effect";
import { inspect } from "node:util";
import { moduleUrl } from "./module-url.ts";

/** The module of a state machine. */
export interface MachineSource {
  /**
   * A URL, such as `new URL("./ledger.ts", import.meta.url)`, a path relative to the working directory, or the name of a
   * package.
   */
  readonly url: string | URL;
  /** The name of the exported function that creates the machine. */
  readonly factory: string;
}

export interface ClusterOptions {
  /** The name of the protocol; `multi` by default. */
  readonly protocol?: string | undefined;
  /** The number of nodes, at most 30; by default, as many as the protocol needs to tolerate one failure. */
  readonly nodes?: number | undefined;
  /** The data folder. If the option is left out, all data is in memory and ends with the process; `undefined` is refused. */
  readonly data?: string;
  /**
   * One thread for each role (the default), one for each node (the default on machines with one processor), or one for the
   * whole cluster, which needs the least processor time and memory.
   */
  readonly placement?: Placement | undefined;
  /** How frames travel between threads: through shared memory (the default), or through a message port. */
  readonly paths?: PathKind | undefined;
  /**
   * Sizes of the quorums by their names in the protocol, such as `{ phase1: 3, phase2: 1 }`; the protocol's own by
   * default. Sizes with which two quorums might have no common member are refused.
   */
  readonly quorums?: QuorumSizes | undefined;
  /** With `multi` and `cheap`, the learners that receive the votes: only the one of the leader's node (the default), or all. */
  readonly learning?: "distinguished" | "every" | undefined;
  /** How a collision of Fast Paxos is recovered: by the leader (the default), or by each acceptor itself. */
  readonly recovery?: "coordinated" | "uncoordinated" | undefined;
  /**
   * How a leader of Multi-Paxos makes sure that it still leads before it answers a read: a quorum confirms it each time
   * (the default), or a lease of 200 ms. Leases depend on clocks: none may run more than 10 % faster than another, nor
   * stand still.
   */
  readonly reads?: "confirmed" | "leased" | undefined;
  /**
   * With `multi` and `cheap`, how long a leader may be silent before another node replaces it, from 200 (the default) to 2,000
   * milliseconds. A longer timeout prevents elections while a thread is busy, but calls wait longer when the leader has failed.
   */
  readonly electionTimeoutMs?: number | undefined;
  /** For protocols with signatures: sign and verify in a pool of threads (the default), or in the threads of the roles. */
  readonly signatures?: SigningPlace | undefined;
  /** Machines from `defineMachine` that run beside the store, with `multi` and `cheap`. */
  readonly machines?: readonly MachineDefinition[] | undefined;
  /** How long a command or query of a machine may run before it fails with `CallAborted`, from 100 ms to an hour; 10,000 by default. */
  readonly callLimitMs?: number | undefined;
  /** The module with a state machine of your own, in place of the key-value store. */
  readonly machine?: MachineSource | undefined;
  /**
   * A learner takes a snapshot after it has applied values with this many bytes; 4 MiB by default. Slow commands
   * bring it forward, because a restart applies the later values again.
   */
  readonly snapshotBytes?: number | undefined;
  /** The size of a log file in bytes; 8 MiB by default. */
  readonly segmentBytes?: number | undefined;
  /**
   * The limit for the size of the store and machines together, from 1 MiB to 8 GiB, for `multi` and `cheap`. By default 2 GiB, or a quarter of each
   * node's share of the memory if that is less.
   */
  readonly quotaBytes?: number | undefined;
  /** The limit for the size of all tables, jobs and runs, at least 1 MiB. By default a quarter of each node's share of the room on the disk. */
  readonly rowLimitBytes?: number | undefined;
  /**
   * Receives notices as sentences, for example that a thread ended or a disk failed. By default they are printed to
   * stderr.
   */
  readonly onNotice?: ((notice: string) => void) | undefined;
}

/** The valid values of an option: a description, and a test. */
type Rule = readonly [expected: string, isMet: (value: unknown) => boolean];

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;
const text: Rule = ["a text that is not empty", isText];
const size: Rule = ["a whole number from 1 on", (value) => Number.isSafeInteger(value) && Number(value) > 0];
const between = (min: number, max: number): Rule => [
  `a whole number from ${min} to ${max}`,
  (value) => Number.isSafeInteger(value) && Number(value) >= min && Number(value) <= max,
];
const oneOf = (...names: readonly unknown[]): Rule => [names.join(" or "), (value) => names.includes(value)];

function isMachine(value: unknown): boolean {
  if (!isObject(value) || !("url" in value && "factory" in value) || Object.keys(value).length > 2) return false;
  return (isText(value.url) || value.url instanceof URL) && isText(value.factory);
}

/** No library for schemas is used here, because it takes 13 MB of memory and a third of a cluster's start. */
const rules: Readonly<Record<keyof ClusterOptions, Rule>> = {
  protocol: text,
  nodes: between(1, maxAcceptors),
  data: text,
  placement: oneOf(...placements),
  paths: oneOf("memory", "port"),
  // The protocol checks the names and the sizes.
  quorums: ["whole numbers by name", (value) => isObject(value) && Object.values(value).every(Number.isSafeInteger)],
  learning: oneOf("distinguished", "every"),
  recovery: oneOf("coordinated", "uncoordinated"),
  reads: oneOf("confirmed", "leased"),
  electionTimeoutMs: between(electionTimeouts.minMs, electionTimeouts.maxMs),
  signatures: oneOf("pool", "inline"),
  machines: ["a list of results of defineMachine", isDefinitions],
  callLimitMs: between(callLimits.minMs, callLimits.maxMs),
  machine: ["an object { url, factory }", isMachine],
  snapshotBytes: size,
  segmentBytes: size,
  quotaBytes: between(minQuotaBytes, maxQuotaBytes),
  rowLimitBytes: between(minQuotaBytes, Number.MAX_SAFE_INTEGER),
  onNotice: ["a function", (value) => typeof value === "function"],
};

/** Describes the first invalid option, for programs without type checks. Those that are undefined are ignored, except for `data`. */
function faultOf(options: object): string | undefined {
  if (!isObject(options)) return `expected options, such as { nodes: 3 }, got ${inspect(options)}`;
  if (options instanceof Promise) return "expected options, got a promise; await it";
  if ("data" in options && !options.data)
    return `data: expected a folder, got ${inspect(options.data)}; to keep all data only in memory, leave the option out`;
  const known: ReadonlyMap<string, Rule> = new Map(Object.entries(rules));
  for (const [name, value] of Object.entries(options)) {
    const rule = known.get(name);
    if (rule === undefined) return `${name}: there is no such option; the options are ${[...known.keys()].join(", ")}`;
    const [expected, isMet] = rule;
    if (value !== undefined && !isMet(value)) return `${name}: expected ${expected}, got ${inspect(value)}`;
  }
  return undefined;
}

export interface CheckedOptions {
  readonly nodes: number;
  /** The options as the protocol interprets them. */
  readonly plan: Plan;
  readonly data: string | undefined;
  readonly placement: Placement;
  readonly paths: PathKind;
  readonly signatures: SigningPlace;
  readonly machine: MachineModule | undefined;
  readonly machines?: readonly MachineDefinition[] | undefined;
  readonly callLimitMs?: number | undefined;
  readonly snapshotBytes: number;
  readonly segmentBytes: number;
  readonly quotaBytes?: number | undefined;
  readonly rowLimitBytes?: number | undefined;
  readonly onNotice: (notice: string) => void;
}

const mebibyte = 1024 * 1024;

function printNotice(notice: string): void {
  toStderr(`synod: ${notice}`);
}

export const checkOptions = Effect.fnUntraced(function* (
  options: ClusterOptions,
): Effect.fn.Return<CheckedOptions, ConfigurationError> {
  const fault = faultOf(options);
  if (fault !== undefined) return yield* new ConfigurationError({ message: `cluster options: ${fault}` });
  const plan = yield* Effect.tryPromise({
    try: async () => {
      const protocol = await loadProtocol(options.protocol ?? "multi");
      const { nodes = protocol.usualNodes, quorums, learning, recovery, reads, electionTimeoutMs } = options;
      const timeoutTicks = electionTimeoutMs && Math.ceil(electionTimeoutMs / tickMilliseconds);
      return protocol.plan({ nodes, quorums, learning, recovery, reads, timeoutTicks });
    },
    catch: (cause) =>
      new ConfigurationError({ message: cause instanceof Error ? cause.message : String(cause), cause }),
  });
  const ofStore = options.machines?.length
    ? "machines"
    : (["quotaBytes", "rowLimitBytes", "callLimitMs"] as const).find((name) => options[name]);
  if (ofStore && (plan.joiners === undefined || options.machine !== undefined)) {
    const message = `cluster options: ${ofStore}: only the store of multi and cheap has this setting; leave it out`;
    return yield* new ConfigurationError({ message });
  }
  const clash = faultOfNames(builtInMachines, options.machines ?? []);
  if (clash !== undefined) return yield* new ConfigurationError({ message: `cluster options: machines: ${clash}` });
  return {
    nodes: plan.nodes.length,
    plan,
    data: options.data,
    placement: options.placement ?? usualPlacement(),
    paths: options.paths ?? "memory",
    signatures: options.signatures ?? "pool",
    machine: options.machine && { ...options.machine, url: moduleUrl(options.machine.url) },
    machines: options.machines,
    callLimitMs: options.callLimitMs,
    snapshotBytes: options.snapshotBytes ?? 4 * mebibyte,
    segmentBytes: options.segmentBytes ?? 8 * mebibyte,
    quotaBytes: options.quotaBytes,
    rowLimitBytes: options.rowLimitBytes,
    onNotice: options.onNotice ? guardedLogger(options.onNotice) : printNotice,
  };
});
