/** The interface of the network between the machines, and its faults. */

/** Ends a fault. */
export type Undo = () => Promise<void>;

/** The address of a node on one of the machines. */
export interface NodeAddress {
  /** The host at which others reach the node, for `synod init` and `synod certificate node`. */
  readonly host: string;
  /** Flags for the node in addition to its configuration. */
  readonly flags: readonly string[];
  /** `HOST:PORT` for etcd's protocol. */
  readonly etcd: string;
}

export interface Network {
  /** Describes the network. */
  readonly about: string;
  /** Whether the network and the mounts are visible only to this run. */
  readonly isAlone: boolean;
  /** Chooses an address for a new node on this machine. */
  settle(machine: number): Promise<NodeAddress>;
  /** A command that runs another one on this machine. */
  on(machine: number, command: readonly string[]): readonly string[];
  /**
   * Drops everything that one machine sends to another. Clients are on machine 0. Undefined if this network does not
   * support it.
   */
  readonly cut: ((from: number, to: number) => Promise<Undo>) | undefined;
  /** Loses each packet to a machine with this probability in percent. Undefined if this network does not support it. */
  readonly lose: ((machine: number, percent: number) => Promise<Undo>) | undefined;
  /** Delays everything that a machine sends and receives. Undefined if this network does not support it. */
  readonly delay: ((machine: number) => Promise<Undo>) | undefined;
}
