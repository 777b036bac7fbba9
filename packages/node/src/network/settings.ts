/** The settings for a node on a network. They are plain data, because they are passed to the node's threads. */
import type { Access } from "@synod/protocol";
import type { Permission, Place, TlsKeys } from "@synod/transports/network";

/** A client that may use a token instead of a certificate. */
export interface KnownToken {
  readonly name: string;
  readonly may: Permission;
  /** The SHA-256 of the token, in hexadecimal. */
  readonly sha256: string;
}

export interface NodeNetwork {
  /** The unique name of the cluster. */
  readonly cluster: string;
  /** The state machine, with its version. All nodes must run the same. */
  readonly machine: string;
  /** The folder in which this node remembers facts about other nodes, and the unique name of its disk. */
  readonly folder: string;
  readonly disk: string;
  /** Whether a node that lost its disk may take part again, as a new member. */
  readonly rejoins: boolean;
  /** Whether the node joins a running cluster. */
  readonly isJoining?: boolean | undefined;
  /** Whether the protocol has no way to replace a node. */
  readonly isFixed?: boolean | undefined;
  /** Whether the node belongs to a peer. Every certificate of the authority that names no identity then is that of a peer. */
  readonly isPeer?: boolean | undefined;
  /** How clients use the protocol. It is sent to them in the greeting. */
  readonly access: Access;
  readonly listen: Place;
  /** The address `HOST:PORT` at which others can reach this node. */
  readonly advertise: string;
  /** The URL at which it serves clients of etcd, if it does. */
  readonly clientUrl?: string | undefined;
  /** The known addresses of other nodes. More follow from the nodes that answer. */
  readonly nodes: Readonly<Record<number, string>>;
  /** Undefined for a network without TLS, where nobody proves an identity. */
  readonly tls: TlsKeys | undefined;
  readonly tokens: readonly KnownToken[];
  /** Set for a member that was started as etcd. Without TLS, it admits other members, and clients with this token. */
  readonly ownerToken?: string | undefined;
  /** Undefined without a continuous backup. */
  readonly backup?: BackupOfThread | undefined;
}

export interface BackupOfThread {
  /** The node's setting, which it tells the other nodes. */
  readonly target: string;
  /** How many bytes of applied values the thread keeps. */
  readonly tailBytes: number;
  /** One number in shared memory. While it is 1, the node takes no calls of clients. */
  readonly holdsClients: Int32Array;
}
