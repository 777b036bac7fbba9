/**
 * The configuration of a node: its identity, the other nodes, and its data folder.
 */
import type { MachineModule, QuorumSizes } from "@synod/actors";
import type { Permission, Place } from "@synod/transports/network";

/** The settings that are options of `Cluster.start`, too. */
export const clusterSettings = [
  "protocol",
  "quorums",
  "reads",
  "electionTimeoutMs",
  "callLimitMs",
  "snapshotBytes",
  "segmentBytes",
  "quotaBytes",
  "rowLimitBytes",
] as const;

export interface NodeConfig {
  /** The UUID of the cluster, in lower case. */
  readonly cluster: string;
  /** The number of this node. No other node ever has the same number. */
  readonly node: number;
  /** Whether the node joins a running cluster. It has no vote until the members have added it. */
  readonly joining: boolean;
  /** Set for the node of a peer, whose certificate names no identity. */
  readonly isPeer?: boolean | undefined;
  /** The addresses of the nodes with which the cluster began, by number. */
  readonly nodes: Readonly<Record<number, Place>>;
  /** The known addresses of nodes that joined later. At least one is needed if none of `nodes` is left. */
  readonly joined?: Readonly<Record<number, Place>> | undefined;
  /** The address at which this node accepts connections of nodes and clients. */
  readonly listen: Place;
  /** The address at which others reach this node. */
  readonly advertise: Place;
  /** The address at which the node serves its health and metrics over HTTP. */
  readonly observe: Place;
  /** The address at which this node serves clients of etcd; undefined for none. */
  readonly etcd?: Place | undefined;
  /** The certificate for clients of etcd; the node's own by default. */
  readonly etcdTls?: EtcdFiles | "plain" | undefined;
  /** How long, and up to which size, the store keeps its history for clients of etcd. */
  readonly etcdHistorySeconds?: number | undefined;
  readonly etcdHistoryBytes?: number | undefined;
  /** The data folder of the node, as an absolute path. */
  readonly data: string;
  readonly protocol: string;
  /** See `ClusterOptions`. By default, the protocol chooses. */
  readonly quorums?: QuorumSizes | undefined;
  readonly reads?: "confirmed" | "leased" | undefined;
  readonly electionTimeoutMs?: number | undefined;
  /** The URLs of modules. The machines that they export run beside the store. */
  readonly machines?: readonly string[] | undefined;
  readonly callLimitMs?: number | undefined;
  /** A state machine to run instead of the key-value store. */
  readonly machine?: MachineModule | undefined;
  readonly snapshotBytes?: number | undefined;
  readonly segmentBytes?: number | undefined;
  /** The limit for the size of the store and machines. The lowest of all members counts. */
  readonly quotaBytes?: number | undefined;
  /** The limit for the size of all tables, jobs and runs. The lowest of all members counts. */
  readonly rowLimitBytes?: number | undefined;
  /** The continuous backup; undefined for none. */
  readonly backup?: BackupConfig | undefined;
  /** The files of the node's certificate, or "plain" for a network without TLS. */
  readonly tls: CertificateFiles | "plain";
  readonly clients: { readonly tokens: readonly ClientToken[] };
}

/** The absolute paths of files in PEM. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
  /** The certificate of the cluster's authority. */
  readonly authority: string;
  /** Lists of revoked certificates, which may also be in DER. */
  readonly crl?: string | undefined;
}

/** The absolute paths of files in PEM. */
export interface EtcdFiles {
  readonly certificate: string;
  readonly key: string;
  /**
   * The certificate of the authority that signed the clients' certificates. Without it, clients need no certificate.
   */
  readonly authority?: string | undefined;
  /** Lists of revoked certificates of clients, which may also be in DER. */
  readonly crl?: string | undefined;
}

/** Where the files of a continuous backup are, and how they are written. */
export interface BackupConfig {
  /** The absolute path of a folder, or `s3://BUCKET/PREFIX`. */
  readonly target: string;
  /** The URL and the region of the S3 server. */
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  /** The absolute path of a file with secrets, one on each line. The first one encrypts, and all decrypt. */
  readonly keyFile?: string | undefined;
  /** How far back a restore can go. */
  readonly keepHours?: number | undefined;
  /** The longest time between two snapshots. */
  readonly snapshotHours?: number | undefined;
  /** The memory for the part of the log that the target does not have yet. */
  readonly bufferBytes?: number | undefined;
}

/** A client that uses a secret instead of a certificate. */
export interface ClientToken {
  readonly name: string;
  readonly may: Permission;
  /** The SHA-256 of the secret in lower-case hexadecimal, so that the file does not contain the secret itself. */
  readonly sha256: string;
}

/** The configuration of a peer: a process that finds the others, and gives its node a cluster and a number by itself. */
export interface PeerConfig extends Omit<
  NodeConfig,
  "cluster" | "node" | "joining" | "isPeer" | "nodes" | "joined" | "advertise" | "tls"
> {
  /** The addresses of all peers, including this one. A name may have several addresses. */
  readonly peers: readonly Place[];
  /** Identifies the peer when it has lost its folder. By default its entry in `peers`, or else the name of its host. */
  readonly name?: string | undefined;
  /** The number of peers; by default the number of entries in `peers`, if there are several. */
  readonly size?: number | undefined;
  /** Further names and addresses under which clients call this peer, for the certificate that it makes. */
  readonly aliases?: readonly string[] | undefined;
  /** The address at which others reach this peer; by default the one at which it finds itself. */
  readonly advertise?: Place | undefined;
  /** The secret from which all peers make their certificates, certificates of your own, or "plain". */
  readonly tls: { readonly secretFile: string } | { readonly secret: string } | CertificateFiles | "plain";
}
