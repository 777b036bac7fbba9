/**
 * Plans a new cluster on separate machines, from an operator's options or from the folder of an existing cluster.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { newClusterName } from "@synod/cluster/internal";
import { checkOptions, keyValueModule, loadMachineName, type WholeFolder } from "@synod/cluster/internal/parts";
import type { Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import { join, relative, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { refusalOfProtocol } from "../config/protocols.ts";
import type { ClusterSettings } from "./config-text.ts";
import type { InitOptions } from "./options.ts";
import { placesOf } from "./places.ts";

export interface ClusterPlan {
  readonly settings: ClusterSettings;
  /** The addresses of the nodes to create. */
  readonly places: ReadonlyMap<number, Place>;
}

/** Replaces the address of a node that has left, by a name that never exists (RFC 2606). */
function nowhere(node: number): Place {
  return { host: `node${node}.left.invalid`, port: 4400 };
}

export const planNew = Effect.fnUntraced(function* (
  options: InitOptions,
): Effect.fn.Return<ClusterPlan, ConfigurationError> {
  const { quorums, hosts = new Map() } = options;
  const protocol = (options.protocol ?? "multi").toLowerCase();
  const stranger = yield* refusalOfProtocol(protocol);
  if (stranger !== undefined) return yield* refuse(`protocol: ${stranger}`);
  const count = options.nodes ?? (hosts.size > 0 ? hosts.size : undefined);
  const asked = {
    protocol,
    ...(count === undefined ? {} : { nodes: count }),
    ...(quorums === undefined ? {} : { quorums }),
  };
  const { nodes } = yield* checkOptions(asked);
  const places = yield* placesOf(numbersTo(nodes), hosts);
  const settings = {
    cluster: newClusterName(),
    protocol,
    quorums,
    ...modulesOf(options),
    nodes: places,
    joined: new Map(),
  };
  return { settings, places };
});

/** The plan for an existing cluster, which keeps its settings. Options that contradict them are refused. */
export const planOfWhole = Effect.fnUntraced(function* (
  options: InitOptions,
  whole: WholeFolder,
): Effect.fn.Return<ClusterPlan, ConfigurationError> {
  const { cluster, protocol, firstNodes, nodes } = whole;
  const { hosts = new Map() } = options;
  if ((options.protocol ?? protocol).toLowerCase() !== protocol) {
    return yield* refuse(`protocol: the folder contains a cluster of ${protocol}, got ${options.protocol}`);
  }
  if ((options.nodes ?? nodes.length) !== nodes.length || options.quorums !== undefined) {
    return yield* refuse(`the folder determines the number of nodes and the quorums: leave these options out`);
  }
  const quorums = yield* quorumsOf(whole);
  yield* checkMachine(options, whole);
  const places = yield* placesOf(nodes, hosts);
  const first = new Map(numbersTo(firstNodes).map((node) => [node, places.get(node) ?? nowhere(node)]));
  const joined = new Map([...places].filter(([node]) => node > firstNodes));
  return { settings: { cluster, protocol, quorums, ...modulesOf(options), nodes: first, joined }, places };
});

function refuse(message: string): ConfigurationError {
  return new ConfigurationError({ message });
}

/** The paths are relative, so that the project can be moved or copied to another host. */
function modulesOf({ dir, machines, machine }: InitOptions): Pick<ClusterSettings, "machines" | "machine"> {
  const fromNode = (file: string): string => relative(join(dir, "node"), file).replaceAll(sep, "/");
  return { machines: machines?.map(fromNode), machine: machine && { ...machine, module: fromNode(machine.module) } };
}

const checkMachine = Effect.fnUntraced(function* (options: InitOptions, { machine, protocol }: WholeFolder) {
  const { plan } = yield* checkOptions({ protocol });
  if (plan.service !== "store") return;
  const asked = options.machine;
  const module = asked && { url: pathToFileURL(asked.module).href, factory: asked.factory };
  const name = yield* loadMachineName(module ?? keyValueModule);
  if (name === machine) return;
  yield* refuse(
    `machine: the folder contains the state of ${machine}, got ${name}; name the module of the right state machine`,
  );
});

/**
 * The option `quorums` that results in the quorums of the folder. Undefined if these are the defaults. Sizes that
 * follow from others are left out.
 */
const quorumsOf = Effect.fnUntraced(function* ({ protocol, firstNodes: nodes, quorums }: WholeFolder) {
  const names = Object.keys(quorums);
  const without = names.map((left) => Object.fromEntries(Object.entries(quorums).filter(([name]) => name !== left)));
  for (const asked of [undefined, quorums, ...without]) {
    const options = { protocol, nodes, ...(asked === undefined ? {} : { quorums: asked }) };
    const checked = yield* Effect.option(checkOptions(options));
    if (Option.isSome(checked) && names.every((name) => checked.value.plan.quorums[name] === quorums[name]))
      return asked;
  }
  return yield* refuse(`quorums: ${protocol} does not allow the quorums of the folder`);
});

function numbersTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}
