/** Writes configuration files with an explanation of each setting. */
import { showPlace, type Place } from "@synod/transports/internal/network";
import { stringify } from "yaml";

/** The settings that all nodes of a cluster share. */
export interface ClusterSettings {
  readonly cluster: string;
  readonly protocol: string;
  /** Undefined for the default quorums. */
  readonly quorums: Readonly<Record<string, number>> | undefined;
  /** The files of modules, relative to the folder of a node or of the authority. These are in the same folder. */
  readonly machines?: readonly string[] | undefined;
  /** Undefined for the key-value store. Its file is relative in the same way. */
  readonly machine: { readonly module: string; readonly factory: string } | undefined;
  /** The first nodes of the cluster. */
  readonly nodes: ReadonlyMap<number, Place>;
  /** Nodes for which a folder was created later. */
  readonly joined: ReadonlyMap<number, Place>;
}

export interface OwnSettings {
  readonly node: number;
  readonly joining: boolean;
  readonly listen: Place;
  readonly advertise: Place;
}

/** The names of the files beside a configuration. */
export const certificateNames = { certificate: "certificate.pem", key: "key.pem", authority: "authority.pem" } as const;

const tls = `tls:
  certificate: ${certificateNames.certificate}
  key: ${certificateNames.key}
  authority: ${certificateNames.authority}
`;

export function clusterText({ cluster, protocol, quorums, machines, machine, nodes, joined }: ClusterSettings): string {
  const later =
    joined.size === 0
      ? ""
      : `# Nodes that joined later. They are needed to find the cluster if all of its first nodes have left. You need not update this list.
joined:
${placesText(joined)}`;
  return `# The same for all nodes: the name of the cluster, and its first nodes. Do not change this list when a node leaves or joins:
# joining nodes send their address to the others.
cluster: ${cluster}
nodes:
${placesText(nodes)}${later}${stringify({ protocol, quorums, machines, machine })}`;
}

function placesText(places: ReadonlyMap<number, Place>): string {
  return Array.from(places, ([node, place]) => `  ${node}: ${quoted(showPlace(place))}\n`).join("");
}

export function nodeText(shared: ClusterSettings, { node, joining, listen, advertise }: OwnSettings): string {
  return `# Node ${node} of a Synod cluster. Start it with: npx synod node --config node.yaml
# Relative paths start at the folder of this file. Environment variables such as SYNOD_LISTEN and flags such as --listen
# take precedence over this file.

# The number of this node. It is never given to another node, not even later.
node: ${node}
${joining ? "# This node joins a running cluster. It can vote after the members have added it.\njoining: true\n" : ""}
# The address at which this node accepts connections, and the address at which others reach it.
listen: ${quoted(showPlace(listen))}
advertise: ${quoted(showPlace(advertise))}

${clusterText(shared)}
# The folder with the node's data. If it is lost, replace this node by a new one.
data: data

# The certificate of this node, and the authority that signed all certificates. To use no TLS, in a trusted network: tls: plain
${tls}
# Health and metrics over HTTP.
observe: 127.0.0.1:${observedPort(listen.port, shared)}

# Clients that use a secret instead of a certificate. To get its sha256: printf %s "$SECRET" | sha256sum
# clients:
#   tokens:
#     - name: billing
#       may: write            # read, write or administer
#       sha256: 0000000000000000000000000000000000000000000000000000000000000000

# reads: leased               # faster reads, but only correct if no clock runs 10 % faster than another
# electionTimeoutMs: 1000     # fewer elections on busy machines than with 200, but a longer wait when the leader fails
# callLimitMs: 10000          # a command or query of a machine is aborted after this long
# snapshotBytes: 4194304      # take a snapshot after this many bytes of commands
# segmentBytes: 8388608       # the size of a log file
# rowLimitBytes: 10737418240  # the limit for the size of all tables, jobs and runs; by default a quarter of the room on the disk
# quotaBytes: 2147483648      # the limit for the size of the store and machines; the lowest of all members counts
`;
}

/** The next port, unless another node has it: nodes on one machine often have consecutive ports. */
function observedPort(port: number, { nodes, joined }: ClusterSettings): number {
  const isTaken = [...nodes.values(), ...joined.values()].some((place) => place.port === port + 1);
  if (!isTaken) return port + 1;
  return port + 1000 < 2 ** 16 ? port + 1000 : port - 1000;
}

export function clientText(name: string, endpoints: Iterable<Place>): string {
  return `# The configuration of the client ${name}. Commands find this file in the working directory; from elsewhere, name it with
# --config or SYNOD_CONFIG.

# Some nodes of the cluster. One that can be reached is enough.
endpoints:
${Array.from(endpoints, (place) => `  - ${quoted(showPlace(place))}\n`).join("")}
${tls}`;
}

function quoted(text: string): string {
  return stringify(text).trim();
}
